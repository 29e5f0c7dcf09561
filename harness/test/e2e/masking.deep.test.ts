import { expect, it } from 'vitest';
import { LATE_MUTANTS } from './late-mutants.testkit.ts';
import { maskingOf } from './masking.testkit.ts';
import { MUTANTS } from './mutants.testkit.ts';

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
