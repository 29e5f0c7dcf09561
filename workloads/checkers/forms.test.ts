import { expect, it } from 'vitest';
import { formByTime, lastErrors } from './forms.ts';
import { loss, Scenario } from './scenario.testkit.ts';

it.each([
  [[3999, 7001], 'fault-free'],
  [[0, 4000], 'during-fault'],
  [[7000], 'during-fault'],
])('a fault from 5 to 6 s reaches 1 s further: operations at %j ms are %s', (times, form) => {
  const context = new Scenario({ channels: [], faults: [loss(5000, 6000)] }).replay();
  expect(formByTime(context, ...times.map((ms) => ms * 1e6))).toBe(form);
});

it('cites the two most frequent errors of a call that lasted until the end', () => {
  const run = new Scenario({ channels: [] }).finish();
  const line = { type: 'process', event: 'error', time: 20e9, member: 'n1', life: 1, call: 'view', since: 0 } as const;
  for (const [error, count] of [
    ['a', 1],
    ['b', 2],
    ['c', 3],
    ['c', 4],
  ] as const)
    run.add({ ...line, error, count });
  for (const other of [{ time: 19e9 }, { member: 'n2' }, { call: 'read' }])
    run.add({ ...line, ...other, error: 'x', count: 9 });
  expect(lastErrors(run.replay(), 'view', ['n1'])).toMatchObject([{ error: 'c', count: 4 }, { error: 'b' }]);
});
