import { expect, test } from 'vitest';
import { OVERLOADED } from '../../domain/model/recorded/overload.ts';
import { outcomeOf, type TestOutcome } from './outcomes.ts';

function countedAs(fields: Partial<TestOutcome>, runsSlowTests: boolean): string[] {
  const outcome = outcomeOf([{ title: 'a', state: 'skipped', tags: [], message: undefined, ...fields }], runsSlowTests);
  return Object.entries(outcome).flatMap(([name, value]) =>
    (Array.isArray(value) ? value.length : value) ? name : [],
  );
}

test.each<[Partial<TestOutcome>, string, string]>([
  [{ state: 'passed' }, 'passed', 'passed'],
  [{ state: 'failed', tags: ['host', 'slow'], selector: 'a' }, 'failures', 'failures'],
  [{ state: 'pending' }, 'failures', 'failures'],
  [{}, 'failures', 'failures'],
  [{ message: 'no chromium' }, 'failures', 'failures'],
  [{ tags: ['slow'] }, 'deferred', 'failures'],
  [{ tags: ['host'] }, 'skips', 'skips'],
  [{ tags: ['slow', 'host'] }, 'deferred', 'skips'],
  [{ message: OVERLOADED }, 'failures', 'failures'],
  [{ tags: ['host'], selector: 'a' }, 'repeats', 'repeats'],
])('%j counts among %s, and with --all among %s', (fields, ordinary, all) => {
  expect([countedAs(fields, false), countedAs(fields, true)]).toEqual([[ordinary], [all]]);
});
