import { expect, it } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../harness/app/registry.testkit.ts';
import { checkPlan } from '../../harness/plan/check-plan.ts';
import { planOf } from '../../harness/test/e2e/scenario.testkit.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { push } from '../../impl/push/push.ts';
import { protocols } from '../../impl/registry.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { split } from '../../util/rng.ts';
import { decideTrial } from './decide-trial.ts';
import { withEarlyProposal } from './generate/early-proposal.ts';
import { withLivenessMode } from './generate/liveness-mode.ts';
import { withSwaps } from './swaps.testkit.ts';
import { runTrial, type TrialResult } from './trial.ts';

const deps = { ...ANALYZER_DEPENDENCIES, protocols };
const OPTIONS = { catalog: PLAN_CATALOG, deps };

const verdictOf = (property: string, { properties }: TrialResult) =>
  properties.find(({ name }) => name === property)?.verdict;

function withCrash(protocol: string, targets: string[], restart: 'with-state' | 'never', atMs: number): Plan {
  const plannedFaults: PlannedFault[] = [{ type: 'kill', id: 'kill-1', targets, restart, atMs, untilMs: 3000 }];
  return planOf('decide', {}, { protocols: [protocol], nodes: 4, timeMs: 3000, plannedFaults });
}

/** Every read goes to a member that is down. */
function withoutReads(): Plan {
  const plan = withCrash('push', ['n1'], 'with-state', 100);
  return { ...plan, operations: plan.operations.map((one) => (one.f === 'read' ? { ...one, member: 'n1' } : one)) };
}

it('leaves a trial with verdicts as it is', () => {
  const plan = withCrash('push', ['n1'], 'with-state', 100);
  expect(decideTrial(plan, OPTIONS).plan).toBe(plan);
});

it.each([
  ['no read completed', 'stale-reads', withoutReads()],
  ['no read completed in the core', 'stale-reads', withLivenessMode(withoutReads(), PLAN_CATALOG, 'core')],
  ['a crash was too short', 'detection', withCrash('cassandra', ['n4'], 'with-state', 1900)],
])('runs longer if %s, with a plan that replays', (_, property, short) => {
  const first = runTrial(short, deps, { measures: true });
  expect(verdictOf(property, first)).toBe('unknown');
  const { plan, result } = decideTrial(short, { ...OPTIONS, measures: true });
  expect(verdictOf(property, result)).toBe('valid');
  expect(result.metrics).toEqual(first.metrics);
  expect(plan.operations.slice(0, short.operations.length)).toEqual(short.operations);
  checkPlan(plan, PLAN_CATALOG, 'plan.json');
  expect(runTrial(plan, deps).properties).toEqual(result.properties);
});

it('stays unknown if the protocol never gives the evidence', () => {
  const correct: AnyProtocol = push;
  const refusing: AnyProtocol = {
    ...correct,
    handle(state, event, ctx) {
      if (event.type === 'operation' && event.f === 'read') ctx.reply(event.id, { type: 'fail', error: 'busy' });
      else correct.handle(state, event, ctx);
    },
  };
  const swapped = { ...deps, protocols: withSwaps(protocols, { push: refusing }) };
  expect(verdictOf('stale-reads', decideTrial(withoutReads(), { ...OPTIONS, deps: swapped }).result)).toBe('unknown');
});

it('has a decision to check although the majority is lost early', () => {
  const plan = withCrash('consensus', ['n1', 'n2'], 'never', 290);
  const verdicts = [plan, withEarlyProposal(plan)].map((one) => verdictOf('consensus-safety', runTrial(one, deps)));
  expect(verdicts).toEqual(['unknown', 'valid']);
});

it('every workload with unique values can continue another load', () => {
  const members = [{ name: 'n1', startAtMs: 0 }];
  const unchanged = PLAN_CATALOG.workloads.filter((workload) => {
    const from = (firstSerial: number): string =>
      JSON.stringify(
        workload.plan({ members, channel: 'c', ratePerSecond: 10, timeMs: 3000, random: split('x', 'y'), firstSerial }),
      );
    return from(0) === from(1000);
  });
  expect(unchanged.map(({ name }) => name).sort()).toEqual(['g-counter', 'membership', 'pn-counter', 'unique-ids']);
});
