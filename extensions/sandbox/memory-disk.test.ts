import { expect, it } from 'vitest';
import { type DiskFile, MemoryDisk } from './memory-disk.ts';

const open = (disk: MemoryDisk, path: string): DiskFile => disk.open(path, { creates: true }) as DiskFile;

function textOf(file: DiskFile, at = 0): string {
  const buffer = Buffer.alloc(10, '?');
  return buffer.toString('utf8', 0, new MemoryDisk().read(file, at, buffer));
}

it('zero-fills when writing past the end, and when growing after a truncation', () => {
  const disk = new MemoryDisk();
  const file = open(disk, '/tmp/../a');
  disk.write(file, 2, Buffer.from('hello'));
  expect(textOf(file)).toBe('\0\0hello');
  disk.resize(file, 3);
  disk.resize(file, 5);
  expect(textOf(disk.find('/a') as DiskFile)).toBe('\0\0h\0\0');
});

it('fails with the same error codes as a real file system', () => {
  const disk = new MemoryDisk();
  open(disk, '/tmp/a');
  for (const [code, action] of Object.entries({
    ENOENT: () => disk.open('/none', {}),
    EEXIST: () => disk.open('/tmp/a', { creates: true, isExclusive: true }),
    ENOTDIR: () => disk.makeDirectory('/tmp/a/b'),
    EISDIR: () => disk.removeFile('/tmp'),
    ENOTEMPTY: () => disk.removeDirectory('/tmp'),
    EINVAL: () => disk.rename('/tmp', '/tmp/b'),
  }))
    expect(action, code).toThrow(code);
});

it('creates the parent directories of a new file', () => {
  const disk = new MemoryDisk();
  open(disk, '/home/logs/a');
  expect(() => disk.removeDirectory('/home/logs')).toThrow('ENOTEMPTY');
});

it('rename replaces an existing file', () => {
  const disk = new MemoryDisk();
  disk.write(open(disk, '/a'), 0, Buffer.from('new'));
  disk.write(open(disk, '/b'), 0, Buffer.from('older'));
  disk.rename('/a', '/b');
  expect(textOf(disk.find('/b') as DiskFile)).toBe('new');
  expect(disk.find('/a')).toBeUndefined();
});

it('limits the total size to 64 MiB', () => {
  const disk = new MemoryDisk();
  const file = open(disk, '/a');
  expect(() => disk.write(file, 64 * 1024 * 1024, Buffer.from('a'))).toThrow('64 MiB');
});

it('does not count space that a file only reserves', () => {
  const disk = new MemoryDisk();
  const file = open(disk, '/wal');
  disk.resize(file, 2 ** 30);
  disk.write(file, 0, Buffer.from('record'));
  expect(file.length).toBe(2 ** 30);
  expect(textOf(file)).toBe('record\0\0\0\0');
  expect(textOf(file, 2 ** 30 - 2)).toBe('\0\0');
  expect(textOf(file, 2 ** 30 + 1)).toBe('');
});
