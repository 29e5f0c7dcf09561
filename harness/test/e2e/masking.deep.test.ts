import { expect, it } from 'vitest';
import { LATE_MUTANTS } from './late-mutants.testkit.ts';
import { LATER_FAULTS, maskingOf, withLaterFault } from './masking.testkit.ts';
import { MUTANTS } from './mutants.testkit.ts';
import { planOf, runOnSim } from './scenario.testkit.ts';

const NAMES = [
  'swimNeverDetects',
  'swimDetectsLate',
  'cassandraNeverConvicts',
  'cassandraDetectsLate',
  'antiEntropyConvergesLate',
  'rumorDropsHalf',
];

it.each([...MUTANTS, ...LATE_MUTANTS].filter(({ name }) => NAMES.includes(name)))(
  'no mild fault masks $name',
  async (bug) => {
    expect((await maskingOf(bug, '1'))?.byMildFaults()).toEqual([]);
  },
);

/** One for each kind of evidence: versions, digests, statuses, bounds, deliveries and decisions. */
const REPAIRED = [
  'pushConvergesLate',
  'cassandraKeepsFirstState',
  'consulForgetsDead',
  'cassandraDetectsLate',
  'brachaKeyedByValue',
  'brachaDeliversTwice',
  'consensusTellsNobody',
];

it.each([...MUTANTS, ...LATE_MUTANTS].filter(({ name }) => REPAIRED.includes(name)))(
  'no later fault masks $name',
  async (bug) => {
    expect((await maskingOf(bug, '1'))?.byLaterFaults()).toEqual([]);
  },
);

it.each(Object.entries(LATER_FAULTS))('correct protocols are not invalid with a later %s', (_, later) => {
  const plan = withLaterFault(planOf('1', { kill: true }, { nodes: 4, timeMs: 10_000 }), later);
  const { properties } = runOnSim(plan, { traffic: false, record: () => {} });
  expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
  expect(properties.some(({ details }) => details?.recoveryIntervals)).toBe(true);
});
