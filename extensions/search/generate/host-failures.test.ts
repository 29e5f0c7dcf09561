import { expect, it } from 'vitest';
import { createRegistry } from '../../../harness/app/registry.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { DEFAULT_SPACE, generateTrial } from './generate-trial.ts';
import type { TrialSpace } from './trial-space.ts';

const { catalog } = createRegistry();

it.each<[string, Partial<TrialSpace>, string[]]>([
  ['swim', {}, ['kill']],
  ['memberlist', {}, ['host-failure', 'kill']],
  ['memberlist', { faults: ['kill'] }, ['kill']],
  ['memberlist', { faults: ['host-failure'] }, ['host-failure']],
  ['memberlist', { excludedFaults: ['host-failure'] }, ['kill']],
])('a search of %s with %j has the crashes %j', (protocol, choice, expected) => {
  const space = { ...DEFAULT_SPACE, protocols: [protocol], ...choice };
  const plans = Array.from({ length: 60 }, (_, trial) => generateTrial(space, `t-${trial}`, catalog, NEMESES));
  const types = new Set<string>(plans.flatMap((plan) => plan?.faults.map(({ type }) => type) ?? []));
  expect(['host-failure', 'kill'].filter((type) => types.has(type))).toEqual(expected);
});
