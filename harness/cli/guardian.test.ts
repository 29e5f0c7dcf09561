import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { signalGroup } from '../../util/signal-group.ts';
import { bundleProgram } from '../clusters/common/context.testkit.ts';
import { startFakeEngine } from '../clusters/docker/fake-engine.testkit.ts';
import { GuardianClient } from '../host/guardian-client.ts';
import { parseGuardianMessage } from '../host/guardian-messages.ts';
import { isRunning } from '../host/process-stat.ts';
import { programPath } from '../host/program-path.ts';
import { Scratch, UNDO_FILE } from '../host/scratch.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-guardian-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

function directory(name: string): string {
  const path = join(root, name);
  mkdirSync(path, { recursive: true });
  return path;
}

test('removes a cgroup whose path contains a newline, but not the paths before and after the newline', async () => {
  const [first, second] = [directory('first'), directory('second')];
  const owned = directory(`first\n${second}`);
  const guard = new GuardianClient();
  guard.removeCgroupOnExit(owned);
  await guard.end();
  expect([owned, first, second].map((path) => existsSync(path))).toEqual([false, true, true]);
});

test('ignores invalid lines and still handles later messages', async () => {
  const [bare, truncated, owned] = [directory('bare'), directory('truncated'), directory('owned')];
  const message = (path: string): string => JSON.stringify({ type: 'cgroup', path });
  const input = [bare, message('bare'), message(owned), message(truncated).slice(0, -1)].join('\n');
  await execa(process.execPath, [programPath('guardian.js')], { input, cwd: root });
  expect([bare, truncated, owned].map((path) => existsSync(path))).toEqual([true, true, false]);
});

test('leaves a directory that is no scratch directory', async () => {
  const theirs = directory('hearsay-results');
  const guard = new GuardianClient();
  guard.removeScratchOnExit(theirs);
  await guard.end();
  expect(existsSync(theirs)).toBe(true);
});

test.each([
  ['an image tag', (host: string) => ({ host, kept: 'hearsay-baseline:1' }), ['/images/hearsay-baseline:1']],
  ['containers', (host: string) => ({ id: 'a', engines: [{ host, anonymousVolumes: [] }] }), ['/containers/built']],
])('removes %s that a scratch directory records, and then the directory', async (_, recordOf, expected) => {
  const engine = await startFakeEngine(
    { ApiVersion: '1.41' },
    {
      'GET /containers/json': { body: [{ Id: 'built' }] },
      'GET /networks': { body: [] },
      'GET /images/hearsay-baseline:1/json': { body: { Config: {} } },
    },
  );
  onTestFinished(() => engine.stop());
  const scratch = new Scratch(root);
  onTestFinished(() => scratch.remove());
  writeFileSync(join(scratch.path, UNDO_FILE), JSON.stringify(recordOf(engine.host)));
  const guard = new GuardianClient();
  guard.removeScratchOnExit(scratch.path);
  await guard.end();
  const removed = engine.requests.flatMap((request) => /^DELETE \/v[\d.]+([^?]*)/.exec(request)?.[1] ?? []);
  expect([removed, existsSync(scratch.path)]).toEqual([expected, false]);
});

/** Each group's leader has exited. The owner dies without ever returning to its event loop. */
const OWNER = `
import { spawnSync } from 'node:child_process';
import { writeSync } from 'node:fs';
import { Scratch } from '../../host/scratch.ts';
const scratch = new Scratch(process.argv[2]);
const start = (marker) => {
  const options = { detached: true, env: { PATH: process.env.PATH, ...marker }, encoding: 'utf8' };
  const { pid, stdout } = spawnSync('sh', ['-c', 'sleep 600 >/dev/null 2>&1 & echo $!'], options);
  return { group: pid, pid: Number(stdout) };
};
const [watched, released, marked] = [start(), start(), start(scratch.marker)];
scratch.watchGroup(watched.group);
scratch.watchGroup(released.group);
scratch.releaseGroup(released.group);
writeSync(1, JSON.stringify({ path: scratch.path, watched, released, marked }));
process.kill(process.pid, 'SIGKILL');`;

test.runIf(process.platform === 'linux')(
  'after SIGKILL, removes a scratch directory with its processes, but not a released group or its neighbour',
  async () => {
    const parent = directory('a \\n %s $HOME\nparent');
    const neighbour = directory(join(basename(parent), 'theirs'));
    const program = await bundleProgram('scratch-owner.mjs', OWNER);
    onTestFinished(() => rmSync(program));
    const { stdout, signal } = await execa(process.execPath, [program, parent], { reject: false });
    const { path, watched, released, marked } = JSON.parse(stdout);
    onTestFinished(() => {
      for (const { group, pid } of [watched, released, marked]) if (isRunning(pid)) signalGroup(group, 'SIGKILL');
    });
    expect([signal, dirname(path)]).toEqual(['SIGKILL', realpathSync(parent)]);
    await vi.waitUntil(() => !existsSync(path) && !isRunning(watched.pid) && !isRunning(marked.pid), 60_000);
    expect([isRunning(released.pid), existsSync(neighbour)]).toEqual([true, true]);
  },
);

test.each([
  'null',
  '7',
  '{"type":"remove","path":"/tmp/a"}',
  '{"type":"cgroup","path":"/"}',
  '{"type":"cgroup"}',
  '{"type":"scratch","path":"relative"}',
  '{"type":"group","pid":1}',
  '{"type":"watch","pid":1}',
  '{"type":"watch","pid":"12"}',
  '{"type":"command","args":"clean"}',
])('rejects %s as a message', (line) => {
  expect(parseGuardianMessage(line)).toBeUndefined();
});
