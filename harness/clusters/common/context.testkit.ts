/** Helpers for tests of real processes: plans, ad hoc bundled programs, and process listing. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { execa } from 'execa';
import { PLAN_FORMAT, PLAN_VERSION, type Plan } from '../../../domain/model/plan.ts';
import { type AnyProtocol, settingsOf } from '../../../impl/protocol.ts';

export const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

/** Returns a fault-free plan in which `n` members run one protocol, on a channel called `name`. */
export function planOf(n: number, name: string, protocol: AnyProtocol): Plan {
  return {
    format: PLAN_FORMAT,
    version: PLAN_VERSION,
    seed: 'local',
    members: Array.from({ length: n }, (_, i) => ({ name: `n${i + 1}`, startAtMs: 0 })),
    channels: [
      { name, protocol: protocol.name, settings: { ...settingsOf<object>(protocol.settings, 'quick') } as never },
    ],
    workloads: [],
    operations: [],
    faults: [],
    operationTimeoutMs: 1000,
    closing: { healAtMs: 1, pollEveryMs: 100, deadlineMs: 1 },
    network: { latencyMs: 1, jitterMs: 0 },
  };
}

export const deafEvents = {
  up: () => undefined,
  down: () => undefined,
  reply: () => undefined,
  observe: () => undefined,
  view: () => undefined,
  traffic: () => undefined,
  paused: () => undefined,
  failed: () => undefined,
};

export interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly program: string;
}

/** Lists the member and guardian processes on this machine, excluding zombies and guardians that stand by. */
export async function hearsayProcesses(): Promise<Process[]> {
  const { stdout } = await execa('/bin/ps', ['-A', '-o', 'pid=,ppid=,stat=,args=']);
  return stdout.split('\n').flatMap((line) => {
    const match = /^\s*(\d+)\s+(\d+)\s+(\S+)\s+(?!\s|\/bin\/sh -c trap).*\/(member|guardian)\.m?js/.exec(line);
    if (match === null || match[3]?.startsWith('Z')) return [];
    return [{ pid: Number(match[1]), parent: Number(match[2]), program: match[4] ?? '' }];
  });
}

export async function childrenOf(parent: number): Promise<Process[]> {
  return (await hearsayProcesses()).filter((process) => process.parent === parent);
}

/** Polls until the condition is true. Rejects after `timeoutMs`. */
export async function until(
  condition: () => Promise<boolean> | boolean,
  what: string,
  timeoutMs = 50_000,
): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  while (!(await condition())) {
    if (Date.now() > deadline) throw new Error(`waited in vain until ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/**
 * Bundles the code into a program and returns its path; the caller removes the file. Imports resolve from this
 * directory.
 */
export async function bundleProgram(file: string, contents: string): Promise<string> {
  // Inside the package, so that the program can resolve its dependencies and dist/.
  const dir = join(ROOT, 'node_modules', '.cache');
  mkdirSync(dir, { recursive: true });
  const outfile = join(dir, `${process.pid}-${file}`);
  await build({
    stdin: { resolveDir: fileURLToPath(new URL('.', import.meta.url)), loader: 'ts', contents },
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    outfile,
    logLevel: 'error',
  });
  return outfile;
}
