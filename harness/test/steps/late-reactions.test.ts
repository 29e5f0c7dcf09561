/** How long checks and runs wait for members that may react to a fault after its end, in the simulator. */
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loadProtocols } from '../../app/load-custom-protocols.ts';
import { parseSteps } from '../../app/options/steps/parse-steps.ts';
import { createOpenSim } from '../../clusters/sim/sim.ts';
import type { Step } from '../../library/types.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { ReactionTimes } from '../../run/reaction-times.ts';
import { runPlanSync } from '../../run/run-plan.ts';
import { protocolFile } from '../calibration/calibration.testkit.ts';
import { requestOf } from '../e2e/scenario.testkit.ts';

const NAME = 'exact-detector';
const { protocols } = await loadProtocols([protocolFile(NAME)], {});
const detector = protocols.byName.get(NAME) as AnyProtocol;
/** It detects a silence after 3 s. `slowMs` delays only n1, which these tests hit, and so makes the bounds generous. */
const BOUND_MS = 20_000;
const OVERRIDES = [{ protocol: NAME, key: 'slowMs', text: `${BOUND_MS - 4000}` }];

/** After a silence of half a second, it ignores a peer from 3 s to 4 s after the silence began, and marks it dead. */
function withLateSplit(): AnyProtocol {
  const [heardAt, shunned] = [new Map<string, number>(), new Set<string>()];
  return {
    ...detector,
    handle(state, event, ctx) {
      const { shun, forgive } = (event.type === 'timer' ? event.timer : {}) as { shun?: string; forgive?: string };
      if (forgive !== undefined) return void shunned.delete(ctx.self + forgive);
      if (shun !== undefined) {
        shunned.add(ctx.self + shun);
        ctx.setTimer(1000, { forgive: shun });
        const count = (state as { beats: Map<string, number> }).beats.get(shun);
        return detector.handle(state, { type: 'timer', timer: { type: 'silence', name: shun, count } }, ctx);
      }
      if (event.type === 'message') {
        const silentMs = ctx.monotonic() - (heardAt.get(ctx.self + event.from) ?? Infinity);
        heardAt.set(ctx.self + event.from, ctx.monotonic());
        if (silentMs > 500 && silentMs < 3000) ctx.setTimer(3000 - silentMs, { shun: event.from });
        if (shunned.has(ctx.self + event.from)) return;
      }
      detector.handle(state, event, ctx);
    },
  };
}

/** Without steps, n1 is cut off for the last second of the load. */
function simulate(steps: readonly Step[] | undefined, protocol = detector, reactionTimes?: ReactionTimes) {
  const options = { nodes: 3, protocols: [NAME], overrides: OVERRIDES, timeMs: 10_000 };
  const request = steps
    ? requestOf('late', {}, { ...options, steps: parseSteps(steps) })
    : requestOf('late', { partition: 'one' }, options);
  const plan = makePlan(request, protocols.catalog);
  const faults = steps
    ? plan.faults
    : plan.faults.slice(0, 1).map((one) => ({ ...one, atMs: 9000, untilMs: plan.closing.healAtMs }));
  const lines: HistoryLine[] = [];
  const { recoveries = [], metrics } = runPlanSync({
    plan: { ...plan, faults },
    cluster: 'sim',
    open: createOpenSim(new Map([[NAME, protocol]]), {}),
    deps: { ...protocols.analyzerDeps, protocols: [protocol] },
    reactionTimes,
    record: (line) => void lines.push(line),
  });
  const checks = lines.flatMap((line) => (line.type === 'step' && line.kind === 'check' ? line.time / 1e9 : []));
  const phaseAt = (phase: string) =>
    lines.flatMap((line) => (line.type === 'phase' && line.phase === phase ? line.time / 1e9 : []));
  return {
    /** In s, as are the others. The first check is the warm-up. */
    checks: checks.flatMap((time, index) => (index > 1 && index % 2 === 1 ? time - (checks[index - 1] ?? 0) : [])),
    recoveries: recoveries.map(({ times }) => (times.convergence_ms?.[1] ?? Infinity) / 1000),
    merges: metrics.merge_ms,
    closing: (phaseAt('final')[0] ?? Infinity) - (phaseAt('heal')[0] ?? 0),
  };
}

const about = (...seconds: number[]) => seconds.map((s) => expect.toSatisfy((own) => Math.abs(own - s) <= 0.3, `${s}`));
const BRIEF: Step = { partition: 'n1', for: '1s' };
const DETECTED: readonly Step[] = [{ partition: 'n1' }, { until: 'detected' }, 'heal'];

describe('a split that begins 2 s after the heal', () => {
  it('is part of each recovery, although the next fault follows the check at once', () => {
    expect(simulate([{ repeat: 3, steps: [BRIEF, 'check'] }], withLateSplit()).recoveries).toEqual(about(3, 3, 3));
  });

  it('is over before a checkpoint ends', () => {
    expect(simulate([BRIEF, 'checkpoint', BRIEF, 'check'], withLateSplit()).merges).toMatchObject({
      count: 2,
      mean: expect.closeTo(3000, -3),
    });
  });

  it.each([
    ['steps', [BRIEF]],
    ['flags', undefined],
  ])('is seen at the end of a run with %s', (_, steps) => {
    expect(simulate(steps, withLateSplit()).recoveries).toEqual(about(3));
  });
});

describe('a check', () => {
  it.each<[string, Step[], number[]]>([
    ['only lets the views settle after a detected fault', [...DETECTED, 'check'], [0.8]],
    ['waits for the detection that it has measured', [...DETECTED, 'check', BRIEF, 'check'], [0.8, 3.5]],
    ['does not wait for a mild fault that outlasted that', [...DETECTED, { loss: '1%', for: '5s' }, 'check'], [0.75]],
    ['does not wait after a fault that delays no message', [{ clockSkew: '+500ms', for: '1s' }, 'check'], [0.75]],
    ['waits for the bound once, if nothing is ever detected', [BRIEF, 'check', BRIEF, 'check'], [19, 4]],
    ['does so for each type of fault', [BRIEF, 'check', { pause: 'n1', for: '1s' }, 'check'], [19, 19]],
  ])('%s', (_, steps, seconds) => expect(simulate(steps).checks).toEqual(about(...seconds)));

  it('takes the detection from another run of the command, and then still sees a late split', () => {
    const shared = new ReactionTimes();
    simulate([...DETECTED, 'check'], detector, shared);
    expect(simulate([BRIEF, 'check'], detector, shared).checks).toEqual(about(3.5));
    expect(simulate([BRIEF, 'check'], withLateSplit(), shared).recoveries).toEqual(about(3));
  });

  it('waits for a typical detection, and for its own if the other runs were quicker', () => {
    const checksAfter = (fractions: readonly number[], steps: readonly Step[]) => {
      const shared = new ReactionTimes();
      const pause: PlannedFault = { id: 'p', type: 'pause', targets: ['n1'], atMs: 0, untilMs: 1 };
      for (const fraction of fractions) shared.addDetection(pause, fraction);
      return simulate([...steps, BRIEF, 'check'], detector, shared).checks;
    };
    expect(checksAfter([0.15, 0.9, 0.15], [])).toEqual(about(3.5));
    expect(checksAfter([0.01, 0.01], [...DETECTED, 'check'])).toEqual(about(0.8, 3.5));
  });

  it('does not wait for a bound that only the other faults of the plan widen', () => {
    const bounds: AnyProtocol['bounds'] = (settings, conditions) => ({
      ...detector.bounds?.(settings, conditions),
      detectionMs: conditions.effects.length > 0 ? 5 * BOUND_MS : BOUND_MS,
    });
    expect(simulate([BRIEF, 'check'], { ...detector, bounds }).checks).toEqual(about(19));
  });

  it('does not take a farewell for the detection of a silence', () => {
    const saysFarewell: AnyProtocol = {
      ...detector,
      handle: (state, event, ctx) =>
        detector.handle(state, event, { ...ctx, settings: { ...(ctx.settings as object), farewells: 3 } }),
    };
    const { checks } = simulate([{ leave: 'n1', for: '1s' }, 'check', BRIEF, 'check'], saysFarewell);
    expect(checks).toEqual([expect.toSatisfy((s) => s < 2), ...about(19)]);
  });

  it('leaves nothing for the end of the run to wait for', () => {
    expect([simulate([BRIEF, 'check']).closing]).toEqual(about(1));
  });
});
