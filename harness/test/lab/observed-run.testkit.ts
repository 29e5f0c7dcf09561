/** Runs `hearsay nemesis --system ./adapter.mjs` as a user would, and returns its results beside what others saw. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, copyFileSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, vi } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { MemberLogs } from './member-logs.testkit.ts';
import {
  findProcess,
  type KernelState,
  monotonicMs,
  type Packet,
  readKernelState,
  startCapture,
} from './observers.testkit.ts';

export const MEMBERS = ['n1', 'n2', 'n3', 'n4'];
const LOAD_MS = 15_000;

export interface ObservedRun {
  readonly plan: Plan;
  readonly history: readonly HistoryLine[];
  readonly verdict: RunVerdict;
  /** When hearsay announced the load, about 100 ms after it began, on the monotonic clock. */
  readonly originMs: number;
  readonly logs: MemberLogs;
  /** By sender. */
  readonly captured: ReadonlyMap<string, readonly Packet[]>;
  /** Halfway through the load, where faults are injected: in the hub, or in the container of n1. */
  readonly kernel: KernelState;
}

/** Starts the command. Its directory vanishes with the lab. */
export function startNemesis(flags: string, prefix: readonly string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'lab-'));
  chmodSync(directory, 0o777);
  // In the checkout, git would read every file to identify the build.
  for (const file of ['adapter.mjs', 'beacon.mjs']) copyFileSync(new URL(file, import.meta.url), join(directory, file));
  const out = join(directory, 'run');
  const args = `nemesis --system ./adapter.mjs --time ${LOAD_MS}ms --seed 1 --out ${out} ${flags}`.split(' ');
  const hearsay = [process.execPath, ...WITHOUT_CHARTS, programPath('cli.js')];
  const child = spawn('env', [`HOME=${directory}`, ...prefix, ...hearsay, ...args], {
    cwd: directory,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const exitCode = once(child, 'close').then(([code]) => code as number | null);
  onTestFinished(async () => void (await Promise.all([child.kill(), exitCode])));
  let output = '';
  let originMs: number | undefined;
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text) => {
      output += text;
      if (output.includes('load is running')) originMs ??= monotonicMs();
    });
  const waitFor = <T>(find: () => T) =>
    vi.waitUntil(() => (child.exitCode === null ? find() : expect.fail(output)), { timeout: 500_000, interval: 500 });
  return { directory, out, exitCode, waitFor, output: () => output, originMs: () => originMs };
}

/** Fails unless the run is valid. `prefix` is a command that runs hearsay in another account or namespace. */
export async function observeValidRun(flags: string, prefix: readonly string[] = []): Promise<ObservedRun> {
  const command = startNemesis(flags, prefix);
  const captures = new Map<string, () => Promise<Packet[]>>();
  for (const member of MEMBERS) {
    const pid = await command.waitFor(() => findProcess(new RegExp(`^beacon-${member}`)));
    captures.set(member, await startCapture(pid, join(command.directory, `${member}.pcap`)));
    process.kill(Number(pid), 'SIGUSR2');
  }
  const originMs = await command.waitFor(command.originMs);
  await sleep(originMs + LOAD_MS / 2 - monotonicMs());
  const inInjectingNamespace = flags.includes('--cluster docker') ? /^beacon-n1/ : /dist\/driver\.js/;
  const kernel = await readKernelState(await command.waitFor(() => findProcess(inInjectingNamespace)));
  expect(await command.exitCode, command.output()).toBe(0);

  const captured = new Map<string, Packet[]>();
  for (const [member, stop] of captures) captured.set(member, await stop());
  const read = (file: string) => readFileSync(join(command.out, file), 'utf8').trim();
  const history = read('history.jsonl')
    .split('\n')
    .map((line) => JSON.parse(line));
  const [plan, verdict] = [JSON.parse(read('plan.json')), JSON.parse(read('verdict.json'))];
  expect(verdict.verdict).toBe('valid');
  return { plan, history, verdict, originMs, logs: new MemberLogs(command.out, MEMBERS), captured, kernel };
}
