import { expect, it } from 'vitest';
import { Effects } from '../../model/effects.ts';
import { HostCounts } from './host-counts.ts';
import { SimDisk } from './sim-disk.ts';

it('returns few records and many as they were written, in order', () => {
  const disk = new SimDisk(new HostCounts([]), new Effects());
  const record = { number: 0, gone: undefined };
  for (; record.number < 300; record.number++) disk.persist('swim', record);
  expect(disk.read().get('swim')).toStrictEqual(Array.from({ length: 300 }, (_, number) => ({ number })));
});
