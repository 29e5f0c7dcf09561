/** The signals of the failures of two sets of runs, and what differences in their sampling leave out. */
import { specOfName } from '../../facts/metrics/format-metric.ts';
import type { ComparedRow } from '../../slo/compare.ts';
import type { SelectedRuns } from '../../slo/compared-runs.ts';
import {
  amountSignals,
  anomalySignals,
  EXCUSED,
  frequencySignal,
  hasAmounts,
} from '../../slo/decision/failure-signals.ts';
import { judgeSignals } from '../../slo/decision/judge-signals.ts';
import { withShapes } from '../../slo/decision/signal.ts';
import { isComparable } from '../../slo/definitions.ts';
import type { Summary } from '../../slo/summary.ts';

type Side = Pick<Summary, 'definitions' | 'subject' | 'sampling'>;

export const OUTDATED = 'one side is from another version of hearsay, and could not be measured again; repeat its runs';
const NO_AMOUNTS = 'one side is from a version of hearsay that did not count them';
const OTHER_SAMPLE = 'one side is from a version of hearsay that sampled fewer keys; repeat its runs to compare them';

const KEY_AMOUNTS = ['lost_keys', 'unreadable_keys', 'diverged_keys'];
const OUTAGES = ['write_outage_ms', 'read_outage_ms'];

/**
 * Returns why a metric differs between the sides even if their builds are the same. Probes and stored keys both cause
 * traffic.
 */
export function whySampledApart(name: string, { sampling: a }: Side, { sampling: b }: Side): string | undefined {
  const differs = (field: 'hasWriteOnceKeys' | 'hasSparseProbes'): boolean =>
    (a?.[field] === true) !== (b?.[field] === true);
  const isProbed = OUTAGES.includes(name) || ['bytes/s', 'messages/s'].includes(specOfName(name)?.unit ?? '');
  const isApart = isProbed ? differs('hasSparseProbes') : KEY_AMOUNTS.includes(name) && differs('hasWriteOnceKeys');
  return isApart ? OTHER_SAMPLE : undefined;
}

export function failureSignals(before: Side, after: Side, selected: SelectedRuns, margin: number) {
  const areCounted = hasAmounts([...selected.before, ...selected.after]);
  const whyOutdated = (name: string): string | undefined =>
    [before, after].every(({ definitions }) => isComparable(name, definitions)) ? undefined : OUTDATED;
  const { signals, skipped } = amountSignals(
    selected,
    margin,
    (name) => whySampledApart(name, before, after) ?? (areCounted ? whyOutdated(name) : NO_AMOUNTS),
  );
  const isSampledApart = whySampledApart('lost_keys', before, after) !== undefined;
  // Anomalies are stored as text, which files without a revision word differently.
  const others =
    before.definitions === undefined || after.definitions === undefined
      ? []
      : anomalySignals(selected, margin, before.subject?.protocols === after.subject?.protocols).filter(
          ({ figure }) => !isSampledApart || !(figure.property === 'lost-writes' || figure.doc === EXCUSED),
        );
  return { signals: [...signals, ...others].flatMap(withShapes), skipped };
}

/** One violation proves a defect, so it needs no test if no run of the baseline violated that property. */
export function newViolations(before: Summary['runs'], after: Summary['runs']): ComparedRow[] {
  const properties = new Set(after.flatMap(({ broken = [] }) => broken.map(({ name }) => name)));
  const signals = [...properties].map((property) =>
    frequencySignal(
      { name: 'violation', doc: `${property} violated` },
      { before, after, pairs: 0 },
      // Older files do not list what an invalid run violated.
      ({ broken, verdict }) => broken?.some(({ name }) => name === property) ?? verdict === 'invalid',
    ),
  );
  return judgeSignals(signals, { comparisons: 1, pairs: 0 }).flatMap(({ row }) =>
    row.before === 0 ? { ...row, change: 'worse', isFarWorse: undefined, possibleHarm: undefined } : [],
  );
}
