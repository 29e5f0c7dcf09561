/** The fault `preempt` exposes the seeded bugs of test/races/, and fails none of their corrections. */
// @module-tag slow
import { createHash } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../../domain/model/plan.ts';
import { createOpenSim } from '../../../../harness/clusters/sim/sim.ts';
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import { runPlanSync } from '../../../../harness/run/run-plan.ts';
import { rerunIfStalled } from '../../../../harness/subjects/watchdog/watchdog.ts';
import { type FaultFlags, propertyOf, requestOf, seedCount } from '../../../../harness/test/e2e/scenario.testkit.ts';
import { checkers, workloads } from '../../../../workloads/registry.ts';
import { bareService } from '../bare-service.testkit.ts';
import { hasGo } from '../build/go-modules.testkit.ts';

let args: readonly string[] = [];
const service = bareService('races', fileURLToPath(new URL('../../test/races', import.meta.url)), {
  command: () => ({ args }),
});
const protocols = new Map([[service.name, service]]);

function planOf(seed: number, faults: FaultFlags): Plan {
  const request = requestOf(`s${seed}`, faults, { protocols: [service.name], nodes: 3, timeMs: 12_000 });
  const plan = makePlan(request, { protocols: [service], workloads: [...workloads.values()] });
  const restarts = plan.members.map(({ name }, index) => {
    const window = { atMs: 6000 + 1000 * index, untilMs: 6100 + 1000 * index };
    const how = { type: 'restart', restart: 'with-state', graceMs: 3000 } as const;
    return { id: `restart-${name}`, targets: [name], ...how, ...window };
  });
  return { ...plan, faults: [...plan.faults, ...restarts] };
}

function simulate(plan: Plan, ...given: readonly string[]) {
  args = given;
  return rerunIfStalled(() => {
    const hash = createHash('sha256');
    const record = (line: object): void => void hash.update(JSON.stringify(line));
    const open = createOpenSim(protocols);
    const { properties } = runPlanSync({ plan, cluster: 'sim', open, deps: { protocols, checkers }, record });
    return { ...propertyOf(properties, 'no-crash'), properties, hash: hash.digest('hex') };
  });
}

const PLANS = Array.from({ length: seedCount(12) }, (_, seed) => planOf(seed, { preempt: '50%,1s' }));
const failing = (plans: readonly Plan[], ...given: readonly string[]): Plan[] =>
  plans.filter((plan) => simulate(plan, ...given).verdict !== 'valid');

describe.skipIf(!hasGo)('preempted goroutines', () => {
  it.each([
    ['lock-order', /deadlock: main.nest waits for a lock that main.nest took, and main.nest/],
    ['recursive-read-lock', /deadlock: main.nest waits for a lock that main.nest took/],
    ['use-before-init', /assignment to entry in nil map/],
    ['send-on-closed', /send on closed channel/],
    ['check-then-act', /index out of range/],
  ])('expose %s, also with another seed of the plan, and pass its correction', (bug, symptom) => {
    expect(failing([planOf(0, {}), planOf(1, {})], bug, 'buggy')).toEqual([]);
    const found = failing(PLANS, bug, 'buggy');
    const reseeded = found.map((plan) => ({ ...plan, seed: `${plan.seed}'` }));
    expect(found.length).toBeGreaterThan(0);
    expect(JSON.stringify(simulate(found[0] as Plan, bug, 'buggy').witness)).toMatch(symptom);
    expect(failing(reseeded, bug, 'buggy').length).toBeGreaterThanOrEqual(found.length / 3);
    expect(failing(PLANS, bug, 'correct')).toEqual([]);
  });

  it('are not deadlocked by a lock that another goroutine releases', () => {
    expect(failing(PLANS.slice(0, 3), 'hand-over', 'correct')).toEqual([]);
  });

  it('are counted, and give equal histories for equal plans', () => {
    for (const plan of [...PLANS.slice(0, PLANS.length / 2), planOf(0, { preempt: '100%,0ms' })]) {
      const { hash, properties } = simulate(plan, 'lock-order', 'correct');
      expect(propertyOf(properties, 'fault-effect').verdict).toBe('valid');
      expect(simulate(plan, 'lock-order', 'correct').hash).toBe(hash);
    }
  });
});
