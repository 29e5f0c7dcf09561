import { expect, it } from 'vitest';
import { Effects } from '../../../nemesis/contract/effects.ts';
import { HostCounts } from './host-counts.ts';
import { MessageKinds } from './message-kinds.ts';
import { SimDisk } from './sim-disk.ts';

it.each([7, 1000])('returns records as written, in order, in a cluster of %i members', (members) => {
  const disk = new SimDisk(new HostCounts(new MessageKinds([])), new Effects(), members);
  const record = { number: 0, gone: undefined };
  for (; record.number < 3; record.number++) disk.persist('swim', record);
  expect(disk.read().get('swim')).toStrictEqual(Array.from({ length: 3 }, (_, number) => ({ number })));
});
