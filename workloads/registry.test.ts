import { describe, expect, it } from 'vitest';
import { definitionOf, PROPERTY_NAMES } from '../domain/model/properties/catalogue.ts';
import { operationLabel } from '../domain/model/workload.ts';
import { checkedProperties, workloads } from './registry.ts';

describe('registry', () => {
  it('assigns each property to exactly one checker', () => {
    expect(checkedProperties.toSorted()).toEqual(PROPERTY_NAMES.toSorted());
  });

  it('has every workload that a property names, and a property for every workload', () => {
    const definitions = PROPERTY_NAMES.map(definitionOf);
    expect(new Set(definitions.flatMap((one) => one.workloads ?? []))).toEqual(new Set(workloads.keys()));
    for (const name of definitions.flatMap((one) => one.adapterNeeds ?? []))
      expect(['clients', ...workloads.keys()]).toContain(name);
  });

  it('has a client-facing description of every operation', () => {
    for (const { name, operations } of workloads.values()) {
      const fallback = operationLabel(name, 'no-such-operation');
      for (const { f } of operations) expect(operationLabel(name, f)).not.toBe(fallback);
    }
  });
});
