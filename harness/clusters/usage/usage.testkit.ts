/** Test support: restarts members with known leaks, and compares their usage with independent readings. */
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { UsageLine } from '../../../domain/model/history.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';

import { ROOT } from '../common/context.testkit.ts';
import { type ControllerSpawnOptions, TestController } from '../common/controller.testkit.ts';

const MEMBERS = ['n1', 'n2', 'n3'];
const STORED_BYTES = 200_000;
/** A process that has just started grows too fast for readings at slightly different times to agree. */
const STARTUP_MS = 1500;
/** /proc rounds the user and the system time down to 10 ms, at both ends of an interval. */
const ROUNDING_MS = 40;

type Resource = 'cpuMs' | 'memoryBytes' | 'openFiles';
/** `atMs` is on the wall clock. */
type Reading = { readonly atMs: number } & Partial<Record<Resource, number>>;
/** By member, and then by process or container in the order of their start. */
export type Readings = Map<string, Map<string, Reading[]>>;

export function addReading(readings: Readings, member: string, id: string, reading: Reading): void {
  readings
    .getOrInsertComputed(member, () => new Map())
    .getOrInsertComputed(id, (): Reading[] => [])
    .push(reading);
}

/** Readings are interpolated, which is accurate only if the bursts are much shorter than ROUNDING_MS. */
const STEADY_CPU = 'setInterval(() => { for (const end = performance.now() + 3; performance.now() < end; ); }, 20);';

/** The relay, with one flaw in each member. It brings its program and some data, so any image with Node can run it. */
const RELAY = `import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import relay from ${JSON.stringify(join(ROOT, 'harness/test/load/adapter.mjs'))};
export default {
  ...relay,
  command(member) {
    const flaw = { n1: 'memory', n2: 'descriptors', n3: member.settings.flaw }[member.name];
    const { args, environment } = relay.command({ ...member, settings: { ...member.settings, flaw } });
    const program = readFileSync(args[0], 'utf8') + (member.name === 'n3' ? '${STEADY_CPU}' : '');
    return {
      args: ['relay.mjs'],
      files: { 'relay.mjs': program, data: randomBytes(${STORED_BYTES / 2}).toString('hex') },
      environment: { ...environment, LOG: process.env.RUN + '/members/' + member.name + '.log' },
    };
  },
  // Every fifth request fails with the wall-clock time, which relates that clock to the history's.
  connect(member) {
    const client = relay.connect(member);
    let requests = 0;
    const operate = async (...args) => (++requests % 5 ? client.operate(...args) : { type: 'fail', error: 'at ' + Date.now() });
    return { ...client, operate };
  },
};`;

/** A protocol whose members have all of the relay's flaws. */
const PROTOCOL = `import { openSync } from 'node:fs';
export { default } from ${JSON.stringify(join(ROOT, 'examples/my-protocol.mjs'))};
const leaked = [];
if (process.argv[1].endsWith('member.js'))
  setInterval(() => {
    for (let i = 0; i < 4; i++) openSync('/dev/null');
    leaked.push(Buffer.alloc(400_000, 1));
    for (const end = performance.now() + 10; performance.now() < end; );
  }, 200).unref();`;

interface UsageTestOptions extends Pick<ControllerSpawnOptions, 'prefix' | 'environment'> {
  /** Replaces the resident memory in the readings from /proc. */
  memoryOf?(pid: string): number;
  /** An engine's readings of CPU time and memory, which are added during the run. */
  readonly stats?: Readings;
}

/** The members must be processes that this one can see. */
export async function expectUsage(subject: 'system' | 'protocol', flags: string[], options: UsageTestOptions = {}) {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'hearsay-usage-')));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const [run, file] = [join(dir, 'run'), join(dir, 'leaky.mjs')];
  writeFileSync(file, subject === 'system' ? RELAY : PROTOCOL);
  const plan = ['--members', '3', '--time', '20s', '--kill', 'all', '--fault-for', '1s'];
  const environment = { ...options.environment, RUN: run };
  const controller = new TestController(run, [`--${subject}`, file, ...plan, ...flags], { ...options, environment });
  const proc: Readings = new Map();
  const timer = setInterval(readProc, 200, proc, run, options.memoryOf);
  const { code } = await controller.end().finally(() => clearInterval(timer));
  expect([0, 1, 2], controller.stderr).toContain(code);

  const lines = readHistoryLines(run);
  const zerosMs = lines.flatMap((line) =>
    line.type === 'fail' && line.error?.startsWith('at ') ? Number(line.error.slice(3)) - line.time / 1e6 : [],
  );
  for (const member of MEMBERS) {
    const timesMs = (event: string) =>
      lines.flatMap((line) =>
        line.type === 'member' && line.member === member && line.event === event ? line.time / 1e6 : [],
      );
    const [[crashMs = 0], [endMs = 0]] = [timesMs('crash'), timesMs('stop')];
    const all = lines.filter((line): line is UsageLine => line.type === 'usage' && line.member === member);
    expect(all[0]?.time).toBeLessThan(1e9);
    expect(all.at(-1)?.time).toBeGreaterThan((endMs - 3000) * 1e6);
    const boots = [...(proc.get(member)?.values() ?? [])];
    expect(boots).toHaveLength(2);
    // The kill of a local process is on both clocks too, but a busy engine reports it late.
    const zeroMs = subject === 'system' ? Math.max(...zerosMs) : (boots[0]?.at(-1)?.atMs ?? 0) + 100 - crashMs;
    for (const [index, fromProc] of boots.entries()) {
      const what = `${member}, boot ${index + 1}`;
      const ofBoot = all.filter(({ boot }) => boot === index + 1);
      expect(
        ofBoot.map(({ time }) => time / 1e6 > crashMs),
        what,
      ).not.toContain(index === 0);
      const cpuMs = ofBoot.map((line) => line.cpuMs ?? Number.NaN);
      expect(cpuMs, what).toEqual(cpuMs.toSorted((a, b) => a - b));
      const samples = ofBoot
        .map((line) => ({ ...line, atMs: zeroMs + line.time / 1e6 }))
        .filter(({ atMs }) => atMs > (fromProc[0]?.atMs ?? 0) + STARTUP_MS);
      const fromStats =
        options.stats === undefined ? fromProc : [...(options.stats.get(member)?.values() ?? [])][index];
      expectAgreement(samples, fromProc, 'cpuMs', what);
      expectAgreement(samples, fromStats ?? [], 'memoryBytes', what);
      if (options.stats !== undefined) expectAgreement(samples, fromStats ?? [], 'cpuMs', `${what}, by the engine`);
      // The first boot is too short for a rate, and for a count that multiplies within seconds.
      if (index === 0) continue;
      expectAgreement(samples, fromProc, 'openFiles', what);
      expectFlaws(subject, member, samples);
    }
  }
}

/** Compares the mean of a level, and the increase of the CPU time, over the time that both have readings for. */
function expectAgreement(samples: readonly TimedLine[], readings: readonly Reading[], key: Resource, what: string) {
  const pairs = samples.flatMap((sample) => {
    const next = readings.findIndex(({ atMs }) => atMs > sample.atMs);
    const [from, to] = [readings[next - 1], readings[next]];
    if (from === undefined || to === undefined) return [];
    const fraction = (sample.atMs - from.atMs) / (to.atMs - from.atMs);
    return [[Number(sample[key]), (1 - fraction) * Number(from[key]) + fraction * Number(to[key])]];
  });
  expect(pairs.length, `${what}: ${key}`).toBeGreaterThan(1);
  const [measured = 0, expected = 0] = [0, 1].map((side) => {
    const values = pairs.map((pair) => Number(pair[side]));
    return key === 'cpuMs' ? Number(values.at(-1)) - Number(values[0]) : values.reduce((a, b) => a + b) / values.length;
  });
  const message = `${what}: ${key} is ${measured}, and not ${expected}`;
  expect(Math.abs(measured - expected), message).toBeLessThanOrEqual(
    Math.max(0.1 * expected, key === 'cpuMs' ? ROUNDING_MS : 0),
  );
}

type TimedLine = UsageLine & { readonly atMs: number };

function expectFlaws(subject: 'system' | 'protocol', member: string, samples: readonly TimedLine[]): void {
  const [first, last] = [samples[0], samples.at(-1)];
  const perSecond = (key: Resource): number =>
    (1000 * (Number(last?.[key]) - Number(first?.[key]))) / (Number(last?.atMs) - Number(first?.atMs));
  const leaks = (name: string): number => Number(subject === 'protocol' || member === name);
  // On a busy host the timers that leak are late, and a heap grows and shrinks by itself.
  expect(Math.abs(perSecond('memoryBytes') / 2e6 - leaks('n1')), member).toBeLessThan(0.4);
  expect(Math.abs(perSecond('openFiles') / 20 - leaks('n2')), member).toBeLessThan(0.25);
  const sizes = samples.flatMap(({ diskBytes }) => diskBytes ?? []);
  if (subject === 'protocol') expect(sizes).toEqual([]);
  // The rest is the relay's program, and the blocks of directories.
  else expect(new Set(sizes.map((bytes) => Math.floor(bytes / STORED_BYTES)))).toEqual(new Set([1]));
}

/** A member is known by its log, which is its stderr or, in a container, is named in its environment. */
function readProc(readings: Readings, run: string, memoryOf: UsageTestOptions['memoryOf']): void {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const read = (file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8');
    try {
      if (!/^[^\0]*node\0[^\0]*(relay\.mjs|member\.js)\0$/.test(read('cmdline'))) continue;
      const logs = `${readlinkSync(`/proc/${pid}/fd/2`)} ${read('environ')}`;
      const member = MEMBERS.find((name) => logs.includes(`=${run}`) && logs.includes(`/members/${name}.log`));
      if (member === undefined) continue;
      const [user, system] = read('stat').split(' ').slice(13, 15);
      const openFiles = readdirSync(`/proc/${pid}/fd`).length;
      const memoryBytes = memoryOf?.(pid) ?? 1024 * Number(/VmRSS:\s+(\d+)/.exec(read('status'))?.[1]);
      const cpuMs = 10 * (Number(user) + Number(system));
      if (memoryBytes > 0) addReading(readings, member, pid, { atMs: Date.now(), cpuMs, memoryBytes, openFiles });
    } catch {
      // It has exited.
    }
  }
}
