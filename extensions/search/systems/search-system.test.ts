import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { split } from '../../../util/rng.ts';
import type { SystemRun } from './outcome.ts';
import type { SystemSearchEnv } from './search-environment.ts';
import { emptyRecord, type SearchRecord } from './search-record.ts';
import { searchSystem } from './search-system.ts';

const plain = { members: [], operations: [], faults: [] } as unknown as Plan;
const ofType = (type: string, atMs: number) => ({ id: `${type}-1`, type, targets: ['n1'], atMs, untilMs: atMs + 100 });

/**
 * Creates a fake search environment. Each of `failures` names a property, the faults needed to violate it, and its
 * failure rate.
 */
function fakeEnv(
  failures: readonly { readonly property: string; readonly needs: readonly string[]; readonly rate: number }[],
  more: { readonly forRuns?: number; readonly overloaded?: (run: number) => boolean } = {},
) {
  const random = split('world', 'failures');
  const dropped: (string | null)[] = [];
  let runs = 0;
  let running = 0;
  let maxRunning = 0;
  const env: SystemSearchEnv = {
    maxClusters: 3,
    generate: (number) => {
      const planRandom = split('world', number);
      const faults = ['clock-skew', 'partition', 'pause']
        .filter(() => planRandom.next() < 0.5)
        .map((type) => ofType(type, 1000));
      return { ...plain, seed: `s-${number}`, faults: [...faults, ofType('kill', 5000)] } as Plan;
    },
    run: async (plan) => {
      const runDir = `run-${++runs}`;
      const isOverloaded = more.overloaded?.(runs) === true;
      running++;
      maxRunning = Math.max(maxRunning, running);
      // Like real runs, each ends in its own turn of the event loop.
      await setImmediate();
      running--;
      const has = plan.faults.map(({ type }) => type as string);
      const properties = failures.map(({ property, needs, rate }): PropertyResult => {
        const isViolated = !isOverloaded && needs.every((type) => has.includes(type)) && random.next() < rate;
        return {
          name: uncheckedName(property),
          verdict: isViolated ? 'invalid' : isOverloaded ? 'unknown' : 'valid',
          reason: property,
          judged: 1,
          violations: 0,
        };
      });
      return { properties, runDir, ...(isOverloaded ? { isOverloaded } : {}) } satisfies SystemRun;
    },
    atDefaults: () => undefined,
    drop: ({ runDir }) => void dropped.push(runDir),
    isOver: () => runs >= (more.forRuns ?? 400),
    onChange: () => undefined,
  };
  return { env, dropped, maxRunning: () => maxRunning, runs: () => runs };
}

async function search(env: SystemSearchEnv, all = true): Promise<SearchRecord> {
  const record = emptyRecord('s');
  await searchSystem(env, record, all);
  return record;
}

const kindsIn = (plan: Plan): string[] => plan.faults.map(({ type }) => type);

it.each([1, 0.5, 0.25])(
  'finds the required faults, the rate and a control for a failure with rate %d',
  async (rate) => {
    const { env } = fakeEnv([{ property: 'detection', needs: ['clock-skew', 'kill'], rate }]);
    const { finds } = await search(env, false);
    const [finding] = finds.filter(({ state }) => state === 'sure');
    expect(finding?.property).toBe('detection');
    expect(finding && kindsIn(finding.plan)).toEqual(['clock-skew', 'kill']);
    expect(finding?.rate.broken).toBeGreaterThan(0);
    expect(finding?.rate.broken === finding?.rate.runs).toBe(rate === 1);
    expect(finding?.control).toMatchObject({ without: 'clock-skew-1', rate: { broken: 0 } });
  },
);

it('records each kind of failure once, and counts the plans that showed it', async () => {
  const { env, dropped, runs } = fakeEnv([
    { property: 'detection', needs: ['clock-skew', 'kill'], rate: 0.9 },
    { property: 'detection', needs: ['partition'], rate: 0.9 },
    { property: 'accuracy', needs: ['pause'], rate: 0.9 },
  ]);
  const { finds, held, broken, unknown } = await search(env);
  const sure = finds.filter(({ state }) => state === 'sure');
  expect(sure.map(({ property, plan }) => `${property}: ${kindsIn(plan)}`).sort()).toEqual([
    'accuracy: pause',
    'detection: clock-skew,kill',
    'detection: partition',
  ]);
  expect(sure.every(({ count }) => count > 1)).toBe(true);
  expect(held + broken + unknown).toBeGreaterThan(50);
  // Only runs that show a failure are kept.
  expect(runs() - new Set(dropped).size).toBe(finds.length);
});

it('has no findings and keeps no runs if nothing fails', async () => {
  const { env, dropped, runs } = fakeEnv([{ property: 'detection', needs: [], rate: 0 }], { forRuns: 60 });
  const record = await search(env);
  expect(record.finds).toEqual([]);
  expect(record.held).toBe(runs());
  expect(dropped).toHaveLength(runs());
});

it('discards runs on an overloaded host, and lowers the concurrency', async () => {
  const { env, runs } = fakeEnv([{ property: 'detection', needs: [], rate: 0 }], {
    forRuns: 60,
    overloaded: (run) => run % 2 === 0,
  });
  const record = await search(env);
  expect(record.held + record.void).toBe(runs());
  expect(Math.abs(record.held - record.void)).toBeLessThanOrEqual(1);
  expect(record.unknown).toBe(0);
});

it('does not confirm a failure that never reproduces', async () => {
  let isFirst = true;
  const { env } = fakeEnv([{ property: 'detection', needs: [], rate: 0 }], { forRuns: 100 });
  const run = env.run;
  const once: SystemSearchEnv = {
    ...env,
    run: async (plan) => {
      const result = await run(plan, 'reuse');
      if (!isFirst || result === undefined || result === 'not started') return result;
      isFirst = false;
      return { ...result, properties: result.properties.map((one) => ({ ...one, verdict: 'invalid' as const })) };
    },
  };
  const { finds } = await search(once);
  expect(finds.map(({ state, rate }) => [state, rate])).toEqual([['once', { broken: 0, runs: 12 }]]);
});

it('finds a failure that occurs together with a known one', async () => {
  const { env } = fakeEnv([
    { property: 'detection', needs: [], rate: 1 },
    { property: 'lost-writes', needs: ['pause'], rate: 1 },
  ]);
  const { finds } = await search(env);
  expect(finds.map(({ property, state }) => [property, state])).toEqual([
    ['detection', 'sure'],
    ['lost-writes', 'sure'],
  ]);
});

it('a resumed search looks for a new failure', async () => {
  const { env, runs } = fakeEnv([{ property: 'detection', needs: ['pause'], rate: 1 }], { forRuns: 60 });
  const record = await search(env, false);
  const before = runs();
  expect(before).toBeLessThan(60);
  await searchSystem(env, record, false);
  expect(runs()).toBe(60);
  expect(record.finds).toHaveLength(1);
});

it('triages an unreproduced failure once it occurs again', async () => {
  const { env } = fakeEnv([{ property: 'detection', needs: ['pause'], rate: 1 }], { forRuns: 100 });
  const record = emptyRecord('s');
  const seen = { summary: '', runDir: 'early', fromMs: 0, untilMs: 1 };
  const plan = { ...plain, faults: [ofType('pause', 1000)] } as Plan;
  const rate = { broken: 0, runs: 12 };
  record.finds.push({ property: 'detection', drawn: 0, plan, rate, state: 'once', count: 1, seen });
  await searchSystem(env, record, false);
  expect(record.finds.map(({ property, state, count }) => [property, state, count > 1])).toEqual([
    ['detection', 'sure', true],
  ]);
});

it('stops with a reason if no cluster starts', async () => {
  const { env } = fakeEnv([]);
  const why = await searchSystem({ ...env, run: async () => 'not started' }, emptyRecord('s'), true);
  expect(why).toMatch(/\b1\d\b/);
  expect(why?.replace(/\d+/, 'N')).toMatchInlineSnapshot(`"N clusters in a row did not start"`);
});

it("retries a failure found at short timeouts with the system's defaults before it ends", async () => {
  const order: string[] = [];
  const { env } = fakeEnv([{ property: 'detection', needs: ['pause'], rate: 1 }]);
  const quick: SystemSearchEnv = {
    ...env,
    atDefaults: (plan) => (plan.seed.startsWith('slow') ? undefined : { ...plan, seed: `slow ${plan.seed}` }),
    run: (plan, on) => {
      order.push(plan.seed.startsWith('slow') ? 'slow' : 'quick');
      return env.run(plan, on);
    },
  };
  const { finds } = await search(quick, false);
  expect(finds.map(({ state }) => state)).toEqual(['sure']);
  expect(finds[0]?.atDefaults?.rate.broken).toBeGreaterThanOrEqual(2);
  expect(order.indexOf('slow')).toBe(order.lastIndexOf('quick') + 1);
});

it('records that a failure needs short timeouts, and runs a pending retry at defaults on resume', async () => {
  const { env } = fakeEnv([{ property: 'detection', needs: ['pause'], rate: 1 }]);
  const healthy = (plan: Plan): boolean => plan.seed.startsWith('slow');
  let hasTime = false;
  const quick: SystemSearchEnv = {
    ...env,
    atDefaults: (plan) => ({ ...plan, seed: `slow ${plan.seed}` }),
    isOver: (plan) => env.isOver() || (plan !== undefined && healthy(plan) && !hasTime),
    run: (plan, on) => env.run(healthy(plan) ? { ...plan, faults: [] } : plan, on),
  };
  const record = await search(quick, false);
  expect(record.finds.map(({ state, atDefaults }) => [state, atDefaults])).toEqual([['sure', undefined]]);
  hasTime = true;
  await searchSystem({ ...quick, generate: () => ({ ...plain, seed: 'still' }) }, record, false);
  expect(record.finds[0]?.atDefaults?.rate).toMatchObject({ broken: 0 });
});

it('drops a needless rollout in one step, and counts it under its flag', async () => {
  const { env } = fakeEnv([{ property: 'failover', needs: ['kill'], rate: 1 }]);
  const steps = [1, 2, 3].map((step) => ({ ...ofType('restart', step), id: `rollout-${step}`, origin: 'rollout' }));
  const sizes = new Set<number>();
  const record = await search(
    {
      ...env,
      generate: () => ({ ...plain, faults: [...steps, ofType('kill', 5000)] }) as Plan,
      async run(plan, on) {
        sizes.add(plan.faults.length);
        const run = (await env.run(plan, on)) as SystemRun;
        const details = { effects: plan.faults.map(({ id }) => ({ fault: id, hit: 1 })) };
        const effect = {
          name: 'fault-effect',
          verdict: 'valid',
          reason: '',
          judged: 1,
          violations: 0,
          details,
        } as const;
        return { ...run, properties: [...run.properties, effect] };
      },
    },
    false,
  );
  expect([...sizes]).toEqual([4, 1, 0]);
  expect(Object.keys(record.coverage.kinds)).toEqual(['kill', 'rollout']);
});
