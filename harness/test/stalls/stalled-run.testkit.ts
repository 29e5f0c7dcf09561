/** Runs the CLI while processes of the run are stopped for a time, as a busy runner or a sleeping laptop does. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { execa } from 'execa';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { threadsOf } from '../../clusters/common/run-queue-monitor.ts';

export interface PlannedStall {
  /** Since the start of the load. One that is due during another begins after it. */
  readonly atMs: number;
  readonly forMs: number;
  /** Which of the running members is stopped, in [0, 1). Undefined stops hearsay and everything that it started. */
  readonly member?: number | undefined;
}

export interface StalledRunOptions {
  readonly cli: string;
  /** The run is stored in a new directory in this one. */
  readonly directory: string;
  readonly flags: readonly string[];
  readonly stalls?: readonly PlannedStall[];
  readonly env?: Readonly<Record<string, string>>;
  /** Called when the load begins. */
  readonly onLoad?: () => void;
}

export interface StalledRun {
  readonly code: number | undefined;
  /** stdout and stderr. */
  readonly output: string;
  readonly out: string;
  /** Undefined if the command failed. */
  readonly verdict: RunVerdict | undefined;
}

/** The command lines of built-in members, of Serf, and of the services of the tests. */
const MEMBER = /^\S*(node \S*(member|service|heartbeat)\S*\.m?js|node .* \S*member\S*\.js|serf agent)/;

export async function stalledRun(options: StalledRunOptions): Promise<StalledRun> {
  const { cli, directory, flags, stalls = [], env = {} } = options;
  const out = join(mkdtempSync(join(directory, 'stalled-')), 'run');
  const command = execa(process.execPath, [cli, 'nemesis', ...flags, '--out', out], { all: true, reject: false, env });
  const ended = new AbortController();
  let stalling: Promise<void> | undefined;
  command.all.on('data', (chunk: Buffer) => {
    if (stalling !== undefined || !/^load/m.test(String(chunk))) return;
    options.onLoad?.();
    stalling = stall(command.pid as number, stalls, ended.signal);
  });
  const { exitCode, all } = await command;
  ended.abort();
  await stalling;
  const text = readOrEmpty(join(out, 'verdict.json'));
  return { code: exitCode, output: all, out, verdict: text === '' ? undefined : JSON.parse(text) };
}

async function stall(root: number, stalls: readonly PlannedStall[], signal: AbortSignal): Promise<void> {
  const start = performance.now();
  for (const { atMs, forMs, member } of stalls.toSorted((a, b) => a.atMs - b.atMs)) {
    await delay(Math.max(0, start + atMs - performance.now()), undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    const all = [...new Set(threadsOf(root).map(({ pid }) => pid))];
    const members = all.filter((pid) => MEMBER.test(readOrEmpty(`/proc/${pid}/cmdline`).replaceAll('\0', ' ')));
    const stopped = member === undefined ? all : members.splice(Math.floor(member * members.length), 1);
    send(stopped, 'SIGSTOP');
    await delay(forMs);
    send(stopped, 'SIGCONT');
  }
}

function send(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // It has exited.
    }
  }
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
