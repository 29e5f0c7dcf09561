/** How far the subject of a capacity plan was validated, for each kind of result. */
import { formatReading } from '../../facts/metrics/format-metric.ts';
import { splitStatistic } from '../../model/measurements.ts';
import { formatChange, formatNumber, listed } from '../../util/format.ts';
import { kindOfMetric, TOLERANCES } from './growth.ts';
import type { CapacityRequest } from './request.ts';
import type { Capacity } from './rows.ts';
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

/** Returns what each subject leaves out. */
export const limitsOf = (request: Subject): string[] =>
  request.protocols.flatMap((name) => validationOf(request, name).limit ?? []);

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

export interface ModelVerdict {
  /** That of the worst protocol. */
  readonly status: ValidationStatus;
  /** Without a full stop. */
  readonly text: string;
}

/** Says whether the models of these protocols were compared with a real system in this aspect, and with what error. */
export function modelVerdict(protocols: readonly string[], aspect: Aspect | undefined): ModelVerdict {
  const rows = validationRows({ protocols }).filter(
    (row) => row.of === 'model' && row.aspect === aspect && row.isPublished !== true,
  );
  const untested = protocols.filter((name) => rows.every(({ subject }) => subject !== name));
  const tested = protocols
    .filter((name) => !untested.includes(name))
    .map((name) => {
      const own = rows.filter(({ subject }) => subject === name);
      const failed = own.filter(({ hasFailed }) => hasFailed);
      const [worst] = (failed.length > 0 ? failed : own).toSorted((a, b) => Math.abs(b.error) - Math.abs(a.error)) as [
        ValidationRow,
      ];
      const error = `${formatChange(worst.error)} against ${worst.reference}`;
      return failed.length > 0 ? `${name} FAILED validation: ${error}` : `${name} validated: at worst ${error}`;
    });
  const status = rows.some(({ hasFailed }) => hasFailed)
    ? 'failed validation'
    : untested.length > 0
      ? 'not validated'
      : 'validated';
  const missing = untested.length === 0 ? [] : [`NOT validated against a real system: ${listed(untested)}`];
  return { status, text: [...tested, ...missing].join('; ') };
}

/** Returns the verdict on the protocols that contribute to a metric. Undefined for a real system, which needs no model. */
export function verdictOn(
  request: Subject,
  { rows }: Pick<Capacity, 'rows'>,
  figure: string,
  scope = '',
): ModelVerdict | undefined {
  if (request.system !== undefined) return undefined;
  const contributing = request.protocols.filter((name) =>
    request.protocols.includes(scope)
      ? name === scope
      : rows.some((row) => row.figure === figure && row.scope === name),
  );
  return modelVerdict(contributing.length > 0 ? contributing : request.protocols, aspectOf(figure));
}
