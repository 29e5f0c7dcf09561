import { expect, it } from 'vitest';
import { Violations } from '../../../domain/facts/violations.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, pause, Scenario } from '../common/scenario.testkit.ts';
import type { ClientOperation } from '../maelstrom/client-operation.ts';
import { findUnexecuted } from './availability.ts';

type Request = readonly [atMs: number, outcome: 'ok' | 'fail', f?: string];

/** Each request is sent to n1 and takes 100 ms. Only transactions are checked. */
function find(faults: readonly PlannedFault[], requests: readonly Request[], crashMs?: number) {
  const run = new Scenario({ channels: [{ name: 'p', role: 'other' }], faults });
  for (const [atMs, outcome, f = 'txn'] of requests)
    run.complete(atMs + 100, run.invoke(atMs, 'n1', 'txn', 'p', f, null), outcome);
  if (crashMs !== undefined) run.member('n1', crashMs, 'crash');
  const context = run.finish().replay();
  const completions = run.lines.flatMap((line) => (line.type === 'ok' || line.type === 'fail' ? [line] : []));
  const operations = run.lines.flatMap((invoked): ClientOperation[] =>
    invoked.type === 'invoke' && invoked.f === 'txn'
      ? [{ invoked, ended: completions.find(({ op }) => op === invoked.op) }]
      : [],
  );
  const failures = new Violations();
  return { checked: findUnexecuted(context, operations, 'a transaction', failures), ...failures.findings };
}

it.each([
  ['n1', 2899, 1],
  ['n1', 2900, 0],
  ['n1', 9000, 0],
  ['n1', 9001, 1],
  ['n2', 3500, 1],
])('with a pause of %s from 3 to 4 s, a failure at %i ms counts %i times', (member, atMs, count) => {
  expect(find([pause(member, 3000, 4000)], [[atMs, 'fail']])).toMatchObject({ checked: count, violations: count });
});

it('counts successes even during a fault, and ignores other operations and those on a crashed member', () => {
  const requests: Request[] = [
    [1000, 'ok'],
    [1500, 'fail', 'other'],
    [3500, 'ok'],
    [16_000, 'fail'],
  ];
  expect(find([pause('n1', 3000, 4000)], requests, 15_000)).toMatchObject({ checked: 2, violations: 0 });
});

it('names the network faults during a failure, which do not excuse it', () => {
  const lines = [{ type: 'invoke' }, { type: 'fail' }];
  expect(
    find(
      [loss(3000, 4000)],
      [
        [1000, 'fail'],
        [3500, 'fail'],
      ],
    ).forms,
  ).toMatchObject([
    { form: 'fault-free', witness: { summary: 'n1 did not execute a transaction at 1.000 s: refused.', lines } },
    {
      form: 'during-fault',
      witness: { summary: 'n1 did not execute a transaction at 3.500 s, during loss: refused.' },
    },
  ]);
});
