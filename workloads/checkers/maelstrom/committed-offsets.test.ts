import { expect, it } from 'vitest';
import { Violations } from '../../../domain/facts/violations.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { ClientOperation } from './client-operation.ts';
import { findOffsetRegressions } from './committed-offsets.ts';

/** Each operation lasts for one unit of time. */
function operation(
  f: string,
  time: number,
  value: Data,
  type: 'ok' | 'fail' | 'info',
  member: string,
): ClientOperation {
  const line = { process: 0, op: 0, member, f };
  return {
    invoked: { ...line, type: 'invoke', time, planned: time, workload: 'kafka', channel: 'p', value: ['k'] },
    ended: { ...line, type, time: time + 1, value },
  };
}
const commit = (time: number, k: number, type: 'ok' | 'fail' | 'info' = 'ok', member = 'n1') =>
  operation('commit', time, { asked: { k } }, type, member);
const list = (time: number, k?: number) =>
  operation('list-committed', time, { offsets: k === undefined ? {} : { k } }, 'ok', 'n1');

it.each<readonly [string, number, ClientOperation[]]>([
  ['the committed offset', 0, [commit(0, 5), list(1, 5)]],
  ['a lower offset', 1, [commit(0, 5), list(1, 4)]],
  ['a lower offset during the commit', 0, [commit(0, 5), list(0, 4)]],
  ['a lower offset than it listed before', 1, [list(0, 5), list(1, 4)]],
  ['no offset after a commit of 0', 0, [commit(0, 0), list(1)]],
  ['no offset after a commit of 1', 1, [commit(0, 1), list(1)]],
  ['no offset after failed and indeterminate commits', 0, [commit(0, 5, 'fail'), commit(1, 5, 'info'), list(9)]],
  ['an offset that was committed earlier', 1, [commit(0, 4), commit(1, 5), list(2, 4)]],
  ['an offset that may have been committed later', 0, [commit(0, 4, 'info', 'n2'), commit(1, 5), list(2, 4)]],
  ['an offset whose commit failed', 1, [commit(0, 5), commit(1, 4, 'fail'), list(2, 4)]],
])('a node that lists %s has %i regressions', (_, expected, operations) => {
  const violations = new Violations();
  findOffsetRegressions(operations, violations);
  expect(violations.count).toBe(expected);
});

const SECOND = 1e9;

it.each<readonly [string, string | undefined, ClientOperation[]]>([
  [
    'the first commit of the highest offset',
    'n1 reported at 9.000 s that 3 is the committed offset of log k, but 5 was committed by 2.000 s.',
    [commit(2 * SECOND, 5), commit(4 * SECOND, 5), list(9 * SECOND, 3)],
  ],
  [
    'a missing offset',
    'n1 reported at 9.000 s that none is the committed offset of log k, but 5 was committed by 2.000 s.',
    [commit(2 * SECOND, 5), list(9 * SECOND)],
  ],
  ["nothing for another node's commit", undefined, [commit(0, 5, 'ok', 'n2'), list(2, 4)]],
  [
    'nothing for an indeterminate response',
    undefined,
    [commit(0, 5), operation('list-committed', 2, null, 'info', 'n1')],
  ],
  ['nothing for another operation', undefined, [commit(0, 5), operation('poll', 2, null, 'ok', 'n1')]],
  ['nothing after a commit of a lower offset', undefined, [commit(0, 5), commit(2, 4), list(4, 4)]],
])('cites %s', (_, summary, operations) => {
  const violations = new Violations();
  findOffsetRegressions(operations, violations);
  expect(violations.witness?.summary).toBe(summary);
});
