/** What steps do, read from simulated histories. */
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { runConditionsOf } from '../../../domain/slo/conditions.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { SUITE } from '../../../impl/suite.ts';
import { swim } from '../../../impl/swim/swim.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import type { Step } from '../../library/types.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { parsePlan } from '../../plan/read-plan.ts';
import { lineProblem } from '../../run/store/history-validation.ts';
import {
  failuresOf,
  measureOnSim,
  propertyOf,
  requestOf,
  type SimScenario,
  seedCount,
} from '../e2e/scenario.testkit.ts';
import { planOfSteps, randomSteps } from './steps.testkit.ts';

function runPlan(plan: Plan, scenario: SimScenario = {}) {
  const all: HistoryLine[] = [];
  const outcome = measureOnSim(plan, { ...scenario, record: (line) => all.push(line) });
  const lines = <T extends HistoryLine['type']>(type: T) =>
    all.filter((line): line is HistoryLine & { type: T } => line.type === type);
  const faults = lines('fault').filter(({ event }) => event === 'start');
  const spanOf = (id: string) => lines('fault').flatMap(({ fault, time }) => (fault === id ? time / 1e6 : []));
  return { ...outcome, all, lines, faults, spanOf, steps: propertyOf(outcome.properties, 'steps') };
}
const run = (steps: readonly Step[], ...protocols: string[]) =>
  runPlan(planOfSteps(steps, protocols.length > 0 ? { protocols } : {}));

describe('turns', () => {
  const inTurn = [{ kill: 'one' }, { pause: 'one' }, { partition: 'one-way' }];
  const steps = [{ repeat: 9, steps: [{ inTurn }, { sleep: '1s' }, 'heal', 'check'] }];
  const hitsOf = (seed: string, protocols = ['swim']) =>
    runPlan(planOfSteps(steps, { seed, nodes: 3, protocols })).faults.map(({ kind, targets, links }) => ({
      kind,
      victim: `${typeof links === 'object' ? links[0]?.from : targets}`,
    }));

  it.each(['1', '2', '3'])('give each branch each victim, whatever the subject does (seed %s)', (seed) => {
    const hits = hitsOf(seed);
    for (const key of ['kind', 'victim'] as const)
      expect(new Set(hits.slice(0, 3).map((hit) => hit[key])).size).toBe(3);
    expect(new Set(hits.map(({ kind, victim }) => kind + victim)).size).toBe(9);
    expect(hitsOf(seed, ['swim', 'rumor'])).toEqual(hits);
  });

  it('begin where the seed says', () => {
    expect(new Set([...'123456789'].map((seed) => planOfSteps(steps, { seed }).faults[0]?.type)).size).toBe(3);
  });

  it.each([
    ['2s', 'valid'],
    ['1ms', 'unknown'],
  ])('need an effect of one of them: faults of 1ms, 1ms and %s are %s', (length, verdict) => {
    const inTurn = ['1ms', '1ms', length].map((each) => ({ loss: each === '1ms' ? '0.01%' : '90%', for: each }));
    expect(propertyOf(run([{ repeat: 3, steps: [{ inTurn }] }]).properties, 'fault-effect')).toMatchObject({ verdict });
  });
});

describe('targets', () => {
  const OTHERS = ['n2', 'n3', 'n4', 'n5'];
  it.each<[Step, object[]]>([
    [{ partition: { from: 'n1' } }, [{ from: ['n1'], to: OTHERS }]],
    [{ partition: { from: 'all', to: 'n1' } }, [{ from: OTHERS, to: ['n1'] }]],
    [{ loss: 1, from: 'n1', to: ['n2', 'n3'] }, [{ from: ['n1'], to: ['n2', 'n3'] }]],
    [
      { delay: '1s at n1' },
      [
        { from: ['n1'], to: OTHERS },
        { from: OTHERS, to: ['n1'] },
      ],
    ],
    [
      { partition: { between: ['n1', 'n4'] } },
      [
        { from: ['n1'], to: ['n4'] },
        { from: ['n4'], to: ['n1'] },
      ],
    ],
    [{ partition: { from: 4, to: 'n1' } }, [{ from: OTHERS, to: ['n1'] }]],
  ])('%j has its links', (step, links) => {
    const { faults, properties } = run([step, { sleep: '4s' }]);
    expect(faults.map((fault) => fault.links)).toEqual([links]);
    expect(failuresOf(properties)).toEqual([]);
  });

  it('are drawn at once if one end is named, which the other end must not take', () => {
    const { faults } = run([
      { pick: 'one', as: 'it' },
      { repeat: 12, steps: [{ loss: 1, from: 4, to: 'it', for: '1s' }] },
    ]);
    expect(faults.map(({ time }) => Math.round((time - (faults[0]?.time ?? 0)) / 1e6))).toEqual(
      Array.from({ length: 12 }, (_, index) => 1000 * index),
    );
  });

  it('are members of that moment', () => {
    const { faults, lines, properties } = run([
      { remove: 2 },
      { add: 1 },
      { repeat: 20, steps: [{ kill: 'one', for: '2s' }, 'check'] },
    ]);
    const [removed = [], , ...killed] = faults.map(({ targets }) => targets);
    const left = ['n1', ...OTHERS, 'n6'].filter((name) => !removed.includes(name));
    expect(new Set(killed.flat())).toEqual(new Set(left));
    expect(new Set(lines('invoke').flatMap(({ time, member }) => (time > 8e9 ? member : [])))).toEqual(new Set(left));
    expect(failuresOf(properties)).toEqual([]);
  });

  it('avoid members with a fault, and can name earlier victims', () => {
    const { faults } = run([
      { partition: 2, as: 'cut' },
      { pause: 3 },
      'heal',
      { kill: 'all except cut' },
      { kill: 'cut' },
    ]);
    const [partition, pause, rest, cut] = faults;
    const { from, to } = partition?.links?.[0] ?? {};
    expect([pause?.targets, rest?.targets, cut?.targets]).toEqual([to, to, from]);
  });

  it('include a member that leaves and keeps running', () => {
    const { lines, properties } = run([{ remove: 'n1', keepRunning: true }, 'check', { sleep: '2s' }]);
    const events = lines('member').filter(({ member, time }) => member === 'n1' && time < 8e9);
    expect(events.map(({ event }) => event)).toEqual(['up', 'leave']);
    expect(failuresOf(properties)).toEqual([]);
  });

  it('follow a role from one holder to the next', () => {
    const dead = new WeakMap<object, Set<string>>();
    /** The first member that is not dead leads. */
    const electing: AnyProtocol = {
      ...swim,
      memberRoles: { leader: 'leads' },
      handle(state, event, ctx) {
        const own = dead.get(state as object) ?? new Set();
        dead.set(state as object, own);
        const emit: typeof ctx.emit = (line) => {
          ctx.emit(line);
          if (line.kind !== 'status') return;
          own[line.status === 'dead' ? 'add' : 'delete'](line.subject);
          ctx.emit({
            kind: 'roles',
            roles: ['n1', ...OTHERS].find((name) => !own.has(name)) === ctx.self ? ['leader'] : [],
          });
        };
        swim.handle(state, event, { ...ctx, emit });
      },
    };
    const steps = parseSteps([
      { partition: 'leader' },
      { until: 'new leader', as: 'next' },
      { kill: 'next' },
      { until: 'new leader' },
      { pause: 'leader' },
    ]);
    const plan = makePlan(requestOf('roles', {}, { steps, nodes: 5, protocols: ['swim'] }), {
      ...PLAN_CATALOG,
      protocols: [electing],
    });
    const { faults } = runPlan(plan, { swap: { swim: electing } });
    expect(faults.map(({ targets, links }) => targets ?? links?.[0]?.from)).toEqual([['n1'], ['n2'], ['n3']]);
  });
});

describe('times', () => {
  it('follow for, heal and together', () => {
    const { spanOf } = run([
      { loss: 0.2, as: 'lossy' },
      { delay: '10ms' },
      { together: [{ pause: 'n1', for: '3s' }, [{ sleep: '1s' }, { heal: 'lossy' }]] },
      { sleep: '2s' },
      'heal',
      { sleep: '1s' },
    ]);
    const [start = 0] = spanOf('loss-1');
    const seconds = (id: string) => spanOf(id).map((ms) => Math.round((ms - start) / 100) / 10);
    expect(['loss-1', 'pause-1', 'delay-1'].map(seconds)).toEqual([
      [0, 1],
      [0, 3],
      [0, 5],
    ]);
  });

  it('end a wait as the last member detects the crash', () => {
    const { lines, spanOf } = run([{ kill: 'n3' }, { until: 'detected' }, 'heal']);
    const deaths = lines('observe').filter((line) => line.kind === 'status' && line.status === 'dead');
    const lagMs = (spanOf('kill-1')[1] ?? 0) - (deaths[3]?.time ?? Number.NaN) / 1e6;
    expect(lagMs).toBeGreaterThanOrEqual(0);
    expect(lagMs).toBeLessThanOrEqual(20);
  });

  it.each([
    ['stop', 'unknown', 1],
    ['fail', 'invalid', 1],
    ['continue', 'valid', 2],
  ] as const)('let onTimeout: %s give %s', (onTimeout, verdict, count) => {
    const { steps, faults } = run([
      { kill: 'n3' },
      { until: 'detected', within: '100ms', onTimeout },
      { kill: 'n1', for: '1s' },
    ]);
    expect([steps.verdict, faults.length]).toEqual([verdict, count]);
  });

  it('let a rollout finish before the next step', () => {
    const { spanOf, properties } = run([
      { repeat: 2, steps: [{ rollout: true }, 'check'] },
      { churn: '30/min', for: '6s' },
    ]);
    expect(spanOf('rollout-6')[0]).toBeGreaterThan(spanOf('rollout-5')[1] ?? Infinity);
    expect(spanOf('churn-1')[0]).toBeGreaterThan(spanOf('rollout-10')[1] ?? Infinity);
    expect(failuresOf(properties)).toEqual([]);
  });

  it('end when a member crashes by itself', () => {
    const handle: AnyProtocol['handle'] = (state, event, ctx) => {
      if (ctx.self === 'n2' && ctx.monotonic() > 7500) throw new Error('seeded');
      swim.handle(state, event, ctx);
    };
    const { steps, properties } = runPlan(planOfSteps([{ repeat: 100, steps: [{ loss: 0.3, for: '1s' }] }]), {
      swap: { swim: { ...swim, handle } },
    });
    expect(steps.reason).toMatch(/n2 crashed; 2 of 100 steps ran/);
    expect(propertyOf(properties, 'no-crash').reason).toContain('of repetition 3');
  });
});

it('keeps the rate of the load, with unique values, for as long as a wait lasts', () => {
  const { lines } = run([{ until: 'detected', of: 'n1', within: '95s', onTimeout: 'continue' }], 'swim', 'rumor');
  const values = lines('invoke').flatMap(({ f, value }) => (f === 'broadcast' ? [value] : []));
  expect(new Set(values).size).toBe(values.length);
  expect(Math.abs(values.length - 5 * 99)).toBeLessThan(5);
});

it('counts the repetitions without an effect, and notes it if chance left most without one', () => {
  const effectOf = (length: string) =>
    propertyOf(
      run([{ repeat: 30, steps: [{ partition: 'one', for: length }, { sleep: '10ms..1s' }] }]).properties,
      'fault-effect',
    );
  expect(effectOf('70ms')).toMatchObject({
    verdict: 'valid',
    reason: expect.stringMatching(/more repetitions? affected nothing/),
  });
  expect(effectOf('5ms')).toMatchObject({ verdict: 'valid', details: { chanceNote: expect.any(String) } });
});

describe.each(Array.from({ length: seedCount(3, 20) }, (_, index) => `random-${index}`))('the steps of %s', (seed) => {
  const planOf = (own = seed) => planOfSteps(randomSteps(seed, { isElastic: true }), { seed: own, protocols: SUITE });

  it('violate nothing, and give the same history from their file', async () => {
    const { hash, all, properties } = runPlan(planOf());
    expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
    expect(all.filter(lineProblem)).toEqual([]);
    expect(measureOnSim(await parsePlan(planText(planOf()), 'plan.json', PLAN_CATALOG)).hash).toBe(hash);
  });

  it('are comparable under another seed', () => {
    expect(runConditionsOf(planOf('other'), 'sim')).toEqual(runConditionsOf(planOf(), 'sim'));
  });
});

it('lets no added member bridge a partition', () => {
  const { faults } = run([{ partition: 'halves' }, { add: 1 }, 'heal', 'check']);
  expect(faults[0]?.links?.map(({ from, to }) => [from.length, to.length])).toEqual([
    [2, 4],
    [4, 2],
  ]);
});

it('waits until the member that except spares is known', () => {
  const { faults } = run([{ together: [[{ sleep: '3s' }, { pick: 'n1', as: 'a' }], { kill: 'all except a' }] }]);
  expect(faults[0]?.targets).toEqual(['n2', 'n3', 'n4', 'n5']);
});

it('proposes new instances of consensus in each period of the load', () => {
  const { lines, properties } = run([{ sleep: '55s' }], 'consensus');
  const instances = lines('invoke').map(({ value }) => (value as { instance: number }).instance);
  expect(new Set(instances).size).toBeGreaterThan(35);
  expect(failuresOf(properties)).toEqual([]);
});

it('refuses to wait for a detection without views', () => {
  expect(() => run([{ kill: 'n1' }, { until: 'detected' }], 'rumor')).toThrow('no membership views');
});

it.each(['one', 'halves', 'one-way'])(
  'times the detection of the partition %s that until: detected waits for',
  (partition) => {
    const steps: Step[] = [{ repeat: 8, steps: [{ partition }, { until: 'detected' }, 'heal', 'check'] }];
    const { metrics, lines } = run(steps, 'swim');
    const waits = lines('step').flatMap(({ kind, time }) => (kind === 'wait' ? time / 1e6 : []));
    const longestMs = Math.max(...waits.map((ms, index) => (index % 2 === 0 ? 0 : ms - (waits[index - 1] ?? 0))));
    expect(metrics.partition_detection_ms).not.toHaveProperty('never');
    expect(metrics.partition_detection_ms).toHaveProperty('max', expect.closeTo(longestMs, -2));
  },
);

it('leaves the time under the next partition out of merge_ms', () => {
  const { metrics } = run([{ repeat: 6, steps: [{ partition: 'halves', for: '3s' }, { sleep: '200ms' }] }], 'swim');
  expect(metrics.merge_ms).toMatchObject({ count: 6, max: expect.toSatisfy((ms) => ms > 200 && ms < 2000) });
});
