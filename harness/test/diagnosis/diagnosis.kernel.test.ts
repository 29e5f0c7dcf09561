/** What a failed run of a user's service leaves for debugging, on each backend. */
// @module-tag slow
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parseDiagnostics } from '../../../domain/model/recorded/diagnostics.ts';
import { until } from '../../clusters/common/context.testkit.ts';
import { type ControllerSpawnOptions, TestController } from '../../clusters/common/controller.testkit.ts';
import { AS_IF_REMOTE, leftoversOf, skipLoudly, startTestEngine } from '../../clusters/docker/engine.testkit.ts';
import { netnsSkipReason, TestMachine } from '../../clusters/netns/requirements.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { readTimedLogs } from '../../host/log-times.ts';
import { Account } from '../machines/account.testkit.ts';
import { ENGINES, type Engine } from '../machines/engines.testkit.ts';

const SYSTEM = ['--system', fileURLToPath(new URL('adapter.mjs', import.meta.url))];
const CANARY = 'zqxjkvbwpfgm';
const AS_NOBODY = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'];
const PYTHON = ['python3', '-c', 'import time\ndef python_waits(): time.sleep(600)\npython_waits()'];

async function start(flags: readonly string[], { prefix = [], environment }: ControllerSpawnOptions = {}) {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-diagnosis-'));
  chmodSync(root, 0o777);
  const machine = await TestMachine.create();
  onTestFinished(async () => {
    await machine.end();
    rmSync(root, { recursive: true, force: true });
  });
  const before = await machine.state();
  const controller = new TestController(join(root, 'run'), [...SYSTEM, ...flags], {
    prefix: [...(flags.includes('docker') ? [] : machine.prefix), ...prefix],
    environment: { ...machine.mark, TMPDIR: root, ...environment },
    survivors: () => machine.survivors(),
  });
  const end = async () => {
    const exit = await controller.end();
    expect(await machine.state()).toBe(before);
    return exit;
  };
  return { root, controller, end, read: (file: string) => readFileSync(join(root, 'run', file), 'utf8') };
}

function packetsIn(path: string): Buffer[] {
  const [file, packets] = [readFileSync(path), [] as Buffer[]];
  expect([file.readUInt32LE(0), file.readUInt32LE(20)]).toEqual([0xa1b2c3d4, 1]);
  for (let at = 24; at < file.length; at += 16 + (packets.at(-1)?.length ?? 0))
    packets.push(file.subarray(at + 16, at + 16 + file.readUInt32LE(at + 8)));
  return packets;
}

/** Returns the stacks that the children of the hanging member printed. */
async function expectDiagnosis(flags: readonly string[], options?: ControllerSpawnOptions) {
  const { root, controller, end, read } = await start(['--kill', 'n2', '--capture', ...flags], options);
  expect((await end()).code, controller.stderr).toBe(1);

  const sections = parseDiagnostics(read('diagnostics.txt'));
  const textOf = (member: string, title: string) =>
    sections.find((each) => each.member === member && each.title.startsWith(title))?.text;
  expect(sections[0]?.member).toBe('n2');
  expect(textOf('n2', 'JavaScript stack')).toMatch(/at awaitLockForever \(\S+service\.mjs:\d+\)/);
  expect(textOf('n2', 'Sockets')).toMatch(/^udp +UNCONN +[1-9]\d* +0 +0\.0\.0\.0:7000/m);
  expect(textOf('n2', "The adapter's diagnostics")).toMatch(/^They failed/);
  expect(textOf('n1', 'Status page')).toMatch(/^token \[masked/);

  const page = read('report.html');
  for (const text of ['awaitLockForever', 'WARN waiting for the lock', 'n2 is running, not responding'])
    expect(page.includes(text), text).toBe(true);
  const results = readdirSync(join(root, 'run'), { recursive: true, encoding: 'utf8' }).filter(
    (name) => name !== 'members',
  );
  expect(results.filter((name) => name.endsWith('.pcap') || read(name).includes(CANARY))).toEqual([]);
  // What taking the stacks prints is no part of the member's log.
  expect(read('members/n2.log')).toMatch(/WARN waiting for the lock of \S+.*\n$/);

  const { logs, startedAt = '' } = readTimedLogs(join(root, 'run'));
  const lines = logs[0]?.lines(0, Infinity).map(({ ms, text }) => [ms, ...text.split(' ')] as const) ?? [];
  expect(new Set(lines.map(([, source]) => source))).toEqual(new Set(['stdout', 'file']));
  // How late a time is depends on the host. It is never early, apart from the rounding of two clocks.
  expect(lines.filter(([ms, , wallMs]) => Date.parse(startedAt) + ms < Number(wallMs) - 5)).toEqual([]);
  expect(new Set(lines.map(([ms]) => ms)).size).toBeGreaterThan(10);

  const [directory = ''] = read('capture.txt').split('\n');
  for (const member of ['n1', 'n2', 'n3'])
    expect(packetsIn(join(directory, `${member}.pcap`)).some((packet) => packet.includes('heartbeat'))).toBe(true);
  return textOf('n2', 'Stacks');
}

/** Holds a cluster in a partition, and ends hearsay with the signal. */
async function expectHold(signal: NodeJS.Signals, flags: readonly string[], options?: ControllerSpawnOptions) {
  const { root, controller, end, read } = await start(
    ['--partition', 'n1', '--break-at', 'partition-1', ...flags],
    options,
  );
  await until(() => /Holding the cluster|error/.test(controller.stderr), 'the cluster is held', 200_000);
  const found = [...controller.stderr.matchAll(/^n\d {2}.+ at (\S+)\n.*\n {2}log +(\S+)\n {2}shell +(.+)$/gm)];
  expect(found, controller.stderr).toHaveLength(3);
  const [[, isolated] = [], [, , log = '', shell = ''] = [], [, peer] = []] = found;
  const reaches = async (address: string | undefined): Promise<boolean> => {
    const request = `fetch('http://${address}:8080', { signal: AbortSignal.timeout(5000) }).then(() => console.log('reached'))`;
    const node = flags.includes('docker') ? 'node' : process.execPath;
    const [program = '', ...args] = [...(options?.prefix ?? []), 'sh', '-c', shell.replace(' -it ', ' -i ')];
    const { stdout } = await execa(program, args, {
      input: `${node} -e "${request}"`,
      env: { SHELL: '/bin/sh' },
      reject: false,
    });
    return stdout.includes('reached');
  };
  expect(await Promise.all([reaches(peer), reaches(isolated)])).toEqual([true, false]);
  const { length } = readFileSync(log);
  await until(() => readFileSync(log).length > length, 'the member logs again');
  expect(JSON.parse(read('verdict.json'))).toMatchObject({ verdict: 'unknown', exitCode: 130 });

  await controller.signalGroup(signal);
  expect(await end()).toMatchObject(signal === 'SIGKILL' ? { signal } : { code: 130 });
  await until(() => !existsSync(log), "the members' directory is removed");
  expect(readdirSync(root)).toEqual(['run']);
}

function temporaryDirectory(): string {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-programs-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  chmodSync(dir, 0o755);
  return dir;
}

/** Returns the directory of `waits`, a stripped program that handles SIGQUIT. */
async function buildGoProgram(): Promise<string> {
  const dir = temporaryDirectory();
  const go =
    'package main\nimport ("os"; "os/signal"; "syscall")\nfunc goWaits() { c := make(chan os.Signal); signal.Notify(c, syscall.SIGQUIT); for range c {} }\nfunc main() { goWaits() }';
  writeFileSync(join(dir, 'waits.go'), go);
  await execa({ cwd: dir })`go build -ldflags=-s waits.go`;
  return dir;
}

describe.skipIf((await netnsSkipReason('root')) !== undefined)('on netns', () => {
  it('a hang leaves stacks, sockets, timed logs and packets', async () => {
    const environment = { HANGING_CHILDREN: JSON.stringify([PYTHON]) };
    expect(await expectDiagnosis([], { environment })).toContain('in python_waits');
  });

  it('a held cluster keeps its fault, and is gone after SIGKILL', () => expectHold('SIGKILL', []));
  it('a held cluster is gone after Ctrl-C, without root', () => expectHold('SIGINT', [], { prefix: AS_NOBODY }));

  it('the stacks of Go and the JVM are taken without root', async ({ skip }) => {
    skip(!['go', 'javac'].every((program) => hasProgram(process.env, program)), 'needs go and javac');
    const dir = await buildGoProgram();
    const java =
      'class Waits { static void javaWaits() throws Exception { Thread.sleep(600000); } public static void main(String[] a) throws Exception { javaWaits(); } }';
    writeFileSync(join(dir, 'Waits.java'), java);
    await execa({ cwd: dir })`javac Waits.java`;
    const children = [[join(dir, 'waits')], ['java', '-XX:-UsePerfData', '-cp', dir, 'Waits']];
    const stacks = await expectDiagnosis([], {
      prefix: AS_NOBODY,
      environment: { HANGING_CHILDREN: JSON.stringify(children) },
    });
    expect(stacks).toContain('main.goWaits');
    expect(stacks).toContain('Waits.javaWaits');
  });
});

describe.skipIf(skipLoudly('diagnostics in containers'))('on docker', () => {
  async function withEngine(
    test: (flags: readonly string[]) => Promise<unknown>,
    startEngine: () => Promise<Engine> = startTestEngine,
  ): Promise<void> {
    const engine = await startEngine();
    onTestFinished(() => engine.stop());
    await test(['--cluster', 'docker', '--docker-host', engine.host]);
    await expect.poll(() => leftoversOf(engine.host), { timeout: 60_000 }).toEqual([]);
  }

  it('a hang leaves the same', () => withEngine((flags) => expectDiagnosis(flags)));
  it('also on a remote engine', () => withEngine((flags) => expectDiagnosis(flags, { prefix: AS_IF_REMOTE })));
  it('the stack of Go is taken on a rootless engine', async ({ skip }) => {
    const programs = ['go', 'rootlesskit', 'slirp4netns', 'newuidmap'];
    skip(!programs.every((program) => hasProgram(process.env, program)), `needs ${programs.join(', ')}`);
    const environment = {
      HANGING_COPIES: JSON.stringify({ waits: join(await buildGoProgram(), 'waits') }),
      HANGING_CHILDREN: JSON.stringify([['./waits']]),
    };
    await withEngine(
      async (flags) => expect(await expectDiagnosis(flags, { environment })).toContain('main.goWaits'),
      () => ENGINES.rootless(new Account(temporaryDirectory(), {}, [])),
    );
  });
  for (const signal of ['SIGINT', 'SIGKILL'] as const)
    it(`a held cluster is gone after ${signal}`, () => withEngine((flags) => expectHold(signal, flags)));
});
