/** Test support: one scenario's gate without a time limit, on runs that are already summarized. */
import { DEFAULT_PRIMARY } from '../../../domain/slo/decision/primary.ts';
import { DEFINITIONS } from '../../../domain/slo/definitions.ts';
import { GATE_DEFAULTS } from '../../../domain/slo/run-counts.ts';
import type { SummarizedRun } from '../../../domain/slo/summary.ts';
import { ScenarioTrack } from '../budget/scenario-track.ts';
import { SharedEvidence } from '../budget/shared-evidence.ts';
import type { TrackRuns } from '../budget/track.ts';
import { type ComparedSummary, compareRuns, exitCodeOf } from './comparison.ts';
import type { RunSeries } from './run-series.ts';

type Run = Partial<SummarizedRun>;
export type Pair = readonly [before: Run, after: Run];

/** Returns the two sides, as stored directories unless they have the `runs` of a gate. */
export function sidesOf(pairs: readonly Pair[], runs?: number, comparisons = 1, minRuns = runs) {
  const metrics = { primary: DEFAULT_PRIMARY, about: DEFAULT_PRIMARY };
  const sideOf = (side: 0 | 1) => ({
    definitions: DEFINITIONS,
    subject: {},
    conditions: {},
    pairing:
      runs === undefined
        ? undefined
        : {
            id: 'gate',
            runs,
            minRuns: minRuns ?? runs,
            maxRuns: GATE_DEFAULTS.budgetFactor * runs,
            comparisons,
            ...metrics,
          },
    runs: pairs.map((pair, index) => ({
      verdict: 'valid',
      checked: [],
      figures: {},
      ...pair[side],
      seed: String(index),
    })),
  });
  return [sideOf(0), sideOf(1)] as const;
}

/** Runs the `minRuns` planned pairs, and then those that the scenario's track wants. They end at the same time. */
export function pairedGate(
  pairOf: (index: number) => Pair,
  runs = 10,
  comparisons = 1,
  minRuns = runs,
  ofNewBuild: Partial<ComparedSummary> = {},
) {
  const pairs: Pair[] = [];
  const summaries = () => {
    const [before, after] = sidesOf(pairs, runs, comparisons, minRuns);
    return [before, { ...after, ...ofNewBuild }] as const;
  };
  const seriesOf = (side: 0 | 1) =>
    ({ runs: pairs, interimSummary: () => summaries()[side], record: () => undefined }) as unknown as RunSeries;
  const rules = {
    planned: [{ priority: 'first', before: minRuns, after: minRuns }] as const,
    maxRuns: GATE_DEFAULTS.budgetFactor * runs,
    maxSloRuns: 0,
    maxSpareRuns: 2 * runs,
    hasTimeForSlos: () => false,
    expect: [],
  };
  const trackRuns = {
    get started() {
      return { before: pairs.length, after: pairs.length };
    },
  } as TrackRuns;
  const track = new ScenarioTrack({ before: seriesOf(0), after: seriesOf(1) }, rules, trackRuns, new SharedEvidence());
  for (let wanted = minRuns; pairs.length < wanted; wanted = Math.max(...track.wants().map(({ after }) => after)))
    while (pairs.length < wanted) pairs.push(pairOf(pairs.length));
  const comparison = compareRuns(...summaries());
  return { comparison, pairs, code: exitCodeOf(comparison) };
}
