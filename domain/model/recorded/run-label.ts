/** Maps the place of a run in a series to and from the label in its history. */

/** `series` tells the series of one experiment apart, such as the sides `before` and `after` of a gate. */
export const runLabel = (run: number, series?: string): string =>
  `${series === undefined ? '' : `${series}, `}run ${run}`;

export const scenarioLabel = (scenario: string, label: string): string => `scenario ${scenario}, ${label}`;

/**
 * `baseline`: on the older side of a gate. `series`: judged together with other runs. `scenario`: also against expected
 * failures.
 */
export type RunRole = 'alone' | 'series' | 'baseline' | 'scenario';

export function roleOf(label = ''): RunRole {
  if (label.startsWith('scenario ')) return 'scenario';
  if (/^before, run \d+$/.test(label)) return 'baseline';
  return /^(after, |[^\s=]+=[^,]*, )?run \d+$/.test(label) ? 'series' : 'alone';
}
