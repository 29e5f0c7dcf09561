/**
 * Runs `hearsay test --against` in a world, and ends it in a given way. `HEARSAY_TEST_CLI` names the dist/cli.js of
 * another checkout.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, vi } from 'vitest';
import { programPath } from '../../host/program-path.ts';
import { processesWith, scratchesIn, snapshot, type World } from './world.testkit.ts';

export const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGKILL'] as const;
export const MOMENTS = ['start', 'checkout', 'old build', 'copy build', 'new build', 'runs'] as const;

export type Ending =
  | { readonly type: 'success' | 'closed pipe' }
  | { readonly type: 'failed build'; readonly side: 'old' | 'new' }
  | {
      readonly type: 'signal';
      readonly signal: (typeof SIGNALS)[number];
      /** A terminal signals the whole process group. */
      readonly isToGroup: boolean;
      readonly after: (typeof MOMENTS)[number];
      readonly delayMs: number;
    };

const DEADLINE = { timeout: 60_000, interval: 5 };

export function startHearsay({ work, root }: World, environment: NodeJS.ProcessEnv, args: readonly string[]) {
  const cli = process.env.HEARSAY_TEST_CLI ?? programPath('cli.js');
  // Without a core file, which SIGQUIT would write into the working tree.
  const child = spawn('sh', ['-c', 'ulimit -c 0; exec "$@"', 'sh', process.execPath, cli, 'test', ...args], {
    cwd: work,
    env: { ...environment, UNDER_TEST: root },
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) child[name].on('data', (chunk) => (output[name] += chunk));
  const ended = once(child, 'exit').then(([code, signal]) => (code ?? signal) as number | string);
  return { child, output, ended, closed: once(child, 'close') };
}

export const processesOf = ({ root }: World): string[] => processesWith(`UNDER_TEST=${root}`);

export function killAll(world: World): void {
  for (const line of processesOf(world)) {
    try {
      process.kill(Number.parseInt(line, 10), 'SIGKILL');
    } catch {
      // It has just ended.
    }
  }
}

function hasReached(moment: (typeof MOMENTS)[number], world: World, stderr: string): boolean {
  const { work } = world;
  if (moment === 'checkout') return scratchesIn(world).length > 0;
  if (moment === 'runs') return existsSync(join(work, 'runs')) && readdirSync(join(work, 'runs')).length > 0;
  return moment === 'start' || stderr.includes(`${moment.split(' ')[0]}-began`);
}

/**
 * Asserts that the repositories are as before, and that no process or temporary directory is left. Resolves to the exit
 * code or signal.
 */
export async function runWithoutTrace(
  world: World,
  environment: NodeJS.ProcessEnv,
  ending: Ending,
  args: readonly string[],
) {
  if (ending.type === 'failed build') writeFileSync(join(world.control, `${ending.side}-fails`), '');
  if (ending.type === 'signal' && ending.after.endsWith('build'))
    writeFileSync(join(world.control, `${ending.after.split(' ')[0]}-hangs`), '');
  const before = snapshot(world.home);
  const { child, output, ended, closed } = startHearsay(world, environment, args);
  try {
    if (ending.type === 'closed pipe') for (const stream of [child.stdout, child.stderr]) stream.destroy();
    if (ending.type === 'signal') {
      const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
      await vi.waitUntil(() => hasReached(ending.after, world, output.stderr) || !isRunning(), DEADLINE);
      await sleep(ending.delayMs);
      if (isRunning()) process.kill((ending.isToGroup ? -1 : 1) * Number(child.pid), ending.signal);
    }
    const status = await ended;
    expect(snapshot(world.home), output.stderr).toEqual(before);
    const timeout = Number(process.env.HEARSAY_TEST_CLEANUP_MS ?? DEADLINE.timeout);
    await vi.waitFor(() => expect([...processesOf(world), ...scratchesIn(world)]).toEqual([]), { timeout });
    expect(snapshot(world.home)).toEqual(before);
    await closed;
    return { status, ...output };
  } finally {
    killAll(world);
  }
}
