/**
 * A run checks what its faults are for: by its default windows, by extending them, or after a warning that names a
 * length that works.
 */

import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { executedPlan } from '../../../domain/model/plans/executed-plan.ts';
import { excusedViolations } from '../../../domain/model/results/verdict-display.ts';
import { combineVerdicts } from '../../../domain/model/verdict.ts';
import { parseDuration } from '../../../util/units.ts';
import { type PlanOptions, planFromOptions, planRuns } from '../../app/options/plan-from-options.ts';
import { builtinProtocols } from '../../app/protocol-registry.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { chooseSubject } from '../../app/subjects/choose-subject.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { parsePlan } from '../../plan/read-plan.ts';
import { mutantProtocol } from './mutant-protocol.testkit.ts';
import {
  type FaultFlags,
  measureOnSim,
  propertyOf,
  requestOf,
  runOnSim,
  type SimScenario,
} from './scenario.testkit.ts';

const subject = protocolSubject();
const faultsOf = (flags: FaultFlags) => requestOf('1', flags).faults;
const optionsOf = (protocol: string, flags: FaultFlags, more: PlanOptions = {}): PlanOptions => ({
  protocol: [protocol],
  seed: '1',
  faults: faultsOf(flags),
  ...more,
});
const planFor = (...args: Parameters<typeof optionsOf>): Plan => planFromOptions(subject, optionsOf(...args));

function run(plan: Plan, scenario: SimScenario = {}) {
  const lines: HistoryLine[] = [];
  const { properties } = runOnSim(plan, { ...scenario, record: (line) => void lines.push(line) });
  const of = (name: string) => propertyOf(properties, name);
  return { verdict: combineVerdicts(properties), of, executed: executedPlan(plan, lines) };
}

const SLOW_SUSPICIONS = [{ protocol: 'swim', key: 'probeIntervalMs', text: '2000' }];

describe('detection', () => {
  it.each<Parameters<typeof optionsOf>>([
    ['swim', { kill: true, loss: '0.1' }, { time: 300_000 }],
    ['consul', { kill: true, partition: true }, { time: 60_000 }],
    ['consul', { kill: true, pause: '2' }, { seed: 'm6-12' }],
    ['cassandra', { kill: true }, { seed: 'm6-110' }],
    ['swim', { kill: true, discovery: 'stale' }, {}],
    ['swim', { kill: true }, { profile: 'default' }],
    ['swim', { kill: 'n1,n3', 'clock-skew': '-1h' }, { members: 20, seed: 'm6-86' }],
    ['swim', { kill: true }, { preformed: true, set: SLOW_SUSPICIONS }],
  ])('is checked for %s under %j', (...args) => {
    const { verdict, of } = run(planFor(...args));
    expect([verdict, of('detection').verdict]).toEqual(['valid', 'valid']);
  });

  it('is violated by a late detector under mild loss, also with a fixed time', async () => {
    const plan = planFor('swim', { kill: true, loss: '1%' }, { time: 60_000 });
    expect(run(plan, { swap: { swim: await mutantProtocol('swimDetectsLate') } }).of('detection').verdict).toBe(
      'invalid',
    );
  });
});

describe('a crash without --time', () => {
  const plan = planFor('swim', { kill: true, loss: '0.3' });

  it('ends as planned if it was detected', () => {
    expect(run(plan).executed).toEqual(plan);
  });

  it('outlasts a severe fault and the bound if it was not, also in a stored plan', async () => {
    const stored = await parsePlan(planText(plan), 'plan.json', PLAN_CATALOG);
    const { of, executed } = run(stored, { swap: { swim: await mutantProtocol('swimNeverDetects') } });
    expect(of('detection')).toMatchObject({ verdict: 'invalid', violations: 12 });
    expect(executed.closing.healAtMs).toBeGreaterThan(19_000 + Number(of('detection').details?.boundMs));
  });

  it('leaves the mean bandwidth that of the planned load', () => {
    const extended = planFor('swim', { kill: true }, { protocol: ['swim', 'anti-entropy'], set: SLOW_SUSPICIONS });
    const fixed = {
      ...extended,
      faults: extended.faults.map(({ extendMs: _, ...kill }) => ({ ...kill, untilMs: 20_000 })),
    };
    const rateOf = (one: Plan) => measureOnSim(one).metrics.bytes_per_member_second;
    expect(run(extended).executed.closing.healAtMs).toBeGreaterThan(22_000);
    expect(rateOf(extended)).toBe(rateOf(fixed));
  });

  it('counts late detections that a severe fault excuses', async () => {
    const excusedWith = (scenario: SimScenario) => excusedViolations(runOnSim(plan, scenario).properties);
    expect([excusedWith({}), excusedWith({ swap: { swim: await mutantProtocol('swimDetectsLate') } })]).toEqual([
      0, 12,
    ]);
  });

  it('ends once a slow but correct detector has detected it', () => {
    const { of, executed } = run(planFor('swim', { kill: true }, { set: SLOW_SUSPICIONS }));
    const lateMs = Number(executed.faults[0]?.untilMs) - 4000 - Number(of('detection').details?.slowestMs);
    expect(executed.faults[0]?.untilMs).toBeGreaterThan(16_000);
    expect(lateMs).toBeGreaterThanOrEqual(0);
    expect(lateMs).toBeLessThanOrEqual(250);
  });
});

describe('fixed times', () => {
  it('are never extended', () => {
    const attached = { ...subject, defaults: { ...subject.defaults, hasFixedTimes: true as const } };
    const plans = [
      planFor('cassandra', { kill: true, rollout: true }, { time: 40_000 }),
      planFor('cassandra', { kill: true }, { faultFor: 2000 }),
      planFromOptions(attached, optionsOf('cassandra', { kill: true, rollout: true })),
    ];
    for (const plan of plans) expect(planText(plan)).not.toContain('extendMs');
  });

  it('get a warning with a --time that exposes the bug', async () => {
    const planned = (time: number) =>
      planRuns(subject, optionsOf('cassandra', { kill: true, partition: true }, { time }));
    const [, time = ''] = /--time (\w+)/.exec((await planned(20_000)).warnings('sim').join()) ?? [];
    const { first, warnings } = await planned(parseDuration(time, '--time'));
    expect(warnings('sim')).toEqual([]);
    const swap = { cassandra: await mutantProtocol('cassandraNeverConvicts') };
    expect(run(first, { swap }).of('detection').verdict).toBe('invalid');
  });
});

describe('the default length', () => {
  it('follows the profile, and not --set', async () => {
    const serf = await chooseSubject({ system: 'serf' }, builtinProtocols());
    const plans = [
      planFor('swim', { kill: true }, { set: SLOW_SUSPICIONS }),
      planFor('swim', { kill: true }, { profile: 'default' }),
      planFromOptions(serf, {}),
      planFromOptions(serf, { profile: 'quick' }),
    ];
    expect(plans.map(({ closing }) => closing.healAtMs)).toEqual([20_000, 100_000, 70_000, 20_000]);
  });

  it.each<[string, FaultFlags]>([
    ['serf', { kill: '2', pause: true }],
    ['serf', { partition: true, loss: '0.1' }],
    ['redis', { kill: 'master' }],
    ['alertmanager', { duplicate: '0.1' }],
  ])('suffices for %s under %j', async (system, flags) => {
    const real = await chooseSubject({ system }, builtinProtocols());
    const warningsWith = async (time?: number) =>
      (await planRuns(real, { seed: '1', faults: faultsOf(flags), time })).warnings('netns');
    expect(await warningsWith()).toEqual([]);
    expect(await warningsWith(10_000)).toEqual([expect.stringContaining('use --time')]);
  });

  it.each([
    ['min-ready=1s', 'unknown'],
    ['min-ready=1s,extend', 'valid'],
  ])('if it is given, and a partition holds up --rollout %s, is %s', (rollout, verdict) => {
    const plan = planFor(
      'swim',
      { rollout, partition: 'all' },
      { restartWithoutState: true, members: 5, time: 13_000 },
    );
    expect(run(plan).of('fault-effect').verdict).toBe(verdict);
  });

  it('is extended until the steps that a partition held up are done', () => {
    const plan = planFor('swim', { rollout: 'min-ready=10s', partition: 'all' }, { restartWithoutState: true });
    expect(run({ ...plan, closing: { ...plan.closing, extendMs: undefined } }).executed.skipped).toBeDefined();
    expect(run(plan).of('fault-effect').verdict).toBe('valid');
  });
});

it.each<[string, FaultFlags, string, RegExp]>([
  ['cassandra', { partition: true, mtu: '500' }, 'm6-92', /largest datagram \d+/],
  ['aggregation', { delay: '100ms', mtu: '500' }, 'm6-103', /largest datagram \d+/],
  ['consul', { cpu: '5%' }, 'm6-21', /peak \d/],
])('%s under %j stays below the limit, which is an answer', (protocol, flags, seed, peak) => {
  const { verdict, of } = run(planFor(protocol, flags, { seed }));
  expect([verdict, of('fault-effect').reason]).toEqual(['valid', expect.stringMatching(peak)]);
});

it('reports the smallest MTU that drops nothing', () => {
  const effectOf = (mtu: number) => run(planFor('swim', { mtu: String(mtu) })).of('fault-effect');
  const largest = Number(/largest datagram (\d+)/.exec(effectOf(1400).reason)?.[1]);
  expect(effectOf(largest).details?.effects).toMatchObject([{ hit: 0 }]);
  expect(effectOf(largest - 1).details?.effects).not.toMatchObject([{ hit: 0 }]);
});

it('pauses a member that is running', () => {
  expect(run(planFor('swim', { churn: '6/min', pause: 'one' }, { members: 5, seed: 'm6-95' })).verdict).toBe('valid');
  const { faults } = planFor('swim', { kill: true, pause: true }, { members: 21 });
  expect(new Set(faults.flatMap(({ targets }) => targets)).size).toBe(20);
});
