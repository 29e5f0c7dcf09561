/**
 * The benchmark's three headline results, with default settings: failure detection time, idle bandwidth and false
 * positives.
 */
import { listed } from '../../../util/format.ts';
import { type Estimate, formatEstimate, valueText } from './estimates.ts';
import { type MeasureName, measureOf } from './measures.ts';
import { hasEnoughRuns, Ranking } from './ranking.ts';
import { estimateIn, type ScenarioResult, titleOf } from './results.ts';

export interface Headline {
  readonly question: string;
  readonly text: string;
}

interface SystemEstimate extends Estimate {
  readonly system: string;
}

export function headlinesOf(results: readonly ScenarioResult[]): Headline[] {
  const defaults = (scenario: string, name: MeasureName): SystemEstimate[] =>
    (results.find((result) => result.scenario.name === scenario)?.rows ?? [])
      .flatMap((row) => {
        const estimate = row.cell.column === 'default' ? estimateIn(row, name) : undefined;
        return estimate === undefined ? [] : [{ ...estimate, system: titleOf(row.cell) }];
      })
      // Two infinite values subtract to NaN, which is falsy, so they compare as equal.
      .sort((a, b) => a.value - b.value || a.system.localeCompare(b.system));
  // A system that marks no member dead trivially has no false positives.
  const blind = defaults('tradeoff', 'all').flatMap(({ system, value }) => (Number.isFinite(value) ? [] : [system]));
  const mistakes = defaults('tradeoff', 'dead').filter(({ system }) => !blind.includes(system));
  const unranked = blind.length === 0 ? '' : ` ${listed(blind)} did not detect the crash either.`;
  return [
    {
      question: 'Which system detects a crash fastest?',
      text: extremesText(defaults('death', 'all'), 'Fastest', 'Slowest'),
    },
    {
      question: 'Which system sends the least when idle?',
      text: extremesText(defaults('idle', 'idle'), 'Least', 'Most'),
    },
    {
      question: 'Which has the fewest false positives per run, stalls included? Long timeouts win this.',
      text: `${extremesText(mistakes, 'Fewest', 'Most')}${unranked}`.trim(),
    },
  ].filter(({ text }) => text !== '');
}

/**
 * Names the best and the worst, each with those that do not differ from it significantly: `Serf 5.9 s ~ Consul 6.1 s`.
 */
function extremesText(sorted: readonly SystemEstimate[], bestLabel: string, worstLabel: string): string {
  if (sorted.length < 2) return sorted.map((only) => `${entryText(only)}.`).join('');
  const ranked = sorted.filter(hasEnoughRuns);
  const others = ranked.length < 2 ? sorted : sorted.filter((each) => !hasEnoughRuns(each));
  const unranked = others.length === 0 ? '' : `Too few runs to rank: ${others.map(entryText).join(', ')}.`;
  return `${rankedText(ranked, bestLabel, worstLabel)} ${unranked}`.trim();
}

function rankedText(sorted: readonly SystemEstimate[], bestLabel: string, worstLabel: string): string {
  const [best] = sorted;
  const worst = sorted.at(-1);
  if (best === undefined || worst === undefined || best === worst) return '';
  const ranking = new Ranking(sorted);
  if (!ranking.differ(best, worst)) return `No significant difference: ${sorted.map(entryText).join(' ~ ')}.`;
  const tiesOf = (reference: SystemEstimate, all: readonly SystemEstimate[]): string =>
    all
      .filter((other) => !ranking.differ(reference, other))
      .map(entryText)
      .join(' ~ ');
  return `${bestLabel}: ${tiesOf(best, sorted)}. ${worstLabel}: ${tiesOf(worst, sorted.toReversed())}.`;
}

function entryText(estimate: SystemEstimate): string {
  const { unit } = measureOf(estimate.name);
  // The interval explains why counts as different as 7 and 1 can be a tie.
  return `${estimate.system} ${unit === '' ? formatEstimate(estimate) : `${valueText(estimate.value, estimate)} ${unit}`}`;
}
