import { expect, test } from 'vitest';
import { firstFaultMs, type Plan } from '../../domain/model/plan.ts';
import { targetsOf } from '../../nemesis/contract/fault.ts';
import { changesAddress } from '../../nemesis/registry.ts';
import { UserError } from '../../util/errors.ts';
import { planSupportedRuns } from '../app/support/plan-supported-runs.ts';
import { resolveOptions } from '../library/resolve-options.ts';
import type { RunOptions } from '../library/types.ts';
import { checkReadable } from './read-plan.ts';
import { victimsOf } from './victims.ts';

const BASE = { protocol: 'swim,rumor', cluster: 'sim', members: 5, time: '20s', seed: 1, faultShift: '0' } as const;

/** Each plan is also valid as a file, so that its run can be repeated. */
async function plansOf(options: RunOptions, runs = 5): Promise<Plan[]> {
  const { subject, request } = await resolveOptions({ ...BASE, ...options });
  const { at } = await planSupportedRuns(subject, request, runs);
  const plans = Array.from({ length: runs }, (_, index) => at(index + 1));
  for (const plan of plans) await checkReadable(plan, subject.registry.catalog);
  return plans;
}

const shapesOf = (plans: Plan[]) => plans.map(({ faults: [fault] }) => fault?.type === 'partition' && fault.shape);
const lengthsOf = (plans: Plan[]) => plans.map(({ faults: [fault] }) => fault && fault.untilMs - fault.atMs);

test('runs take turns among the shapes that fit the cluster, and nothing else changes', async () => {
  const plans = await plansOf({ partition: 'ring', vary: 'shape' }, 7);
  expect(shapesOf(plans)).toEqual(['ring', 'one', 'one-way', 'ring', 'bridge', 'ring', 'one']);
  expect(new Set(lengthsOf(plans))).toEqual(new Set([10_000]));
  expect(shapesOf(await plansOf({ partition: true, vary: 'shape', members: 2 })).at(-1)).toBe('halves');
});

test('outages differ in length, but end before the heal and before their repetition', async () => {
  const plans = await plansOf({ partition: true, vary: 'duration' });
  expect(lengthsOf(plans)).toEqual([10_000, 14_000, 10_000, 2500, 10_000]);
  expect(new Set(plans.map(({ closing }) => closing.healAtMs))).toEqual(new Set([20_000]));
  expect(lengthsOf(await plansOf({ kill: 1, vary: 'duration', faultEvery: '5s', faultFor: '4s' }))[1]).toBe(4500);
});

test('a brief crash does not wait for its detection', async () => {
  const plans = await plansOf({ kill: 1, vary: 'duration', time: undefined, set: { 'swim.probeIntervalMs': 2000 } });
  expect(plans.map(({ faults }) => faults[0]?.extendMs !== undefined)).toEqual([true, true, true, false, true]);
});

test('idle members lose their writes from the first fault on, and no other operation changes', async () => {
  const [plain, varied] = [await plansOf({ kill: 1 }), await plansOf({ kill: 1, vary: 'idle' })];
  const areVictims = varied.map((plan) => plan.variant?.idle?.map((name) => victimsOf(plan).includes(name)));
  expect(areVictims).toEqual([undefined, [true], undefined, undefined, [false, false]]);
  for (const [index, plan] of varied.entries()) {
    const kept = plain[index]?.operations.filter(
      ({ member, atMs, f }) => f !== 'broadcast' || atMs < firstFaultMs(plan) || !plan.variant?.idle?.includes(member),
    );
    expect(plan.operations).toEqual(kept);
  }
  expect(varied[1]?.operations).not.toEqual(plain[1]?.operations);
});

test('second faults take turns, and wait for the restart at different offsets', async () => {
  const options = { hostFailure: 1, secondFault: 'same,other,partition', vary: 'duration' };
  const plans = await plansOf(options);
  const kinds = plans.map((plan) => {
    const second = plan.faults[1];
    expect(second?.after).toBe('host-failure-1');
    expect(plan.closing.extendMs).toBeGreaterThan(0);
    return second?.type === 'host-failure' ? `${targetsOf(second)}` === `${victimsOf(plan)}` : second?.type;
  });
  expect(kinds).toEqual([true, false, 'partition', true, false]);
  expect(new Set(plans.map(({ faults }) => faults[1]?.minReadyMs)).size).toBe(5);
  expect(await plansOf(options)).toEqual(plans);
});

test('a rollout moves its members in some variants', async () => {
  const plans = await plansOf({
    protocol: undefined,
    cluster: 'netns',
    system: 'examples/my-system.mjs',
    rollout: 'same-address',
    vary: 'address',
  });
  expect(plans.map(({ faults }) => faults.filter(changesAddress).length)).toEqual([0, 5, 0, 5, 5]);
});

test.each<[RunOptions, string, number?]>([
  [{ vary: 'shapes' }, 'shapes'],
  [{ vary: 'shape', partition: 'n1' }, '--partition'],
  [{ vary: 'duration', loss: 0.1 }, '--kill'],
  [{ vary: 'address', rollout: true }, 'same-address'],
  [{ vary: 'address', rollout: 'same-address' }, 'address'],
  [{ vary: 'idle' }, '--runs', 1],
  [{ secondFault: 'same', partition: true }, '--kill'],
  [{ secondFault: 'same', kill: 1, faultEvery: '5s' }, '--fault-every'],
  [{ secondFault: 'same,other', kill: 'all' }, 'same,other'],
  [{ secondFault: 'same', protocol: 'akka', kill: 'leader' }, 'leader'],
])('%j is refused', async (options, named, runs = 5) => {
  const plans = plansOf(options, runs);
  await expect(plans).rejects.toThrow(UserError);
  await expect(plans).rejects.toThrow(named);
});
