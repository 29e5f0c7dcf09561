/** How far the subject of a capacity plan was validated, for each kind of result. */
import { formatReading } from '../../domain/facts/metrics/format-metric.ts';
import { splitStatistic } from '../../domain/model/results/measurements.ts';
import { formatChange, formatNumber, listed } from '../../util/format.ts';
import type { Estimates } from './estimates.ts';
import { kindOfMetric, TOLERANCES } from './metric-kinds.ts';
import { type CapacityRequest, isSimulated } from './request.ts';
import { type Aspect, type Comparison, MODELS, SYSTEMS, type Validation } from './validation-data.ts';

/** A model disagrees with its system if their medians differ by more than this fraction. */
export const MODEL_TOLERANCE = 0.2;

export type ValidationStatus = 'validated' | 'failed validation' | 'not validated';
type Subject = Pick<CapacityRequest, 'protocols' | 'system'>;

export interface ValidationRow extends Comparison {
  readonly subject: string;
  readonly of: 'model' | 'fit';
  readonly error: number;
  readonly hasFailed: boolean;
}

const validationOf = ({ system }: Subject, name: string): Validation => {
  if (system?.cluster === 'sim') return {};
  const known = system === undefined ? MODELS : SYSTEMS;
  return (Object.hasOwn(known, name) && known[name]) || {};
};

function toleranceOf(of: ValidationRow['of'], aspect: Aspect): readonly [number, number] {
  if (aspect === 'peak') return TOLERANCES.peak;
  if (of === 'model') return [1 - MODEL_TOLERANCE, 1 + MODEL_TOLERANCE];
  return aspect === 'mean bandwidth' ? TOLERANCES.mean : TOLERANCES.latency;
}

export function validationRows(request: Subject): ValidationRow[] {
  return request.protocols.flatMap((subject) =>
    (['model', 'fit'] as const).flatMap((of) =>
      (validationOf(request, subject)[of] ?? []).map((row) => {
        const [ratio, [min, max]] = [row.hearsay / row.actual, toleranceOf(of, row.aspect)];
        return {
          ...row,
          subject,
          of,
          error: ratio - 1,
          hasFailed: row.isPublished !== true && (ratio < min || ratio > max),
        };
      }),
    ),
  );
}

/** Returns what each subject leaves out of a metric. */
export const limitsOf = (request: Subject, figure: string): string[] =>
  request.protocols.flatMap((name) => {
    const aspect = aspectOf(figure);
    return (aspect && validationOf(request, name).limits?.[aspect]) ?? [];
  });

export function formatAspect(aspect: Aspect, value: number): string {
  if (aspect === 'false positives') return `${formatNumber(value)}/h`;
  const metric = aspect === 'mean bandwidth' || aspect === 'peak' ? 'bytes_per_member_second' : 'detection_ms';
  return formatReading(metric, { low: value, high: value });
}

export function aspectOf(figure: string): Aspect | undefined {
  if (figure === 'false_deaths_per_member_hour') return 'false positives';
  const kind = kindOfMetric(figure);
  if (kind === 'latency') return splitStatistic(figure).key === 'detection_ms' ? 'failure detection' : 'dissemination';
  return kind === 'mean' ? 'mean bandwidth' : figure.startsWith('peak_') ? 'peak' : undefined;
}

export interface Verdict {
  /** That of the worst protocol. */
  readonly status: ValidationStatus;
  /** `model not validated`. Undefined if it is validated. */
  readonly warning: string | undefined;
  /** With the errors, and without a full stop. */
  readonly text: string;
}

/** Describes the worst of some comparisons of `what`. */
function describe(what: string, rows: readonly ValidationRow[]): string[] {
  const [worst] = rows.toSorted(
    (a, b) => Number(b.hasFailed) - Number(a.hasFailed) || Math.abs(b.error) - Math.abs(a.error),
  );
  if (worst === undefined) return [];
  const error = `${formatChange(worst.error)} against ${worst.reference}`;
  return [worst.hasFailed ? `${what} FAILED validation: ${error}` : `${what} validated: at worst ${error}`];
}

/**
 * Says whether the models were compared with a real system in this aspect, and the fit with a larger cluster. Undefined
 * if neither applies.
 */
export function verdictOf(subject: Subject, aspect: Aspect | undefined, isExtrapolated = false): Verdict | undefined {
  const rows = validationRows(subject).filter(
    (row) => row.aspect === aspect && row.isPublished !== true && (isExtrapolated || row.of === 'model'),
  );
  const rowsOf = (of: ValidationRow['of'], name: string) => rows.filter((row) => row.of === of && row.subject === name);
  const untested = isSimulated(subject) ? subject.protocols.filter((name) => rowsOf('model', name).length === 0) : [];
  const texts = [
    ...subject.protocols.flatMap((name) => describe(`${name} model`, rowsOf('model', name))),
    ...(untested.length === 0 ? [] : [`NOT validated against a real system: ${listed(untested)}`]),
    ...subject.protocols.flatMap((name) => describe(`${name} fit`, rowsOf('fit', name))),
  ];
  if (texts.length === 0) return undefined;
  const failed = rows.find(({ hasFailed }) => hasFailed);
  const status = failed !== undefined ? 'failed validation' : untested.length > 0 ? 'not validated' : 'validated';
  const warning = status === 'validated' ? undefined : `${failed?.of ?? 'model'} ${status}`;
  return { status, warning, text: texts.join('; ') };
}

/** Returns the verdict on the protocols that contribute to a metric at a size. */
export function verdictOn(
  request: Subject,
  estimates: Estimates,
  { members, figure, scope = '' }: { readonly members: number; readonly figure: string; readonly scope?: string },
): Verdict | undefined {
  const contributing = request.protocols.filter((name) =>
    request.protocols.includes(scope) ? name === scope : estimates.has(figure, name),
  );
  const protocols = contributing.length > 0 ? contributing : request.protocols;
  const isExtrapolated = estimates.valueAt(members, figure, scope)?.basis === 'extrapolated';
  return verdictOf({ ...request, protocols }, aspectOf(figure), isExtrapolated);
}
