import { once } from 'node:events';
import {
  chownSync,
  linkSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Scratch } from '../../host/scratch.ts';
import { directoryMethods } from './directory-copy.ts';

const { measureDirectory, compareDirectories, copyDirectory } = directoryMethods;

it.runIf(process.platform === 'linux')('copies holes, links, owners and modes, but no socket', async () => {
  const scratch = new Scratch();
  onTestFinished(() => scratch.remove());
  const [from, to] = [join(scratch.path, 'from'), join(scratch.path, 'to')];
  for (const path of [from, to, join(to, 'old')]) mkdirSync(path);
  const file = join(from, '.sparse');
  writeFileSync(file, 'x', { mode: 0o600 });
  truncateSync(file, 2 ** 32);
  if (process.getuid?.() === 0) chownSync(file, 1234, 1234);
  linkSync(file, join(from, 'hard'));
  symlinkSync(from, join(from, 'loop'));
  const server = createServer().listen(join(from, 'socket'));
  onTestFinished(() => void server.close());
  await once(server, 'listening');

  await copyDirectory({ from, to });
  expect(readdirSync(to).sort()).toEqual(['.sparse', 'hard', 'loop']);
  const { size, mode, uid } = statSync(file);
  expect(statSync(join(to, 'hard'))).toMatchObject({ size, mode, uid, nlink: 2 });
  expect(readlinkSync(join(to, 'loop'))).toBe(from);
  expect((await measureDirectory(to)).bytes).toBeLessThan(2 ** 22);
  expect(await compareDirectories({ from, to })).toEqual([3, 0]);
  writeFileSync(join(from, 'new'), '');
  expect(await compareDirectories({ from, to })).toEqual([4, 1]);
});
