import { expect, it } from 'vitest';
import { Violations } from '../../harness/facts/violations.ts';
import type { Data } from '../../impl/protocol.ts';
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
