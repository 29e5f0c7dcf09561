import { expect, it } from 'vitest';
import { formByMember, formByTime, lastErrors, lastState } from './forms.ts';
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

it('takes an operation during one of several faults for one during a fault', () => {
  const context = new Scenario({ channels: [], faults: [loss(1000, 2000), loss(8000, 9000)] }).replay();
  expect([1.5e9, 5e9].map((time) => formByTime(context, time))).toEqual(['during-fault', 'fault-free']);
});

it.each<readonly [string, (run: Scenario) => Scenario]>([
  ['restarted', (run) => run.member('n1', 1000, 'crash').up('n1', 2000)],
  ['paused', (run) => run.member('n1', 2000, 'pause').member('n1', 2500, 'resume').member('n1', 5000, 'pause')],
  ['deployed', (run) => run.event(2000, 'n1', 'up', { isDeployed: true })],
])('a member is the target of a fault from when it is %s', (name, build) => {
  const context = build(new Scenario({ channels: [], members: name === 'deployed' ? ['n2'] : ['n1'] })).replay();
  expect([1.999e9, 2e9].map((time) => formByMember(context, 'n1', time))).toEqual(['bystander', 'fault-target']);
});

it('cites the latest state of a member, unless it is too old', () => {
  const line = { type: 'process', event: 'state', member: 'n1', life: 1, log: [] } as const;
  const run = new Scenario({ channels: [] }).add({ ...line, time: 1e9 }).add({ ...line, time: 2e9 });
  run.add({ ...line, time: 3e9, member: 'n2' });
  run.add({
    type: 'process',
    event: 'error',
    time: 4e9,
    member: 'n1',
    life: 1,
    call: 'view',
    since: 0,
    error: 'x',
    count: 1,
  });
  const context = run.replay();
  const latest = { ...line, time: 2e9 };
  expect([0, 2e9, 2.001e9].map((since) => lastState(context, 'n1', since))).toEqual([[latest], [latest], []]);
});
