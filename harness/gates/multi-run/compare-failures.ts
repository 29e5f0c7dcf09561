/** Compares the failures of two sets of runs, and says what differences in their sampling leave out. */

import { AMOUNT_SPECS } from '../../facts/metrics/declarations/amounts.ts';
import { specOfName } from '../../facts/metrics/format-metric.ts';
import { hasAmounts, testAmounts } from '../../slo/amounts.ts';
import { decideCounts, EXCUSED, testAnomalies } from '../../slo/anomalies.ts';
import type { ComparedRow, RunComparison } from '../../slo/compare.ts';
import type { SelectedRuns } from '../../slo/compared-runs.ts';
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

/** Returns a row for each amount, and for each other kind of failure that became more frequent or may have. */
export function compareFailures(
  before: Side,
  after: Side,
  selected: SelectedRuns,
  { alpha, margin }: { readonly alpha: number; readonly margin: number },
): Pick<RunComparison, 'rows' | 'skipped'> {
  const areCounted = hasAmounts([...selected.before, ...selected.after]);
  const whyOutdated = (name: string): string | undefined =>
    [before, after].every(({ definitions }) => isComparable(name, definitions)) ? undefined : OUTDATED;
  const amounts = testAmounts(
    selected,
    (name) => whySampledApart(name, before, after) ?? (areCounted ? whyOutdated(name) : NO_AMOUNTS),
  );
  const isSampledApart = whySampledApart('lost_keys', before, after) !== undefined;
  // Anomalies are stored as text, which files without a revision word differently.
  const others =
    before.definitions === undefined || after.definitions === undefined
      ? []
      : testAnomalies(selected, before.subject?.protocols === after.subject?.protocols).filter(
          ({ row }) => !isSampledApart || !(row.figure.property === 'lost-writes' || row.figure.doc === EXCUSED.doc),
        );
  const rows = decideCounts([...amounts.tests, ...others], alpha, margin, selected.look);
  const isAmount = ({ figure }: ComparedRow): boolean => AMOUNT_SPECS.has(figure.name);
  const repeatsAmount = ({ figure, change }: ComparedRow): boolean =>
    rows.some((row) => isAmount(row) && row.change === change && row.figure.property === figure.property);
  const isNotable = (row: ComparedRow): boolean =>
    (row.change === 'worse' || row.isSuspected === true) && !repeatsAmount(row);
  return { rows: rows.filter((row) => isAmount(row) || isNotable(row)), skipped: amounts.skipped };
}
