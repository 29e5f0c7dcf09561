import { expect, it } from 'vitest';
import type { Observation } from '../../../impl/protocol.ts';
import type { ResourcesLine } from '../../model/history.ts';
import { TestHistory } from '../history.testkit.ts';
import { ResourceLog } from './resource-log.ts';

function logOf(write: (history: TestHistory) => void): ResourceLog {
  const history = new TestHistory({ channels: [] });
  write(history);
  const log = new ResourceLog();
  for (const line of history.lines) log.line(line);
  return log;
}

const USAGE = { goroutines: [], descriptors: {}, clients: 0, heapBytes: 100, allocations: {} };
const locks = (member: string, time: number): ResourcesLine => ({ type: 'resources', time, member, locks: [] });
const usage = (member: string, time: number): ResourcesLine => ({ ...locks(member, time), usage: USAGE });

it('reports before the final read are idle levels, and all later ones are kept', () => {
  const { idle, final } = logOf((history) => {
    history.phase(0, 'load').add(usage('n1', 1)).add(locks('n2', 1)).phase(1, 'final');
    history.add(usage('n2', 2e6)).phase(3, 'heal').add(locks('n2', 4e6));
  });
  expect([...idle]).toEqual([['n1', USAGE]]);
  expect([...final]).toEqual([['n2', [usage('n2', 2e6), locks('n2', 4e6)]]]);
});

it('a member has restarted if it comes up after it reported its idle level', () => {
  const { restarted } = logOf((history) => {
    history.add(usage('n1', 1)).add(usage('n2', 1)).up('n1', 2).member('n2', 2, 'pause').up('n3', 2);
  });
  expect([...restarted]).toEqual(['n1']);
});

it('every change may be stored, but only an acknowledged one is a success', () => {
  const log = logOf((history) => {
    history.complete(2, history.invoke(1, 'n1', 'register', 'c', 'read', null), 'ok');
    history.complete(4, history.invoke(3, 'n1', 'register', 'c', 'write', null), 'ok');
    history.complete(6, history.invoke(5, 'n1', 'register', 'c', 'write', null), 'fail');
    history.invoke(7, 'n1', 'register', 'd', 'delete', null);
    history.observe(8, 'n1', 'c', { kind: 'hold', key: 'a', value: 'x' });
  });
  expect([log.successes, log.storedItems(false), log.storedItems(true)]).toEqual([1, 4, 4]);
  expect(Object.fromEntries(log.firstChangeAt)).toEqual({ c: 3e6, d: 7e6 });
});

const write = (key: string, value: string): Observation => ({ kind: 'write', call: 0, key, value, withinMs: 0 });
const hold = (key: string, value: string): Observation => ({ kind: 'hold', key, value });
const send = (...payloads: string[]): Observation => ({
  kind: 'send',
  call: 0,
  topic: 't',
  payloads,
  withinMs: 0,
  atMostOnce: false,
  isGossip: true,
});
const returned = (outcome: 'ok' | 'error'): Observation => ({ kind: 'return', call: 0, outcome, error: '' });

it.each<[string, Observation[], number, number, number]>([
  ['written keys', [write('a', 'x'), write('a', 'y'), write('b', 'x')], 2, 2, 0],
  ['a deleted key that a member still holds', [write('a', 'x'), hold('a', 'x'), write('a', '')], 1, 1, 0],
  ['a key that is gone everywhere', [write('a', 'x'), hold('a', 'x'), write('a', ''), hold('a', '')], 0, 1, 0],
  ['sent payloads', [send('x', 'y'), send('z')], 0, 3, 0],
  ['a received payload', [{ kind: 'receive', topic: 't', payload: 'x' }], 0, 0, 1],
  ['calls', [returned('ok'), returned('ok'), returned('error'), { kind: 'forget', subject: 'n2' }], 0, 0, 2],
])('stored items, those with the expired ones, and successes after %s', (_, observations, ...expected) => {
  const log = logOf((history) => {
    for (const observation of observations) history.observe(1, 'n1', 'c', observation);
  });
  expect([log.storedItems(false), log.storedItems(true), log.successes]).toEqual(expected);
});
