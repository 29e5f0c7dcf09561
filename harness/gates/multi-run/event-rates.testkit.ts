/** Test support: the error rates of the comparison of logs and leaders, in gates of repeated scenarios. */
import { logsOf, randomWord } from '../../facts/logs/logs.testkit.ts';
import type { LogLevel } from '../../model/recorded/run-logs.ts';
import { lookAt } from '../../slo/looks.ts';
import { GATE_DEFAULTS } from '../../slo/run-counts.ts';
import type { SummarizedRun } from '../../slo/summary.ts';
import { split } from '../../util/rng.ts';
import { REPEATED_PAIRS } from '../suite/run-counts.ts';
import { compareEvents } from './compare-events.ts';

type Random = ReturnType<typeof split>;

export const PAIRING = {
  id: 'gate',
  minRuns: REPEATED_PAIRS.toPass,
  runs: REPEATED_PAIRS.toFail,
  maxRuns: GATE_DEFAULTS.budgetFactor * GATE_DEFAULTS.runs,
  comparisons: 10,
  isRepeated: true,
};
const QUIET = logsOf({ n1: 'INFO up' });
const SHAPES = ['partition bridge', 'partition halves', 'partition one-way'];
const RECOVERIES = Array.from({ length: 12 }, (_, index) => index);

/** The probability of an event in a recovery: one for all shapes, or one for each. */
type Chances = readonly number[];
export type Event = readonly [type: LogLevel | 'leader', before: Chances, after: Chances];

export interface RepeatedService {
  /** Half are errors. Each follows 0.1% to all of the faults, log-uniformly. */
  readonly kinds: number;
  /** The standard deviation of an event's log odds between clusters. */
  readonly sigma: number;
}

export function clusterOf(events: readonly Event[], side: 1 | 2, sigma: number, random: Random): SummarizedRun {
  const drawn = events.map(({ 0: type, [side]: chances }) => {
    const odds = Math.exp(sigma * Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next()));
    const occurs = (chance = 0): boolean => random.next() < (odds * chance) / (odds * chance + 1 - chance);
    return { type, recoveries: RECOVERIES.filter((index) => occurs(chances[index % chances.length])) };
  });
  const messages = drawn.flatMap(({ type: level, recoveries }, index) => {
    if (level === 'leader' || recoveries.length === 0) return [];
    // The sizes of the bursts have a heavy tail.
    const count = Math.ceil(recoveries.length / (1 - random.next()));
    return { level, template: randomWord(index), count, members: ['n1'], quote: [], recoveries };
  });
  const recoveries = RECOVERIES.map((index) => {
    const hasChanged = drawn.findLast(({ type }) => type === 'leader')?.recoveries.includes(index) === true;
    const leaders = [{ role: 'leader', hasChanged, elections: Math.ceil(-Math.log(1 - random.next())) }];
    return { atMs: index, shape: SHAPES[index % SHAPES.length], victims: [], times: {}, leaders };
  });
  return { seed: '', verdict: 'valid', figures: {}, recoveries, logs: { ...QUIET, messages } };
}

function scenarioOf({ kinds, sigma }: RepeatedService, changes: readonly Event[], random: Random) {
  const unchanged = (type: Event[0], chance: number): Event => [type, [chance], [chance]];
  const events = [
    unchanged('leader', random.next()),
    ...Array.from({ length: kinds }, (_, kind) => unchanged(kind % 2 ? 'error' : 'warning', 0.001 ** random.next())),
    ...changes,
  ];
  const [before, after]: [SummarizedRun[], SummarizedRun[]] = [[], []];
  for (let look = lookAt(PAIRING, 1); ; look = lookAt(PAIRING, look.next)) {
    while (after.length < look.runs) {
      before.push(clusterOf(events, 1, sigma, random));
      after.push(clusterOf(events, 2, sigma, random));
    }
    const { rows, suspectPairs } = compareEvents({ runs: after }, { before, after, look }, [], PAIRING.comparisons);
    if (rows.length > 0 || suspectPairs.length === 0 || look.next === undefined)
      return { isFailed: rows.length > 0, pairs: look.runs };
  }
}

/** Returns how many of the scenarios failed, and how many went on after the first look. */
export function eventRates(service: RepeatedService, changes: readonly Event[], scenarios: number, seed = '') {
  const random = split(seed);
  const results = Array.from({ length: scenarios }, () => scenarioOf(service, changes, random));
  return {
    failed: results.filter(({ isFailed }) => isFailed).length,
    prolonged: results.filter(({ pairs }) => pairs > PAIRING.minRuns).length,
    meanPairs: results.reduce((sum, { pairs }) => sum + pairs, 0) / scenarios,
  };
}
