import { expect, it } from 'vitest';
import { PendingBroadcasts } from './pending-broadcasts.ts';

const among = (members: readonly string[]) => [{ channel: 'c', required: new Set(members) }];

it.each<[origin: string, deliveredAt: string[], laterRequired: string[] | undefined, count: number]>([
  ['n1', [], undefined, 1],
  ['n1', ['n1', 'n2', 'n2', 'other'], undefined, 1],
  ['n1', ['n1', 'n2', 'n3'], undefined, 0],
  ['n1', ['n1', 'n2', 'n3', 'n1'], undefined, 0],
  ['other', ['other'], undefined, 0],
  ['other', ['n2'], undefined, 1],
  ['n1', ['n1', 'n2'], ['n1', 'n2'], 0],
  ['n1', ['n1'], ['n2', 'n3'], 0],
  ['n1', ['n1', 'n2'], ['n2', 'n3'], 1],
  ['n1', [], ['n1', 'n2'], 1],
])('a broadcast of %s, delivered at %j, later required at %j: %i pending', (origin, deliveredAt, later, count) => {
  const pending = new PendingBroadcasts(among(['n1', 'n2', 'n3']));
  pending.observe(origin, 2, 'c', { kind: 'broadcast', operation: 0, sequence: 7 });
  pending.observe(origin, 2, 'unwatched', { kind: 'broadcast', operation: 1, sequence: 8 });
  for (const member of deliveredAt)
    pending.observe(member, 1, 'c', { kind: 'deliver', origin, originLife: 2, sequence: 7, value: 0 });
  if (later !== undefined) pending.setRequired(among(later));
  expect(pending.count).toBe(count);
});
