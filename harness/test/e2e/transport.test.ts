/** Link faults of TCP or UDP alone, from the plan to the verdict. */
import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { obstaclesOf } from '../../../domain/model/support/obstacles.ts';
import { TRANSPORTS, type Transport } from '../../../nemesis/contract/fault.ts';
import { kindOf } from '../../../nemesis/registry.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { backendSupport } from '../../clusters/capabilities.ts';
import { checkPlan } from '../../plan/check-plan.ts';
import { failuresOf, measureOnSim, planOf, randomPlan, runOnSim, seedCount } from './scenario.testkit.ts';

const only = (transport: Transport | undefined, plan: Plan): Plan => ({
  ...plan,
  faults: plan.faults.map((fault) => (kindOf(fault).link ? { ...fault, transport } : fault)),
});

/** Small clusters may send no stream, so a fault need not have an effect. */
const violationsIn: typeof failuresOf = (all) => failuresOf(all.filter(({ name }) => name !== 'fault-effect'));

it.each([undefined, ...TRANSPORTS])('expects detections only of a full partition: %s', (transport) => {
  const plan = planOf('1', { partition: true }, { protocols: ['swim'] });
  const { properties, metrics } = measureOnSim(only(transport, plan));
  expect(violationsIn(properties)).toEqual([]);
  expect(Object.keys(metrics).some((name) => name.startsWith('partition_detection'))).toBe(transport === undefined);
});

it.each(TRANSPORTS)('finds no violation in correct protocols under random faults of %s', (transport) => {
  for (let seed = 0; seed < seedCount(1, 50); seed++) {
    const { properties } = runOnSim(only(transport, randomPlan(`transport ${seed}`)));
    expect(violationsIn(properties), `seed ${seed}`).toEqual([]);
  }
});

it.each([
  ['local', 'protocols', 'tcp', ['loss-1']],
  ['local', 'protocols', 'udp', []],
  ['local', 'program', 'udp', ['partition-1', 'loss-1']],
  ['kubernetes', 'protocols', 'tcp', ['loss-1']],
  ['kubernetes', 'image', 'tcp', []],
] as const)('on %s with %s, refuses these faults of %s: %j', (backend, kind, transport, refused) => {
  const plan = only(transport, planOf('1', { partition: true, loss: '0.1' }));
  const obstacles = obstaclesOf(plan, backendSupport(backend, kind));
  expect(new Set(obstacles.map(({ fault }) => fault))).toEqual(new Set(refused));
});

it('refuses an MTU for TCP', () => {
  expect(() => checkPlan(only('tcp', planOf('1', { mtu: '500' })), PLAN_CATALOG, 'plan')).toThrow('transport');
});
