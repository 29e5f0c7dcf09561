/** Rollouts and scaling in the simulator: the order of events, preconditions, seeded bugs, searching and shrinking. */
import { describe, expect, test } from 'vitest';
import type { HistoryLine, MemberLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { executedPlan } from '../../../domain/model/plans/executed-plan.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../../harness/app/registry.testkit.ts';
import { createAnalyzer } from '../../../harness/run/analyzer.ts';
import {
  type FaultFlags,
  measureOnSim,
  planOf,
  propertyOf,
  type SimScenario,
} from '../../../harness/test/e2e/scenario.testkit.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { NEMESES, type PlannedFault } from '../../../nemesis/registry.ts';
import { isDeploymentTrial } from '../../search/generate/deployment.ts';
import { DEFAULT_SPACE, generateTrial } from '../../search/generate/generate-trial.ts';
import { violatedBy } from '../../search/shrink/oracle.testkit.ts';
import { behaviourLookup, quickSettings } from '../../search/shrink/oracle.ts';
import { shrink } from '../../search/shrink/shrink.ts';
import { withSwaps } from '../../search/swaps.testkit.ts';
import { rolloutOf } from '../benchmark/run-figures.ts';

const swim = protocols.get('swim') as AnyProtocol;
const swimPlan = (faults: FaultFlags, options = {}): Plan =>
  planOf('deployments', faults, { protocols: ['swim'], nodes: 4, timeMs: 20_000, ...options });

function run(plan: Plan, scenario: SimScenario = {}) {
  const lines: HistoryLine[] = [];
  const outcome = measureOnSim(plan, { ...scenario, record: (line) => lines.push(line) });
  const isDuringLoad = ({ time }: MemberLine): boolean => time > 1e9 && time < plan.closing.healAtMs * 1e6;
  const events = lines.filter((line) => line.type === 'member').filter(isDuringLoad);
  return { ...outcome, lines, events, order: events.map(({ member, event }) => `${member} ${event}`) };
}

/** A seeded bug: after a restart with state, the member does nothing. */
const deafAfterRestart: AnyProtocol = {
  ...swim,
  handle(state, event, ctx) {
    if (event.type === 'start' && event.restored !== undefined) state.isDeaf = true;
    if (state.isDeaf !== true) swim.handle(state, event, ctx);
  },
};

/** A correct member that takes 3 s to start after a restart. */
const slowToRestart: AnyProtocol = {
  ...swim,
  handle(state, event, ctx) {
    if (event.type === 'start' && event.restored !== undefined) {
      state.delayed = event;
      ctx.setTimer(3000, 'begin');
    } else if (event.type === 'timer' && event.timer === 'begin') {
      swim.handle(state, state.delayed, ctx);
      state.delayed = undefined;
    } else if (state.delayed === undefined) swim.handle(state, event, ctx);
  },
};

/** A seeded bug: 1.5 s after a restart with state, the member reports all others as dead, and stops working. */
const failsAfterRestart: AnyProtocol = {
  ...swim,
  handle(state, event, ctx) {
    if (event.type === 'start' && event.restored !== undefined) ctx.setTimer(1500, 'fail');
    if (event.type === 'timer' && event.timer === 'fail') {
      state.isDeaf = true;
      for (const subject of ['n1', 'n2', 'n3', 'n4'])
        ctx.emit({ kind: 'status', subject, subjectLife: 1, status: 'dead', incarnation: 0 });
    }
    if (state.isDeaf !== true) swim.handle(state, event, ctx);
  },
};

describe('a rollout', () => {
  test('restarts one member after the other, from the last, and is no crash', () => {
    const { order, properties, metrics } = run(swimPlan({ rollout: true }));
    const steps = ['terminate', 'stop', 'up', 'ready'];
    expect(order).toEqual(['n4', 'n3', 'n2', 'n1'].flatMap((name) => steps.map((step) => `${name} ${step}`)));
    expect(propertyOf(properties, 'readiness')).toMatchObject({ verdict: 'valid', judged: 4 });
    expect(propertyOf(properties, 'fault-effect')).toMatchObject({ verdict: 'valid', judged: 4 });
    expect(Object.keys(metrics).filter((name) => name.includes('detection_ms'))).toEqual([]);
  });

  test.each([
    ['hold', 6005],
    ['hold,min-ready=2s', 8005],
    ['hold,ungated', 3000],
  ])('%s stops the second member at %i ms, and a stored history is checked alike', (options, expectedMs) => {
    const plan = swimPlan({ rollout: options });
    const { events, lines, properties } = run(plan, { swap: { swim: slowToRestart } });
    const second = events.find(({ member, event }) => member === 'n3' && event === 'terminate');
    expect(second?.time).toBe(expectedMs * 1e6);
    const executed = executedPlan(plan, lines);
    expect(executed.faults[1]).toMatchObject({ atMs: expectedMs, untilMs: expectedMs + 1000 });
    const analyzer = createAnalyzer(executed, 'sim', ANALYZER_DEPENDENCIES);
    for (const line of lines) analyzer.line(line);
    expect(analyzer.end().properties).toEqual(properties);
    // The second member is down for 1 s, boots in 5 ms, and is ready after 3 s. The rollout began at 2 s.
    expect(rolloutOf(analyzer.context)).toEqual({ ms: expectedMs + 4005 - 2000, isFinished: true });
  });

  test('stops at a member that never becomes ready, which fails readiness', () => {
    const { order, properties } = run(swimPlan({ rollout: true }), { swap: { swim: deafAfterRestart } });
    expect(order).toEqual(['n4 terminate', 'n4 stop', 'n4 up']);
    expect(propertyOf(properties, 'readiness')).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(propertyOf(properties, 'fault-effect').reason).toMatch(/^rollout-2, rollout-3, rollout-4 never started/);
  });

  test.each([
    ['min-ready=2s', ['n4']],
    ['1', ['n4', 'n3', 'n2']],
  ])('%s stops once a member is no longer ready, which fails readiness', (rollout, stopped) => {
    const { events, properties } = run(swimPlan({ rollout }), { swap: { swim: failsAfterRestart } });
    expect(events.flatMap(({ event, member }) => (event === 'terminate' ? member : []))).toEqual(stopped);
    expect(propertyOf(properties, 'readiness')).toMatchObject({ verdict: 'invalid', violations: stopped.length });
    expect(propertyOf(properties, 'fault-effect').reason).not.toContain('--time');
  });

  test.each([
    ['pause', 9500],
    ['kill', 9505],
  ] as const)('after a %s of an earlier member, min-ready ends at %i ms', (type, expectedMs) => {
    const plan = swimPlan({ rollout: 'min-ready=2s' });
    const fault = {
      type,
      id: 'other',
      targets: ['n4'],
      restart: 'with-state',
      atMs: 7000,
      untilMs: 7500,
    } as PlannedFault;
    const { events, properties } = run({ ...plan, faults: [...plan.faults, fault] });
    expect(events.find(({ member }) => member === 'n2')?.time).toBe(expectedMs * 1e6);
    expect(propertyOf(properties, 'readiness')).toMatchObject({ verdict: 'valid', judged: 4 });
  });

  test('of all seeds at once, without state, leaves an added member nobody to join', () => {
    const plan = swimPlan({ scale: '+1' });
    const { atMs, untilMs } = plan.faults[0] as PlannedFault;
    const targets = ['n1', 'n2', 'n3', 'n4'];
    const restart = { type: 'restart', id: 'all', targets, restart: 'without-state', graceMs: 100, atMs, untilMs };
    const { order, properties } = run({ ...plan, faults: [restart as PlannedFault, ...plan.faults] });
    expect(order.findLast((event) => event.startsWith('n5'))).toBe('n5 unready');
    expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
  });

  test('is unknown if the run ends before its last step', () => {
    const { properties } = run(swimPlan({ rollout: true }, { timeMs: 8000 }), { swap: { swim: slowToRestart } });
    expect(propertyOf(properties, 'fault-effect').verdict).toBe('unknown');
  });

  test('waits for a peer even if no member has found one yet', () => {
    const { events } = run(swimPlan({ rollout: 'n4', discovery: 'empty,for=6s' }));
    expect(events.find(({ event }) => event === 'ready')?.time).toBeGreaterThanOrEqual(6e9);
  });

  test('does not count a step on a member that is already down', () => {
    const plan = swimPlan({ rollout: 'n4,n3' });
    const kill = {
      type: 'kill',
      id: 'down',
      targets: ['n3'],
      restart: 'with-state',
      atMs: 1500,
      untilMs: 9000,
    } as const;
    const { properties } = run({ ...plan, faults: [kill, ...plan.faults] });
    expect(propertyOf(properties, 'fault-effect').details?.effects).toMatchObject([{ hit: 1 }, { hit: 1 }, { hit: 0 }]);
  });

  test('kills a member that outlasts the grace period', () => {
    const plan = swimPlan({ rollout: 'n4' }, { graceMs: 2500 });
    const pause = { type: 'pause', id: 'stuck', targets: ['n4'], atMs: 1500, untilMs: 9000 } as const;
    const { events } = run({ ...plan, faults: [pause, ...plan.faults] });
    expect(events.map(({ event, time }) => `${event} ${time / 1e6}`).slice(0, 4)).toEqual([
      'pause 1500',
      'terminate 2000',
      'crash 4500',
      'up 4505',
    ]);
  });

  test('with new names replaces every member, although the seeds go too', () => {
    const { lines, properties } = run(swimPlan({ rollout: 'new-names' }));
    const last = lines.findLast((line) => line.type === 'view' && line.view !== undefined);
    expect(last).toMatchObject({ view: { alive: ['n5/1', 'n6/1', 'n7/1', 'n8/1'] } });
    expect(properties.filter(({ verdict }) => verdict === 'invalid' || verdict === 'unknown')).toEqual([]);
  });
});

test('scaling can remove a member that is still starting', () => {
  const { order, properties } = run(swimPlan({ scale: '+1,-1,ungated' }));
  expect(order).toEqual(['n5 terminate', 'n5 stop']);
  expect(properties.filter(({ verdict }) => verdict === 'invalid' || verdict === 'unknown')).toEqual([]);
});

test('deployments leave the plans of the other trials as they are', () => {
  const space = { ...DEFAULT_SPACE, protocols: ['swim'] };
  const seeds = Array.from({ length: 24 }, (_, trial) => `same-${trial}`);
  const isChanged = (seed: string): boolean =>
    JSON.stringify(generateTrial(space, seed, PLAN_CATALOG, NEMESES)) !==
    JSON.stringify(generateTrial({ ...space, deploys: true }, seed, PLAN_CATALOG, NEMESES));
  expect(seeds.filter(isChanged)).toEqual(seeds.filter(isDeploymentTrial));
  expect(seeds.some(isDeploymentTrial)).toBe(true);
});

test('a chain of faults shrinks to the one step that fails', () => {
  const deps = { ...ANALYZER_DEPENDENCIES, protocols: withSwaps(protocols, { swim: deafAfterRestart }) };
  const { plan } = shrink({
    plan: swimPlan({ rollout: true, scale: '+2,-1' }),
    fails: (candidate) => violatedBy(candidate, deps, PLAN_CATALOG).includes('readiness'),
    defaultSettings: quickSettings(deps.protocols),
    behavioursOf: behaviourLookup(deps.protocols),
    maxRuns: 300,
  });
  expect(plan.faults).toMatchObject([{ type: 'restart' }]);
  expect(plan.members).toHaveLength(2);
});
