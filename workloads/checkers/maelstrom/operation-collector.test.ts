import { expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import { createOperationCollector } from './operation-collector.ts';

const CHANNELS = ['a', 'b', 'c'].map((name) => ({ name, role: 'node' }));

/** Returns the protocols that were checked, each with the ids and outcomes of its operations. */
function collect(run: Scenario): string[][] {
  const checked: string[][] = [];
  run.check((context) =>
    createOperationCollector(context, 'echo', ({ name }, operations) => {
      checked.push([name, ...operations.map(({ invoked, ended }) => `${invoked.op} ${ended?.type ?? 'open'}`)]);
      return [];
    }),
  );
  return checked;
}

it("collects a workload's operations by protocol, each with its first outcome", () => {
  const run = new Scenario({ channels: CHANNELS });
  for (const outcome of ['ok', 'fail', 'info'] as const)
    run.complete(200, run.invoke(100, 'n1', 'echo', 'a', 'echo', null), outcome);
  run.invoke(300, 'n1', 'echo', 'b', 'echo', null);
  run.complete(400, run.invoke(300, 'n1', 'g-set', 'c', 'add', 7), 'ok').complete(500, 2, 'ok');
  expect(collect(run)).toEqual([
    ['a', '0 ok', '1 fail', '2 info'],
    ['b', '3 open'],
  ]);
});

it('leaves out operations on members that are Byzantine in the protocol', () => {
  const fault: PlannedFault = {
    id: 'b',
    type: 'byzantine',
    channel: 'a',
    behaviour: 'lie',
    targets: ['n1'],
    atMs: 0,
    untilMs: 9000,
  };
  const run = new Scenario({ channels: CHANNELS, faults: [fault] });
  for (const channel of ['a', 'b'])
    for (const member of ['n1', 'n2']) run.invoke(100, member, 'echo', channel, 'echo', null);
  expect(collect(run)).toEqual([
    ['a', '1 open'],
    ['b', '2 open', '3 open'],
  ]);
});
