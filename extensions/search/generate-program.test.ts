/** Tests of the plans that a search generates for a user's program. */
import { expect, it } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { createRegistry } from '../../harness/app/registry.ts';
import { NEMESES } from '../../nemesis/registry.ts';
import { DEFAULT_SPACE, generateTrial } from './generate/generate-trial.ts';

function generatePlans(faults?: readonly string[]): readonly Plan[] {
  const space = { ...DEFAULT_SPACE, protocols: ['node'], program: { workload: 'g-set', faults } };
  const plans = Array.from({ length: 50 }, (_, i) =>
    generateTrial(space, `program-${i}`, createRegistry().catalog, NEMESES),
  );
  const generated = plans.filter((plan) => plan !== undefined);
  expect(generated.length).toBeGreaterThan(40);
  return generated;
}

it('generates plans that Maelstrom programs understand, without faults that they fail by design', () => {
  const generated = generatePlans();
  for (const { members, workloads, faults, closing } of generated) {
    expect(members[0]?.name).toBe('n0');
    expect(workloads.map(({ name }) => name)).toEqual(['g-set']);
    expect(closing.core).toBeUndefined();
    for (const { type } of faults) expect(['kill', 'leave', 'disk-full', 'byzantine']).not.toContain(type);
  }
  expect(new Set(generated.flatMap(({ faults }) => faults.map(({ type }) => type))).size).toBeGreaterThan(8);
});

it('isolates nodes permanently only if the user requests kills', () => {
  const ended = generatePlans(['kill', 'partition']).filter(({ closing }) => closing.core !== undefined);
  expect(ended.length).toBeGreaterThan(0);
  // A program that sends only to its neighbours must still be able to reach the whole core.
  for (const { channels } of ended) expect(channels[0]?.settings.topology).toBe('total');
});

it('uses the fault kinds and settings that the user specifies', () => {
  const program = { workload: 'echo', faults: ['loss'], overrides: [{ protocol: 'node', key: 'clients', text: '1' }] };
  const space = { ...DEFAULT_SPACE, protocols: ['node'], settings: 'quick', program } as const;
  for (let i = 0; i < 20; i++) {
    const plan = generateTrial(space, `some-${i}`, createRegistry().catalog, NEMESES);
    expect(plan?.channels[0]?.settings.clients).toBe(1);
    expect(plan?.closing.core).toBeUndefined();
    for (const { type } of plan?.faults ?? []) expect(type).toBe('loss');
  }
});
