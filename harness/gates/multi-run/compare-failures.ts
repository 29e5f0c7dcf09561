/** The signals of the failures of two sets of runs, and what differences in their sampling leave out. */
import { specOfName } from '../../../domain/facts/metrics/format-metric.ts';
import type { ComparedRow } from '../../../domain/slo/compare.ts';
import type { SelectedRuns } from '../../../domain/slo/compared-runs.ts';
import { amountSignals, anomalySignals, frequencySignal } from '../../../domain/slo/decision/failure-signals.ts';
import { judgeSignals } from '../../../domain/slo/decision/judge-signals.ts';
import { withShapes } from '../../../domain/slo/decision/signal.ts';
import { areCurrent } from '../../../domain/slo/definitions.ts';
import type { Summary } from '../../../domain/slo/summary.ts';

type Side = Pick<Summary, 'definitions' | 'sampling'> & Partial<Pick<Summary, 'subject'>>;

export const OUTDATED = 'one side is from another version of hearsay, and could not be measured again; repeat its runs';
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
  const isCurrent = areCurrent(before, after);
  const { signals, skipped } = amountSignals(selected, margin, (name) =>
    isCurrent ? whySampledApart(name, before, after) : OUTDATED,
  );
  const isSampledApart = whySampledApart('lost_keys', before, after) !== undefined;
  const anomalies = isCurrent
    ? anomalySignals(selected, margin, before.subject?.protocols === after.subject?.protocols)
    : [];
  const others = anomalies.filter(({ figure }) => !isSampledApart || figure.property !== 'lost-writes');
  return { signals: [...signals, ...others].flatMap(withShapes), skipped };
}

/** One violation proves a defect, so it needs no test if no run of the baseline violated that property. */
export function newViolations(before: Summary['runs'], after: Summary['runs']): ComparedRow[] {
  const properties = new Set(after.flatMap(({ broken = [] }) => broken.map(({ name }) => name)));
  const signals = [...properties].map((property) =>
    frequencySignal(
      { name: 'violation', doc: `${property} violated` },
      { before, after, pairs: 0 },
      // An invalid run without a list may have violated any property.
      ({ broken, verdict }) => broken?.some(({ name }) => name === property) ?? verdict === 'invalid',
    ),
  );
  return judgeSignals(signals, { comparisons: 1, pairs: 0 }).flatMap(({ row }) =>
    row.before === 0 ? { ...row, change: 'worse', isFarWorse: undefined, possibleHarm: undefined } : [],
  );
}
