import { expect, it } from 'vitest';
import { finalPollOf, pollOf } from './log-polls.ts';

const FINAL = finalPollOf({
  type: 'observe',
  time: 9,
  member: 'n2',
  life: 1,
  channel: 'node',
  kind: 'poll',
  key: 'a',
  from: '9007199254740993',
  messages: [['9007199254740995', 7]],
});

it('reads a final poll as an operation without an id, and keeps offsets beyond 53 bits', () => {
  const common = { time: 9, member: 'n2', process: -1, op: -1, f: 'poll' };
  expect(FINAL).toMatchObject({ invoked: { ...common, value: ['a'] }, ended: { ...common, type: 'ok' } });
  expect(pollOf(FINAL).batches).toEqual([
    { key: 'a', fromOffset: 9007199254740993n, messages: [[9007199254740995n, 7]] },
  ]);
});

it('has a batch for each log that was requested or returned', () => {
  const value = { asked: { a: 4 }, msgs: { b: [[6, 7]], c: null } };
  const ended = { type: 'ok', time: 9, process: 0, op: 0, member: 'n2', f: 'poll', value } as const;
  expect(pollOf({ ...FINAL, ended }).batches).toEqual([
    { key: 'a', fromOffset: 4n, messages: [] },
    { key: 'b', fromOffset: 6n, messages: [[6n, 7]] },
    { key: 'c', fromOffset: 0n, messages: [] },
  ]);
});
