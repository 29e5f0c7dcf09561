import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { linkSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { diskReader, writableDirectories } from './disk-space.ts';

it.for([false, true])(
  'counts blocks as du does: hard links once, symbolic links not followed (%s)',
  async (mayHang) => {
    const dir = mkdtempSync(join(tmpdir(), 'hearsay-disk-'));
    onTestFinished(() => rmSync(dir, { recursive: true }));
    const state = join(dir, 'state');
    mkdirSync(join(state, 'wal'), { recursive: true });
    for (const file of ['state/wal/1', 'state/sparse', 'outside']) writeFileSync(join(dir, file), randomBytes(100_000));
    truncateSync(join(state, 'sparse'), 1e8);
    linkSync(join(state, 'wal/1'), join(state, 'snapshot'));
    symlinkSync(dir, join(state, 'link'));
    const kibibytes = Number.parseInt(execFileSync('du', ['-sk', state], { encoding: 'utf8' }), 10);
    const read = diskReader([state, join(state, 'wal'), join(dir, 'missing'), join(dir, 'outside')], mayHang);
    await expect.poll(async () => Math.ceil(((await read()) ?? 0) / 1024), { timeout: 30_000 }).toBe(kibibytes);
  },
);

it('reports nothing, and not zero, without a directory', async () => {
  expect(await diskReader([])()).toBeUndefined();
  expect(await diskReader([join(tmpdir(), 'hearsay-no-such-directory')])()).toBeUndefined();
});

it("finds a container's writable layer and volumes, except the one with the directories of all its lives", () => {
  const mountinfo = (rootMode: string) => `
1 0 0:50 / / ${rootMode},relatime - overlay overlay rw,lowerdir=/l,upperdir=/docker/1/diff,workdir=/docker/1/work
2 1 0:51 / /proc rw,nosuid - proc proc rw
3 1 0:52 / /dev/shm rw,nosuid - tmpfs shm rw
4 1 8:1 /volumes/a /hearsay-state rw,relatime master:1 - ext4 /dev/sda1 rw
5 1 8:1 /volumes/b /system\\040data rw,relatime - ext4 /dev/sda1 rw
6 1 8:1 /volumes/c /config ro,relatime - ext4 /dev/sda1 rw
`;
  expect(writableDirectories(mountinfo('rw'), '/r', '/h', '/hearsay-state/2')).toEqual([
    '/h/docker/1/diff',
    '/r/system data',
  ]);
  expect(writableDirectories(mountinfo('ro'), '/r', '/h')).toEqual(['/r/hearsay-state', '/r/system data']);
});
