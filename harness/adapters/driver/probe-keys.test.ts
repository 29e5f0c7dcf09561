import { expect, it } from 'vitest';
import type { MemberClient } from '../../../domain/model/system.ts';
import type { Data, Outcome } from '../../../impl/protocol.ts';
import { ProbeKeys } from './probe-keys.ts';

/** Three members. `source` says whose table a member's reads and writes use, or that it refuses them. */
function clientsOf(source: (member: number) => number | undefined, fields: Partial<MemberClient> = {}): MemberClient[] {
  const tables = [0, 1, 2].map(() => new Map<string, Data>());
  return tables.map((_, member) => ({
    view: async () => ({}),
    close: () => undefined,
    async operate(f: string, argument: Data): Promise<Outcome> {
      const { key, value } = argument as { key: string; value: string };
      const table = tables[source(member) ?? -1];
      if (table === undefined) return { type: 'fail', error: 'not my key' };
      if (f === 'write') table.set(key, value);
      return { type: 'ok', value: { value: table.get(key) ?? null } };
    },
    ...fields,
  }));
}

it.each([
  ['gossips its writes later', clientsOf((member) => member), 'probe0'],
  ['says that it holds all data', clientsOf(() => 1, { holdsAllData: true }), 'probe0'],
  ['forwards to an owner', clientsOf(() => 1), 'probe5'],
  ['refuses foreign keys', clientsOf((member) => (member === 0 ? 0 : undefined)), 'probe5'],
  [
    'is broken and returns nothing',
    clientsOf(() => 0, { operate: async () => ({ type: 'ok', value: { value: null } }) }),
    'probe5',
  ],
])('a store that %s', async (_, clients, key) => {
  const keys = new ProbeKeys('');
  await keys.detectReplication(clients);
  expect(keys.nameOf(5, 'n1', clients[0] as MemberClient, undefined)).toBe(key);
});
