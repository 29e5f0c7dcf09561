import { expect, it } from 'vitest';
import { claim, TestHistory } from '../../harness/facts/history.testkit.ts';
import type { Witness } from '../../harness/model/verdict.ts';
import type { Data } from '../../impl/protocol.ts';
import { createLogChecker } from './log.ts';

type Step = readonly [member: string, f: string, value: Data, response: Data | 'fail'];

const send = (member: string, msg: number, offset: Data): Step => [member, 'send', { key: 'a', msg }, { offset }];
const poll = (member: string, from: number, ...msgs: readonly Data[]): Step => [
  ...([member, 'poll', ['a']] as const),
  { asked: { a: from }, msgs: { a: msgs } },
];
const commit = (member: string, offset: number): Step => [member, 'commit', ['a'], { asked: { a: offset } }];
const list = (member: string, offsets: Data): Step => [member, 'list-committed', ['a'], { offsets }];

/** Runs the steps sequentially and returns the first violation's summary, or undefined if there is none. */
function firstViolation(...steps: readonly Step[]): Witness | undefined {
  const history = new TestHistory({ channels: [{ name: 'node', role: 'dissemination', claims: [claim('log')] }] });
  for (const [i, [member, f, value, response]] of steps.entries()) {
    const op = history.invoke(10 * i, member, 'kafka', 'node', f, value);
    if (response === 'fail') history.complete(10 * i + 5, op, 'fail');
    else history.complete(10 * i + 5, op, 'ok', response);
  }
  history.phase(10_000, 'heal').phase(12_000, 'final').end(13_000);
  return history.property(createLogChecker, 'log').witness;
}

it('accepts a log with gaps in its offsets, read in several polls', () => {
  const sent = [send('n1', 7, 3), send('n2', 8, 9), send('n1', 9, 10)];
  expect(
    firstViolation(...sent, poll('n1', 0, [3, 7], [9, 8]), poll('n1', 10, [10, 9]), poll('n2', 0, [3, 7])),
  ).toBeUndefined();
});

const VIOLATIONS: readonly (readonly [name: string, witnessOperations: readonly number[], steps: readonly Step[]])[] = [
  ['a message that a poll left out', [0, 2], [send('n1', 7, 3), send('n2', 8, 5), poll('n2', 0, [5, 8])]],
  ['two messages at one offset', [0, 1], [send('n1', 7, 3), send('n2', 8, 3)]],
  ['a message that was refused', [1], [['n1', 'send', { key: 'a', msg: 7 }, 'fail'], poll('n1', 0, [0, 7])]],
  ['messages out of order', [2], [send('n1', 7, 3), send('n1', 8, 4), poll('n1', 0, [4, 8], [3, 7])]],
  ['offsets that fall', [0, 1], [send('n1', 7, 9), send('n1', 8, 4)]],
  ['no offset', [0], [send('n1', 7, null)]],
  ['a commit that went back', [0, 1], [commit('n1', 5), list('n1', { a: 2 })]],
];

const witnessOf = (steps: readonly Step[]) => firstViolation(...steps, send('n3', 99, 99));

it.each(VIOLATIONS)('finds %s', (_, witnessOperations, steps) => {
  const completions = witnessOf(steps)?.lines.filter((line) => (line as { type: string }).type === 'ok');
  expect(completions).toMatchObject(witnessOperations.map((op) => ({ op })));
});

it('describes each violation', () => {
  expect(
    Object.fromEntries(VIOLATIONS.map(([name, , steps]) => [name, witnessOf(steps)?.summary])),
  ).toMatchInlineSnapshot(`
    {
      "a commit that went back": "n1 reported at 0.015 s that 2 is the committed offset of log a, but 5 was committed by 0.005 s.",
      "a message that a poll left out": "n2 polled log a from offset 0 to 5 at 0.025 s, but skipped message 7 at offset 3, which n1 acknowledged at 0.005 s.",
      "a message that was refused": "n1 read 7 from log a at 0.015 s, which no client sent, or which was rejected.",
      "messages out of order": "n1 polled log a from offset 0 at 0.025 s, and got 3 after 4.",
      "no offset": "n1 returned no offset for message 7 at 0.005 s.",
      "offsets that fall": "n1 assigned offset 9 in log a by 0.005 s, and offset 4 to a later message.",
      "two messages at one offset": "Offset 3 of log a was assigned to two messages: 7 by n1 at 0.005 s, and 8 by n2 at 0.015 s.",
    }
  `);
});

it("accepts a node that lags behind another node's commit, and a consumer that restarts lower", () => {
  const read = [send('n3', 1, 0), poll('n3', 0, [0, 1])];
  expect(firstViolation(...read, commit('n1', 5), list('n2', {}), list('n1', { a: 5 }))).toBeUndefined();
  expect(firstViolation(...read, commit('n1', 5), commit('n1', 2), list('n1', { a: 2 }))).toBeUndefined();
  expect(firstViolation(...read, commit('n1', 0), list('n1', {}))).toBeUndefined();
});
