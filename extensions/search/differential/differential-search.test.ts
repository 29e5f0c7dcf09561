import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../harness/model/plan.ts';
import { split } from '../../../harness/util/rng.ts';
import { type DifferentialOptions, differentialExitCode, differentialSearch } from './differential-search.ts';
import { alphaSpending, FALSE_POSITIVE_RATE } from './error-rates.ts';
import type { Measure, PairTask, RunOutcome } from './pair.ts';

interface Behaviour {
  /** The probability of each failure. */
  readonly fails?: Readonly<Record<string, number>>;
  /** Multiplies the first of the metrics, which vary by `noise` in both directions. */
  readonly slowdown?: number;
  readonly noise?: number;
  readonly logs?: number;
}
type Build = (trial: number, steps?: readonly string[]) => Behaviour;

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
    ({ verdict: property === 'run' ? 'unknown' : 'invalid', property, summary: '' }) as const;
  return { historyHash: seed, cost: 1, measures, failures: new Map(failed.map(([name]) => [name, failureOf(name)])) };
}

/** A pair takes a second. Unless the builds are one function, their schedules are independent. */
async function search(old: Build, next: Build, options: Partial<DifferentialOptions> = {}, seed = 0) {
  let nowMs = 0;
  const run = async (task: PairTask) => {
    nowMs += 1000;
    const key = `${seed} ${task.trial} ${task.schedule}`;
    return {
      ...task,
      old: outcomeOf(old(task.trial), key),
      new: outcomeOf(next(task.trial, task.simplification?.steps), old === next ? key : `${key} new`),
      plans: { old: {} as Plan, new: {} as Plan },
      isMixed: false,
      strata: [`fault ${task.trial % 10}`],
    };
  };
  const { signal } = new AbortController();
  const defaults = { seeds: 300, all: false, threads: 1, minChange: 0.1, signal, onProgress() {} };
  const result = await differentialSearch({ ...defaults, run, elapsedMs: () => nowMs, ...options });
  return { ...result, code: differentialExitCode(result), names: result.regressions.map(({ name }) => name) };
}

const always =
  (behaviour: Behaviour = {}): Build =>
  () =>
    behaviour;
const inEveryTenth =
  (behaviour: Behaviour, otherwise: Behaviour = {}): Build =>
  (trial) =>
    trial % 10 === 7 ? behaviour : otherwise;
const SEEDS = Array.from({ length: Number(process.env.HEARSAY_SEEDS ?? 5) }, (_, seed) => seed);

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

  it('confirms a failure on a plan without the parts that it does not need', async () => {
    let last: readonly string[] = [];
    const next: Build = (_, steps = []) => {
      last = steps;
      return { fails: { bug: steps.includes('calls') ? 0 : 1 } };
    };
    expect(await search(always(), next)).toMatchObject({ names: ['bug'], counts: { trials: 1, repeats: 10 } });
    expect(last).toEqual(['faults', 'members', 'time']);
  });

  it('spends few runs on a shared failure', async () => {
    const behaviour = { fails: { known: 0.1 }, noise: 0 };
    expect((await search(always(behaviour), always(behaviour))).counts.repeats).toBeLessThan(60);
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
