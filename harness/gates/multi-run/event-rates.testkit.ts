/** Test support: the error rates of the comparison of logs and leaders, in gates of repeated scenarios. */
import { logsOf, randomWord } from '../../../domain/facts/logs/logs.testkit.ts';
import type { LogLevel } from '../../../domain/model/recorded/run-logs.ts';
import { RUNS } from '../../../domain/slo/decision/levels.ts';
import { GATE_DEFAULTS } from '../../../domain/slo/run-counts.ts';
import type { SummarizedRun } from '../../../domain/slo/summary.ts';
import { split } from '../../../util/rng.ts';
import { pairedGate } from './paired-gate.testkit.ts';

type Random = ReturnType<typeof split>;

export const SCENARIOS = 10;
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

function clusterOf(events: readonly Event[], side: 1 | 2, sigma: number, random: Random): SummarizedRun {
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
  return { seed: '', verdict: 'valid', checked: [], figures: {}, recoveries, logs: { ...QUIET, messages } };
}

/** The gate of one of a file's scenarios. */
export function repeatedGate(
  eventsOf: (pair: number) => readonly Event[],
  sigma: number,
  random: Random,
  acceptedLogs = {},
) {
  const pairOf = (pair: number) =>
    [clusterOf(eventsOf(pair), 1, sigma, random), clusterOf(eventsOf(pair), 2, sigma, random)] as const;
  return pairedGate(pairOf, GATE_DEFAULTS.runs, SCENARIOS, RUNS.toPass, { acceptedLogs });
}

function scenarioOf({ kinds, sigma }: RepeatedService, changes: readonly Event[], random: Random) {
  const unchanged = (type: Event[0], chance: number): Event => [type, [chance], [chance]];
  const events = [
    unchanged('leader', random.next()),
    ...Array.from({ length: kinds }, (_, kind) => unchanged(kind % 2 ? 'error' : 'warning', 0.001 ** random.next())),
    ...changes,
  ];
  const { code, pairs } = repeatedGate(() => events, sigma, random);
  return { isFailed: code !== 0, pairs: pairs.length };
}

/** Returns how many of the scenarios did not pass, and how many took more than the planned pairs. */
export function eventRates(service: RepeatedService, changes: readonly Event[], scenarios: number, seed = '') {
  const random = split(seed);
  const results = Array.from({ length: scenarios }, () => scenarioOf(service, changes, random));
  return {
    failed: results.filter(({ isFailed }) => isFailed).length,
    prolonged: results.filter(({ pairs }) => pairs > RUNS.toPass).length,
    meanPairs: results.reduce((sum, { pairs }) => sum + pairs, 0) / scenarios,
  };
}
