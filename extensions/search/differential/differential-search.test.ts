import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { builtinProtocols } from '../../../harness/app/protocol-registry.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { seedCount } from '../../../harness/test/e2e/scenario.testkit.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import type { CodeChange } from '../../go/services/change/code-change.ts';
import { withCalls } from '../api/sample-calls.ts';
import { type DifferentialOptions, differentialSearch } from './differential-search.ts';
import { alphaSpending, FALSE_POSITIVE_RATE, newFailureFactor } from './error-rates.ts';
import type { Measure, Pair, PairTask, PlanSource, RunOutcome } from './pair.ts';
import { differentialExitCode } from './result.ts';
import { actionsOf, estimatedCost } from './smaller-plans.ts';

interface Behaviour {
  /** The probability of each failure. */
  readonly fails?: Readonly<Record<string, number>>;
  /** Multiplies the first of the metrics, which vary by `noise` in both directions. */
  readonly slowdown?: number;
  readonly noise?: number;
  readonly logs?: number;
  readonly reaches?: boolean;
}
const ACTION = { maxCount: 0, maxSize: 0, timeoutMs: 1000, needs: [] };
type Build = (trial: number, plan: Plan) => Behaviour;

function outcomeOf({ fails = {}, slowdown = 1, noise = 0.2, logs }: Behaviour, seed: string): RunOutcome {
  const random = split(seed, 'run');
  const failed = Object.entries(fails).filter(([, p]) => random.next() < p);
  const measures = new Map<string, Measure>();
  const scale = { unit: 'ms', least: 5, margin: 1 };
  for (let index = 0; index < 8; index++) {
    const value = 1000 * (index === 0 ? slowdown : 1) * (1 + noise * (2 * random.next() - 1));
    measures.set(`metric ${index}`, { ...scale, value, type: 'sample' });
  }
  if (logs !== undefined) measures.set('message', { ...scale, value: logs, type: 'log' });
  const failureOf = (property: string) =>
    ({
      verdict: property === 'run' ? 'unknown' : 'invalid',
      property: property.replace(/^(no-crash):.*/, '$1'),
      summary: '',
    }) as const;
  return { calls: [], measures, failures: new Map(failed.map(([name]) => [name, failureOf(name)])) };
}

const FAULTS = NEMESES.filter(({ type }) => type === 'partition' || type === 'loss').map((nemesis) => ({
  nemesis,
  argument: nemesis.parse(nemesis.type === 'loss' ? '0.1' : true),
}));
const PLAN = withCalls(
  makePlan(
    { seed: 'bench', protocols: ['swim'], profile: 'quick', overrides: [], nodes: 5, timeMs: 30_000, faults: FAULTS },
    builtinProtocols().catalog,
  ),
  { options: {}, actions: Object.fromEntries(['join', 'ping'].map((name) => [name, ACTION])) },
  { actions: ['join', 'ping'], options: {}, windowMs: undefined },
  split('plan'),
);
const SAMPLES: PlanSource = { next: () => ({ recipe: { type: 'sample', index: 0 }, end() {} }) };

/** A pair takes a second. Unless the builds are one function, their schedules are independent. */
async function search(old: Build, next: Build, options: Partial<DifferentialOptions> = {}, seed = 0) {
  let [nowMs, repeatCost] = [0, 0];
  const run = async ({ trial, schedule, recipe, isIndependent, isProbe }: PairTask): Promise<Pair> => {
    nowMs += 1000;
    const [key, plan] = [`${seed} ${trial} ${schedule}`, recipe.type === 'given' ? recipe.plan : PLAN];
    const isEqual = old === next && !isIndependent;
    const behaviour = next(trial, plan);
    const after = outcomeOf(behaviour, isEqual ? key : `${key} new`);
    const isNewOnly = isProbe === true && after.failures.size === 0;
    if (schedule > 0) repeatCost += ((isNewOnly ? 0.5 : 1) * estimatedCost(plan)) / estimatedCost(PLAN);
    return {
      trial,
      schedule,
      old: isNewOnly ? after : outcomeOf(old(trial, plan), key),
      new: after,
      plans: { old: plan, new: plan },
      isMixed: false,
      strata: [`fault ${trial % 10}`],
      isNewOnly,
      divergesAtMs: isEqual ? undefined : 0,
      reached: new Map(behaviour.reaches ? [[7, 0]] : []),
      cost: estimatedCost(plan),
    };
  };
  const { signal } = new AbortController();
  const defaults = { seeds: 300, all: false, threads: 1, minChange: 0.1, signal, onProgress() {} };
  const sources = { change: undefined, plans: SAMPLES };
  const result = await differentialSearch({ ...defaults, ...sources, run, elapsedMs: () => nowMs, ...options });
  return {
    ...result,
    repeatCost,
    code: differentialExitCode(result),
    names: result.regressions.map(({ name }) => name),
  };
}

const CHANGE: CodeChange = {
  lines: [{ file: 'a.go', line: 3, blocks: [7] }],
  guards: [7],
  branches: [],
  predecessors: new Map(),
  words: [],
  isConcurrent: false,
};

const always =
  (behaviour: Behaviour = {}): Build =>
  () =>
    behaviour;
const inEveryTenth =
  (behaviour: Behaviour, otherwise: Behaviour = {}): Build =>
  (trial) =>
    trial % 10 === 7 ? behaviour : otherwise;
const SEEDS = Array.from({ length: seedCount(2, 5) }, (_, seed) => seed);

describe('a differential search', () => {
  it('repeats nothing if histories are equal, and lists the shared failures', async () => {
    const build = always({ fails: { known: 0.3, run: 0.1 } });
    const { code, counts, shared } = await search(build, build);
    expect({ code, ...counts }).toMatchObject({ code: 0, trials: 300, equal: 300, repeats: 0 });
    expect(shared.map(({ name }) => name).sort()).toEqual(['known', 'run']);
  });

  it('does not blame a change for rare shared failures, noise or a negligible slowdown', async () => {
    const fails = { a: 0.3, b: 0.03, c: 0.01, d: 0.003, run: 0.02 };
    let blamed = 0;
    for (const seed of SEEDS) {
      const next = inEveryTenth({ fails }, { slowdown: 1.01 });
      blamed += Number((await search(inEveryTenth({ fails }), next, { seeds: 1000 }, seed)).code !== 0);
    }
    expect(blamed).toBeLessThanOrEqual(FALSE_POSITIVE_RATE * SEEDS.length);
  });

  it('confirms a failure that always recurs in five pairs, on a plan without the parts that it does not need', async () => {
    const next: Build = (_, plan) => ({ fails: { 'calls: ping': Number(actionsOf(plan).includes('ping')) } });
    const { regressions, counts } = await search(always(), next);
    expect(counts).toMatchObject({ trials: 1, repeats: 6 });
    const plan = regressions[0]?.example.plans.new as Plan;
    expect([actionsOf(plan), plan.faults, plan.members.length]).toEqual([['ping'], [], 3]);
  });

  it('names a deadlock whose cycles differ, and one that the old build lacks beside one that it has', async () => {
    const random = split('cycles');
    const cycle = (name: unknown) => ({ 'no-crash: deadlock': 1, [`no-crash: deadlock: ${name}`]: 1 });
    const varying: Build = () => ({ fails: random.next() < 7 / 9 ? { ...cycle(random.int(4)), run: 1 } : {} });
    expect(await search(always(), varying)).toMatchObject({ names: ['no-crash: deadlock'], unconfirmed: [] });
    const [known, added] = [always({ fails: cycle('a') }), always({ fails: cycle('b') })];
    expect((await search(always(), added)).names).toEqual(['no-crash: deadlock']);
    expect((await search(known, added)).names).toEqual(['no-crash: deadlock: b']);
  });

  it('keeps the faults that a failure or a slowdown needs', async () => {
    const needing =
      (behaviour: Behaviour): Build =>
      (_, plan) =>
        plan.faults.length > 0 ? behaviour : {};
    expect((await search(always(), needing({ fails: { a: 1 } }))).names).toEqual(['a']);
    expect((await search(always(), needing({ slowdown: 2 }))).names).toEqual(['metric 0']);
  });

  it('blames a failure that both builds often have no more often than its level allows', async () => {
    for (const rate of [0.3, 0.5, 0.7]) {
      const [fails, searches] = [{ a: rate }, 400];
      let blamed = 0;
      for (let seed = 0; seed < searches; seed++)
        blamed += (await search(always({ fails, noise: 0 }), always({ fails, noise: 0 }), { seeds: 1 }, seed)).names
          .length;
      expect(blamed).toBeLessThanOrEqual(FALSE_POSITIVE_RATE * searches * 0.5);
    }
  });

  it('calls a violation that does not recur flaky, after it has repeated its plan on both builds', async () => {
    for (const failing of [0, 29]) {
      let hits = 0;
      const next: Build = (trial) => ({ fails: { a: Number(trial === failing && hits++ === 0) }, noise: 0 });
      const result = await search(always({ noise: 0 }), next, { seeds: 30 });
      expect(result).toMatchObject({
        code: 0,
        unconfirmed: [{ name: 'a', status: 'flaky', recurrence: { count: 1 }, example: { trial: failing } }],
      });
      expect(result.unconfirmed[0]?.recurrence.runs).toBeGreaterThanOrEqual(10);
      expect(differentialExitCode(result, { failsOnFlaky: true })).toBe(1);
    }
  });

  it('calls a violation known once a repetition shows it in the old build, and flaky ones do not add up', async () => {
    const onceIn = (isHit: (trial: number, run: number) => boolean): Build => {
      const runs: number[] = [];
      return (trial) => {
        runs[trial] = (runs[trial] ?? 0) + 1;
        return { fails: { a: Number(isHit(trial, runs[trial])) }, noise: 0 };
      };
    };
    const [old, next] = [3, 1].map((at) => onceIn((trial, run) => trial === 5 && run === at)) as [Build, Build];
    const known = await search(old, next, { seeds: 30 });
    expect(known).toMatchObject({ unconfirmed: [], shared: [{ name: 'a', old: 1, new: 1 }] });
    expect(differentialExitCode(known, { failsOnFlaky: true })).toBe(0);
    const scattered = onceIn((trial, run) => trial % 6 === 0 && run === 1);
    expect(await search(always({ noise: 0 }), scattered, { seeds: 30 })).toMatchObject({
      code: 0,
      unconfirmed: [{ status: 'flaky', new: 5 }],
    });
  });

  it.each([
    [1, { code: 2, names: [], unconfirmed: [{ status: 'undecided' }] }],
    [4, { code: 1, names: ['a'], unconfirmed: [] }],
  ])('judges a violation by its recurrence if the search ends after %i of them', async (limit, expected) => {
    const controller = new AbortController();
    const next: Build = (trial) => ({ fails: { a: Number(trial === 25) }, noise: 0 });
    let pairs = 0;
    const onProgress = (): void => void (++pairs === 25 + limit && controller.abort());
    const options = { signal: controller.signal, onProgress };
    expect(await search(always({ noise: 0 }), next, options)).toMatchObject(expected);
  });

  it.each<[string, Build]>([
    ['0.2% of all runs', always({ fails: { a: 0.002 }, noise: 0 })],
    ['3% of all runs', always({ fails: { a: 0.03 }, noise: 0 })],
    ['10% of all runs', always({ fails: { a: 0.1 }, noise: 0 })],
    ['30% of the runs of one plan', (trial) => ({ fails: { a: trial === 29 ? 0.3 : 0 }, noise: 0 })],
  ])('does not fail builds that both have a violation in %s', async (_, build) => {
    const codes = [];
    for (let seed = 0; seed < 200; seed++)
      codes.push((await search(build, (...run) => build(...run), { seeds: 30 }, seed)).code);
    expect(codes.filter((code) => code !== 0).length).toBeLessThanOrEqual(FALSE_POSITIVE_RATE * codes.length);
  });

  it('never expects a pair to increase the evidence if the builds are alike', () => {
    const grid = Array.from({ length: 101 }, (_, step) => step / 100);
    const means = grid.flatMap((q) =>
      grid.map((rate) => (1 - q) * (q * newFailureFactor(true, rate) + (1 - q) * newFailureFactor(false, rate))),
    );
    expect(Math.max(...means)).toBeCloseTo(1, 9);
  });

  it('reports a side effect with its cause, unless it also occurs alone', async () => {
    const both = always({ fails: { cause: 1, effect: 1 } });
    expect(await search(always(), both, { all: true, seeds: 30 })).toMatchObject({
      regressions: [{ name: 'cause', effects: ['effect'] }],
      unconfirmed: [],
    });
    const alsoAlone = inEveryTenth({ fails: { effect: 1 } }, { fails: { cause: 1, effect: 1 } });
    expect((await search(always(), alsoAlone, { all: true, seeds: 30 })).names).toEqual(['cause', 'effect']);
  });

  it.each<[string, Build, Partial<DifferentialOptions>, string | undefined]>([
    ['few trials', always(), { seeds: 4 }, 'only 4 trials had a verdict, and a pass needs 20'],
    ['a short time that the overtime makes up for', always(), { seeds: undefined, budgetMs: 4000 }, undefined],
    ['a change that never ran', always(), { change: CHANGE, seeds: 30 }, 'no changed line ran in 30 trials'],
    [
      'one that seldom ran',
      inEveryTenth({ reaches: true }),
      { change: CHANGE, seeds: 20 },
      'only 2 trials ran a changed line, and a pass needs 3',
    ],
    ['one that ran', inEveryTenth({ reaches: true }), { change: CHANGE, seeds: 30 }, undefined],
    ['no executable change', always(), { change: { ...CHANGE, lines: [], guards: [] } }, undefined],
    [
      'a change outside the program',
      always(),
      { change: { ...CHANGE, guards: [] } },
      'no changed line is a part of the simulated program',
    ],
  ])('weighs the evidence of %s', async (_, build, options, missingEvidence) => {
    expect(await search(build, build, options)).toMatchObject({ missingEvidence, code: missingEvidence ? 2 : 0 });
  });

  it('fails on a message that the old build never logs, unless the change may have worded it', async () => {
    const withWords = (words: string[]) =>
      search(always(), always({ logs: 50, reaches: true }), { change: { ...CHANGE, words } });
    expect((await withWords(['other'])).names).toEqual(['message']);
    expect((await withWords(['message'])).code).toBe(0);
  });

  it('spends little on a shared failure, counted in pairs of the full plan', async () => {
    const behaviour = { fails: { known: 0.1 }, noise: 0 };
    const searches = [0, 1, 2, 3, 4].map((seed) => search(always(behaviour), always(behaviour), {}, seed));
    const costs = (await Promise.all(searches)).map(({ repeatCost }) => repeatCost);
    expect(costs.reduce((sum, cost) => sum + cost) / costs.length).toBeLessThan(60);
  });

  it.each<[string, Build, Build, string]>([
    ['a failure beside a known one', always({ fails: { a: 1 } }), always({ fails: { a: 1, b: 1 } }), 'b'],
    ['a rare race', always(), inEveryTenth({ fails: { race: 0.05 } }), 'race'],
    ['a more frequent failure', always({ fails: { a: 0.01 } }), always({ fails: { a: 0.15 } }), 'a'],
    ['a known failure under other plans', inEveryTenth({}, { fails: { a: 1 } }), always({ fails: { a: 1 } }), 'a'],
    ['undecidable trials', always(), always({ fails: { run: 1 } }), 'run'],
    ['a slowdown under one fault', always(), inEveryTenth({ slowdown: 1.6 }), 'metric 0'],
    ['a slowdown within the noise', always(), always({ slowdown: 1.15 }), 'metric 0'],
    ['a more frequent warning', always({ logs: 1 }), always({ logs: 50 }), 'message'],
  ])('finds %s', async (_, old, next, name) => {
    for (const seed of SEEDS.slice(0, 5))
      expect((await search(old, next, { seeds: 1000, threads: 1 + (seed % 2) }, seed)).names).toEqual([name]);
  });

  it('reports improvements and fixes, and accepts a new log message', async () => {
    const result = await search(inEveryTenth({ fails: { a: 1 } }), always({ slowdown: 0.5, logs: 50 }));
    expect(result).toMatchObject({ code: 0, improvements: [{ name: 'metric 0' }], oldOnly: [{ name: 'a' }] });
  });

  it('finishes a confirmation after its time is over', async () => {
    const limits = { seeds: undefined, budgetMs: 500 };
    const overdue = { ...limits, elapsedMs: () => 3_600_000 };
    expect((await search(always(), always({ fails: { a: 1 } }), overdue)).code).toBe(1);
    expect(await search(always(), always({ fails: { a: 1 } }), limits)).toMatchObject({
      code: 1,
      counts: { trials: 1 },
    });
    expect(await search(always(), always({ slowdown: 2 }), limits)).toMatchObject({ code: 3, counts: { trials: 1 } });
  });

  it('stops at the first regression unless it is to keep going', async () => {
    const next: Build = (trial) => ({ fails: { a: Number(trial === 2), b: Number(trial === 50) } });
    expect((await search(always(), next)).regressions).toMatchObject([{ name: 'a', afterTrials: 3, old: 0 }]);
    expect((await search(always(), next, { all: true })).names).toEqual(['a', 'b']);
  });

  it('is unknown if no trial had a verdict', async () => {
    const build = always({ fails: { run: 1 } });
    expect((await search(build, build)).code).toBe(2);
  });

  it('spends no more than its error rate', () => {
    const families = (['newFailure', 'failureRate', 'onePlan', 'allPlans', 'stratum'] as const).map(alphaSpending);
    const spent = families.flatMap((next) => Array.from({ length: 20_000 }, next)).reduce((sum, level) => sum + level);
    expect(spent).toBeLessThan(FALSE_POSITIVE_RATE);
    expect(spent).toBeGreaterThan(0.99 * FALSE_POSITIVE_RATE);
  });
});
