import { appendFileSync, copyFileSync, readFileSync } from 'node:fs';
import { execa } from 'execa';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { isSameBuild } from '../../../domain/model/recorded/build.ts';
import { loadProtocols } from '../load-custom-protocols.ts';
import { planRuns } from '../options/plan-from-options.ts';
import { type ParsedOptions, toRunRequest } from '../options/run-request.ts';
import { identifyBuild } from './build-identity.ts';
import { serf } from './builtin-systems.testkit.ts';
import { chooseSubject } from './choose-subject.ts';
import { sha256 } from './identity/digest.ts';
import { adapterOf, commit, enterProject, protocolWithFanout, writeFiles } from './project.testkit.ts';

async function buildOf(options: ParsedOptions) {
  const { protocols, names } = await loadProtocols(options.protocol ?? [], {});
  const request = toRunRequest({ ...options, protocol: options.protocol && names, time: 2000 });
  const subject = await chooseSubject({ ...request.subject, inProcessAdapter: options.inProcessAdapter }, protocols);
  return identifyBuild(subject, (await planRuns(subject, request.planning)).first);
}

const FILES = {
  wrapper: '#!/bin/sh\nexec "$(dirname "$0")/server"\n',
  server: '#!/bin/sh\n',
  'protocol.mjs': `import './helper.mjs';\n${protocolWithFanout(5)}`,
  'helper.mjs': "export const table = './table.json';",
  'table.json': '{}',
  'adapter.mjs': `import './helper.mjs';\n${adapterOf('sh', 'app.jar')}`,
  'app.jar': 'PK\0',
  'node.py': '#!/usr/bin/env python3\nfrom lib.gossip import run\n',
  'lib/gossip.py': '',
  'node.wasm': '\0asm',
  'go.mod': 'module example.com/app\ngo 1.21\n',
  'cmd/main.go': 'package main\nimport _ "example.com/app/peer"\nfunc main() {}\n',
  'peer/peer.go': 'package peer\n',
  'crate/Cargo.toml': '[dependencies]\npeer = { path = "../other" }\n',
  'other/Cargo.toml': '',
  'other/src/lib.rs': '',
};

test.each<[string, ParsedOptions]>([
  ['wrapper', { system: 'serf', binary: './wrapper' }],
  ['server', { system: 'serf', binary: './wrapper' }],
  ['helper.mjs', { protocol: ['./protocol.mjs'] }],
  ['table.json', { protocol: ['./protocol.mjs'] }],
  ['helper.mjs', { system: './adapter.mjs' }],
  ['app.jar', { system: './adapter.mjs' }],
  ['lib/gossip.py', { program: './node.py --quiet' }],
  ['node.wasm', { program: './node.wasm' }],
  ['peer/peer.go', { program: './cmd' }],
  ['other/src/lib.rs', { program: './crate' }],
])('a change to %s changes the build of %j, and its path does not', async (file, options) => {
  enterProject(FILES);
  const first = await buildOf(options);
  enterProject(FILES);
  expect(await buildOf(options)).toEqual(first);
  appendFileSync(file, '\n');
  const changed = await buildOf(options);
  expect(changed.digest).not.toBe(first.digest);
  expect(isSameBuild(first, changed)).toBe(false);
});

test('settings, the configuration file and --strict belong to the build, and the name of the file does not', async () => {
  enterProject({ ...FILES, 'a.conf': 'hz 20', 'b.conf': 'hz 30', 'copy.conf': 'hz 20' });
  const digestOf = async (options: ParsedOptions) =>
    (await buildOf({ system: 'redis', binary: './server', ...options })).digest;
  const set = [{ protocol: 'redis', key: 'nodeTimeoutMs', text: '1234' }];
  const variants: ParsedOptions[] = [{}, { set }, { config: 'a.conf' }, { config: 'b.conf' }, { strict: true }];
  const digests = await Promise.all(variants.map(digestOf));
  expect(new Set(digests).size).toBe(variants.length);
  expect(await digestOf({ config: 'copy.conf' })).toBe(digests[2]);
});

test('the target of an upgrade is a part', async () => {
  enterProject(FILES);
  const flags = { system: 'serf', binary: './wrapper' };
  const { first } = await planRuns(await chooseSubject(flags), {});
  const { parts } = await identifyBuild(await chooseSubject({ ...flags, upgradeTo: ['./server'] }), first);
  expect(parts).toContainEqual({ kind: 'binary', name: 'server', digest: sha256(FILES.server) });
});

test("a built-in protocol is identified by hearsay's own code", async () => {
  const [a, b] = [await buildOf({ protocol: ['swim'] }), await buildOf({ protocol: ['swim'] })];
  expect(a.parts).toMatchObject([{ kind: 'hearsay' }]);
  expect(a.digest).toBe(b.digest);
});

test.each<[string, ParsedOptions]>([
  ['an adapter object', { system: 'serf', inProcessAdapter: serf }],
  ['a tag in Kubernetes', { system: 'redis', image: 'redis:8', cluster: 'kubernetes' }],
  ['a command that names no file', { program: 'python3 -m broadcast' }],
])('%s never matches', async (_, options) => {
  const [a, b] = [await buildOf(options), await buildOf(options)];
  expect(a.digest).not.toBe(b.digest);
  expect(isSameBuild(a, b)).toBe(false);
});

describe('in a git repository', () => {
  test('the revision and uncommitted changes count, but untracked files do not', async () => {
    const root = enterProject(FILES);
    const [head, options] = [commit(root), { program: './node.py' }];
    const clean = await buildOf(options);
    expect(clean.revision).toEqual({ commit: head });
    writeFiles(root, { ...FILES, 'runs/summary.json': '{}' });
    expect(await buildOf(options)).toEqual(clean);
    appendFileSync('table.json', '\n');
    const dirty = await buildOf(options);
    commit(root);
    const next = await buildOf(options);
    expect(new Set([clean.digest, dirty.digest, next.digest]).size).toBe(3);
    expect(isSameBuild(clean, next)).toBe(true);
  });

  test("a project without a commit does not get the revision of its interpreter's version manager", async () => {
    const root = enterProject({});
    commit(`${root}/manager`, { 'shims/interpreter': '#!/bin/sh\n' });
    writeFiles(`${root}/app`, { 'adapter.mjs': adapterOf('interpreter', 'node.py'), 'node.py': '' });
    vi.stubEnv('PATH', `${root}/manager/shims:${process.env.PATH}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    process.chdir('app');
    const { parts, revision } = await buildOf({ system: './adapter.mjs' });
    expect(parts.map(({ name }) => name)).toContain('interpreter');
    expect(revision).toBeUndefined();
  });

  test('a change to one binary leaves the digest of another', async () => {
    const root = enterProject({});
    for (const name of ['old', 'new']) copyFileSync('/usr/bin/true', name);
    commit(root);
    const both = () => Promise.all(['./old', './new'].map((binary) => buildOf({ system: 'serf', binary })));
    const before = await both();
    expect(before[0]?.parts).toEqual([{ kind: 'binary', name: 'old', digest: sha256(readFileSync('old')) }]);
    appendFileSync('new', '\0');
    expect((await both()).map(({ digest }, side) => digest === before[side]?.digest)).toEqual([true, false]);
  });
});

// The size of its folios there decides how much of an executable is resident.
test('a new executable leaves the page cache before its runs', { tags: ['host'] }, async (context) => {
  enterProject({});
  const { stdout: fileSystem } = await execa('stat', ['--file-system', '--format=%T', '.']);
  context.skip(fileSystem === 'tmpfs', 'the files of tmpfs exist only in the page cache');
  copyFileSync('/usr/bin/perl', 'server');
  const cachedBytes = async () => Number((await execa('fincore', ['--bytes', '-n', '-o', 'RES', 'server'])).stdout);
  readFileSync('server');
  expect(await cachedBytes()).toBeGreaterThan(0);
  await buildOf({ system: 'serf', binary: './server' });
  expect(await cachedBytes()).toBe(0);
});
