/** Says which primary metrics are shown not to have doubled. */
import type { Look } from '../../slo/looks.ts';
import type { PrimaryResult } from '../../slo/recoveries/compare-recoveries.ts';

export const mayHaveDoubled = ({ doubling }: PrimaryResult): boolean => doubling === 'open' || doubling === 'likely';

const titlesOf = (results: readonly PrimaryResult[]): string[] => [...new Set(results.map(({ title }) => title))];

const notExcludedText = (open: readonly PrimaryResult[]): string =>
  `doubling of ${titlesOf(open).join(', ')} not excluded`;

/** A metric is named as excluded only if it is in every comparison that has it. */
export function exclusionText(results: readonly PrimaryResult[]): string | undefined {
  const open = results.filter(mayHaveDoubled);
  const untested = results.filter(({ doubling }) => doubling === 'untested');
  const tested = results.filter((each) => !untested.includes(each));
  // A scenario whose faults are too brief to be detected leaves that to the others.
  const gaps = untested.filter(
    ({ metric }) => !metric.endsWith('detection_ms') || tested.every((each) => each.metric !== metric),
  );
  const excluded = titlesOf(tested).filter((title) => !titlesOf([...open, ...gaps]).includes(title));
  const parts = [
    excluded.length > 0 && `no doubling of ${excluded.join(', ')}`,
    open.length > 0 && notExcludedText(open),
  ];
  return parts.filter(Boolean).join('; ') || undefined;
}

/**
 * Returns why a gate must not pass at its last look. With one recovery a run, identical builds can be too noisy for any
 * budget, so such a gate is held back only if a doubling is likely.
 */
export function doublingDoubts(results: readonly PrimaryResult[], look: Look | undefined): string[] {
  const open = results.filter((each) => (look?.isRepeated ? mayHaveDoubled(each) : each.doubling === 'likely'));
  return open.length === 0 ? [] : [`${notExcludedText(open)}: repeat the fault more often, or raise --max-runs`];
}
