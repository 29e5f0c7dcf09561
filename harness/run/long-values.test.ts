import { expect, it } from 'vitest';
import type { HistoryLine } from '../../domain/model/history.ts';
import { withDigests } from './long-values.ts';

const long = (last: string): string => last.padStart(50_000, 'x');
const planned = { id: 0, atMs: 0, member: 'n1', workload: 'register', channel: 'p', f: 'write' };
const operations = ['a', 'b'].map((last) => ({ ...planned, value: { key: 'k', value: long(last) } }));

function recorded(values: readonly string[]): unknown[] {
  const lines: HistoryLine[] = [];
  const record = withDigests({ operations }, (line) => lines.push(line));
  for (const value of values) record({ type: 'ok', time: 0, process: 0, op: 0, member: 'n1', f: 'read', value });
  return lines.map((line) => line.type === 'ok' && line.value);
}

it('records equal digests for equal planned values, and keeps a value that was not planned', () => {
  const [first, again, second, altered] = recorded(['a', 'a', 'b', 'c'].map(long));
  expect(first).toMatch(/^x{12}\.\.\. \(50000 bytes, \w{16}\)$/);
  expect(again).toBe(first);
  expect(second).not.toBe(first);
  expect(altered).toBe(long('c'));
});
