/** Tests the image's contents and the tar archive that carries them. */

import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import manifest from '../../../../package.json' with { type: 'json' };
import { ROOT } from '../../common/context.testkit.ts';
import { NODE_PATH } from '../../common/image-layout.ts';
import { putFiles } from '../system-container.ts';
import { awaitProgress, ensureImported } from './image.ts';
import { collectImageFiles, librariesOf, packImage, withLoaderCache } from './image-files.ts';
import { type TarEntry, tarOf } from './tar.ts';

async function unpack(entries: readonly TarEntry[]): Promise<{ folder: string; names: string[] }> {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-tar-'));
  const archive = join(dir, 'archive.tar');
  writeFileSync(archive, await buffer(tarOf(entries)));
  const { stdout } = await execa('tar', ['--list', '--file', archive]);
  await execa('tar', ['--extract', '--same-permissions', '--no-same-owner', '--file', archive, '--directory', dir]);
  return { folder: dir, names: stdout.split('\n') };
}

describe('tar archives', () => {
  it('are readable by tar: contents, modes, links, long paths and sizes at block boundaries', async () => {
    const long = `${'d'.repeat(90)}/${'e'.repeat(160)}/file`;
    const { folder: dir, names } = await unpack([
      { type: 'directory', path: 'bin', mode: 0o1777 },
      { type: 'file', path: 'bin/a', mode: 0o755, bytes: Buffer.alloc(512, 'a') },
      { type: 'file', path: 'empty', mode: 0o644, bytes: Buffer.alloc(0) },
      { type: 'file', path: long, mode: 0o644, bytes: Buffer.alloc(513, 'b') },
      { type: 'link', path: 'bin/b', target: 'a' },
    ]);
    try {
      expect(names).toEqual(['bin', 'bin/a', 'empty', long, 'bin/b']);
      expect(readFileSync(join(dir, 'bin/b'), 'utf8')).toBe('a'.repeat(512));
      expect(readFileSync(join(dir, long), 'utf8')).toBe('b'.repeat(513));
      expect(statSync(join(dir, 'bin/a')).mode & 0o777).toBe(0o755);
      expect(statSync(join(dir, 'bin')).mode & 0o7777).toBe(0o1777);
      expect(statSync(join(dir, 'empty')).size).toBe(0);
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  });
});

it("putFiles creates the parent directories of a member's files, writable by any user", async () => {
  const sent: Readable[] = [];
  const container = { putArchive: async (archive: Readable) => void sent.push(archive) };
  const files = { 'data/id': '1', conf: '' };
  await putFiles(container as unknown as Parameters<typeof putFiles>[0], 2, { args: [], files });
  const { stdout } = await execa('tar', ['--list', '--verbose'], { input: Readable.from(sent[0] ?? []) });
  const listed = stdout.split('\n').map((line) => [line.split(' ')[0], line.split(' ').at(-1)]);
  const directories = ['2', '2/data'].map((name) => ['drwxrwxrwx', name]);
  expect(listed).toEqual([...directories, ...['2/data/id', '2/conf'].map((name) => ['-rw-rw-rw-', name])]);
});

describe.skipIf(process.platform !== 'linux')("the image's files", () => {
  it("include node, the loader, shared libraries, hearsay's programs and the passwd file", async () => {
    const { entries, hash } = await collectImageFiles();
    const paths = entries.map(({ path }) => `/${path}`);
    for (const path of [NODE_PATH, '/hearsay/member.js', '/etc/passwd', '/state']) expect(paths).toContain(path);
    expect(paths.some((path) => /\/ld-(linux|musl)/.test(path))).toBe(true);
    expect(paths.some((path) => path.includes('libc.'))).toBe(true);
    // A symlink, so that a program started under another name still finds files relative to its real path.
    const linked = packImage(
      new Map([['/opt/a/run', join(ROOT, 'package.json')]]),
      new Map([['/usr/bin/run', '/opt/a/run']]),
    );
    expect(linked.entries).toContainEqual({ type: 'link', path: 'usr/bin/run', target: '/opt/a/run' });
    expect(linked.entries).toContainEqual(expect.objectContaining({ type: 'directory', path: 'opt/a' }));
    // The hash is deterministic.
    expect((await collectImageFiles()).hash).toBe(hash);
    const state = entries.find(({ path }) => path === 'state');
    expect(state).toMatchObject({ mode: 0o700, owner: 10_001 });
  });
});

it.each(['member.js', 'driver.js', 'inspector.js', 'queue.js'])(
  '%s imports no other file, which an image may lack',
  (name) => {
    expect(readFileSync(join(ROOT, 'dist', name), 'utf8').match(/(import\(|from )"\.\/[^"]+"/g)).toBeNull();
  },
);

it('each image label gets its own instruction, because Podman parses two in one as a single label', async () => {
  let labels: readonly string[] = [];
  const image = { Config: { Labels: {} }, Size: 1 };
  const engine = {
    getImage: () => ({
      inspect: async () =>
        labels.length > 0 ? image : Promise.reject(Object.assign(new Error(), { statusCode: 404 })),
    }),
    importImage: async (_: Readable, { changes }: { readonly changes: readonly string[] }) => {
      labels = changes.filter((line) => line.startsWith('LABEL '));
      return Readable.from([]);
    },
  } as unknown as Parameters<typeof ensureImported>[0];
  await ensureImported(engine, { repository: 'ours', entries: [], hash: 'abc', entrypoint: ['node'] });
  expect(labels).toEqual([`LABEL hearsay.version=${manifest.version}`, 'LABEL hearsay.content=abc']);
});

describe('an engine that cannot store the image', () => {
  it.each([
    ['before API 1.48', { error: 'no space left', errorDetail: { message: 'no space left' } }],
    ['later', { errorDetail: { message: 'no space left' } }],
    ['with the short form alone', { error: 'no space left' }],
  ])('has its error reported, %s', async (_, problem) => {
    const progress = [{ status: 'Importing' }, problem].map((line) => `${JSON.stringify(line)}\r\n`);
    await expect(awaitProgress(Readable.from(progress))).rejects.toThrow('no space left');
  });
});

describe('docker/', () => {
  it('has a Dockerfile for this version whose image does not run as root', () => {
    const dockerfile = readFileSync(join(ROOT, 'docker', 'Dockerfile'), 'utf8');
    expect(dockerfile).toContain(`ARG HEARSAY_VERSION=${manifest.version}`);
    expect(
      dockerfile
        .trimEnd()
        .split('\n')
        .filter((line) => line.startsWith('USER '))
        .at(-1),
    ).toBe('USER 10001:10001');
  });
});

it.runIf(process.platform === 'linux')('a program that is not dynamically linked needs no libraries', async () => {
  // ldd treats a script like a static Go binary such as Consul.
  expect(await librariesOf([join(ROOT, '.ci/run')])).toEqual([]);
  await expect(librariesOf([join(ROOT, 'no-such-program')])).rejects.toMatchObject({ exitCode: 69 });
});

it('lists each path once if a program is below /tmp, /run or /state', () => {
  const files = ['/tmp/bin/consul', '/run/serf', '/state/redis'].map((path) => [path, join(ROOT, 'LICENSE')] as const);
  const { entries } = packImage(new Map(files));
  expect(new Set(entries.map(({ path }) => path)).size).toBe(entries.length);
  expect(entries.find(({ path }) => path === 'tmp')).toMatchObject({ mode: 0o1777 });
});

it.runIf(process.platform === 'linux')("an image has the loader's cache only if a library may need it", () => {
  const system = ['/lib64/ld-linux-x86-64.so.2', '/usr/lib/libm.so.6'];
  expect(withLoaderCache(system)).toEqual(system);
  expect(withLoaderCache([...system, '/usr/local/lib/libzmq.so.5'])).toContain('/etc/ld.so.cache');
});
