import { expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import { type DiskFile, type DiskHost, MemoryDisk } from './memory-disk.ts';
import { PageCache } from './page-cache.ts';

/** Returns a disk whose file /a has 1,000 synced bytes `a`. */
function syncedDisk(errorOf: DiskHost['errorOf'] = () => undefined) {
  const [disk, cache] = [new MemoryDisk(), new PageCache(() => 0)];
  const file = disk.makeFile('/a');
  disk.write(file, 0, Buffer.alloc(1000, 'a'));
  disk.host = { cache, wallNs: () => 0, errorOf };
  return { disk, cache, file };
}

/** Returns the contents that /a can have after a power loss, as runs of equal bytes. */
function outcomes(change: (disk: MemoryDisk, file: DiskFile) => void): Set<string> {
  const contents = Array.from({ length: 200 }, (_, seed) => {
    const { disk, cache, file } = syncedDisk();
    change(disk, file);
    cache.losePower(split(`${seed}`, 'power'));
    const bytes = Buffer.alloc(4000);
    const text = bytes.toString('latin1', 0, disk.read(disk.existing('/a') as DiskFile, 0, bytes));
    return text.replace(/(.)\1*/g, (run) => `${run.length}${run[0]}`);
  });
  return new Set(contents);
}

it('tears a write at a sector', () => {
  const found = outcomes((disk, file) => disk.write(file, 100, Buffer.alloc(1100, 'b')));
  expect(found).toEqual(new Set(['1000a', '100a412b488a', '100a924b', '100a1100b']));
});

it('may leave a file empty that was rewritten in place', () => {
  const found = outcomes((disk, file) => {
    disk.resize(file, 0);
    disk.write(file, 0, Buffer.from('b'));
  });
  expect(found).toEqual(new Set(['1000a', '', '1b']));
});

it('keeps the old or the new file if it was synced before the rename', () => {
  const found = outcomes((disk) => {
    const file = disk.makeFile('/b');
    disk.write(file, 0, Buffer.alloc(2000, 'b'));
    disk.sync(file);
    disk.rename('/b', '/a');
  });
  expect(found).toEqual(new Set(['1000a', '2000b']));
});

it('lets a file on a full disk fill its last block', () => {
  const { disk, file } = syncedDisk((_, needsSpace) => (needsSpace ? 'ENOSPC' : undefined));
  expect(disk.write(file, 1000, Buffer.alloc(5000))).toBe(3096);
  expect(disk.write(file, 0, Buffer.alloc(10))).toBe(10);
  expect(() => disk.write(file, 4096, Buffer.alloc(1))).toThrow('ENOSPC');
  expect(() => disk.open('/b', { creates: true })).toThrow('ENOSPC');
});
