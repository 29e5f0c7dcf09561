/** Names the data that was lost or wrong, which no claim may have covered. */
import { AMOUNT_SPECS } from '../../harness/facts/metrics/declarations/amounts.ts';
import type { Measurements } from '../../harness/model/measurements.ts';
import { formatNumber } from '../../harness/util/format.ts';

/** Gossip is expected to have stale reads and missed deliveries, which the latency table shows. */
const SHOWN = ['lost_keys', 'unreadable_keys', 'diverged_keys', 'duplicate_deliveries'];

/** Adds up the runs. `reported` are the properties that already state their violations. */
export function amountsText(
  runs: readonly Pick<Measurements, 'amounts'>[],
  reported: readonly string[] = [],
): string | undefined {
  const texts = SHOWN.flatMap((name) => {
    const { title, property = '' } = AMOUNT_SPECS.get(name) ?? {};
    const sum = (part: 0 | 1): number => runs.reduce((total, { amounts }) => total + (amounts?.[name]?.[part] ?? 0), 0);
    return sum(0) === 0 || reported.includes(property)
      ? []
      : `${title}: ${formatNumber(sum(0))} of ${formatNumber(sum(1))} (${name})`;
  });
  return texts.length === 0 ? undefined : `${runs.length > 1 ? 'in all runs together, ' : ''}${texts.join('; ')}`;
}
