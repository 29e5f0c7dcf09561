import { expect, it } from 'vitest';
import type { Data } from '../../impl/protocol.ts';
import type { ViewLine } from '../model/history.ts';
import { storedKeyNames } from '../model/plans/stored-keys.ts';
import { TestHistory } from './history.testkit.ts';
import { FinalReads, StoredKeys } from './stored-keys.ts';

const viewOf = (round: number, view: Data): ViewLine =>
  ({ type: 'view', time: 0, member: 'n1', life: 1, round, channel: 'c', digest: '', view }) as const;

it('counts the readers and wrong values of the planned keys, in the latest round only', () => {
  const planned = { writeOnce: 1, preload: 1 };
  const [a = '', b = ''] = storedKeyNames(planned);
  const stored = new StoredKeys(planned);
  const add = (round: number, wrong: Data, unread: string[]) =>
    stored.add(viewOf(round, { stored: { writeOnce: 5, preload: 5, wrong, unread } }));
  add(1, { [a]: 'old' }, []);
  add(2, { [a]: null }, [b]);
  add(2, {}, []);
  add(1, { [b]: 'late' }, []);
  expect(stored.keys).toMatchObject([
    { key: a, readers: 2, wrong: [{ value: null }] },
    { key: b, readers: 1, wrong: [] },
  ]);
});

const reading = (round: number, values: Data, ...unread: string[]) => viewOf(round, { values, stored: { unread } });

it.each<[string, ViewLine[], string[], boolean]>([
  ['no view has values', [viewOf(0, {})], [], false],
  ['no member returns the key', [reading(0, {})], ['ok'], true],
  ['one member returns it', [reading(0, { ok: 1 }), reading(0, {})], [], false],
  ['only an earlier round returns it', [reading(0, { ok: 1 }), reading(1, {})], ['ok'], true],
  ['no member returns a write-once key', [reading(0, { ok: 1 }, 'a'), reading(0, {}, 'a')], [], true],
  ['members miss different write-once keys', [reading(0, { ok: 1 }, 'a'), reading(0, {}, 'b')], [], false],
  ['a later round misses a write-once key', [reading(0, {}), reading(1, { ok: 1 }, 'a')], [], true],
  ['a preloaded key is not read', [reading(0, { ok: 1 }, 'preload-1')], [], false],
])('final reads in which %s', (_, views, unreadable, isIncomplete) => {
  const history = new TestHistory({ channels: [] });
  for (const key of ['ok', 'fail', 'info'] as const)
    history.complete(2, history.invoke(1, 'n1', 'register', 'c', 'write', { key }), key);
  const reads = new FinalReads();
  const record = reads.tee(() => undefined);
  for (const line of [...history.lines, ...views]) record(line);
  expect([reads.unreadable, reads.isIncomplete]).toEqual([unreadable, isIncomplete]);
});

it.each([
  [{ writeOnce: 1, preload: 3 }, ['once0', 'preload0', 'preload1']],
  [{ writeOnce: 3, preload: 1 }, ['once0', 'once1', 'preload0']],
])('of two planned keys of each kind, a report of %j covers %j', (counts, names) => {
  const stored = new StoredKeys({ writeOnce: 2, preload: 2 });
  stored.add(viewOf(3, {}));
  expect(stored.names).toEqual([]);
  stored.add(viewOf(2, { stored: { ...counts, wrong: {}, unread: [] } }));
  expect(stored.names).toEqual(names);
});

it('final reads pass every line on, and expect only the keys of writes', () => {
  const history = new TestHistory({ channels: [] });
  for (const f of ['read', 'write']) history.complete(2, history.invoke(1, 'n1', 'register', 'c', f, { key: f }), 'ok');
  history.complete(2, history.invoke(1, 'n1', 'register', 'c', 'write', {}), 'ok').add(viewOf(0, { values: {} }));
  const reads = new FinalReads();
  const recorded: unknown[] = [];
  history.lines.forEach(reads.tee((line) => void recorded.push(line)));
  expect([recorded, reads.unreadable]).toEqual([history.lines, ['write']]);
});
