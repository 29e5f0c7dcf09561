/** Reads trees of real processes whose costs are known. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { signalGroup } from '../../host/signal-group.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';
import { ProcessTree } from './process-tree.ts';

/** Longer than a listing of /proc is shared. */
const LISTING_MS = 150;
const HELD_BYTES = 50e6;
/** Perl subroutines: use 0.3 s of CPU time, hold memory, and say that a step is done. */
const PRELUDE = `$| = 1; use POSIX;
sub burn { my $end = (times)[0] + (times)[1] + 0.3; 1 while (times)[0] + (times)[1] < $end }
sub hold { vec($held, ${HELD_BYTES}, 8) = 1 }
sub step { print "$$\\n"; sysread STDIN, my $line, 1 or exit }`;

/** Runs a Perl program. `next` lets it run to its next `step`, and then reads the tree. */
function start(program: string, prefix: readonly string[] = []) {
  const [file = '', ...args] = [...prefix, 'perl', '-e', `${PRELUDE} step; ${program}`];
  const child = spawn(file, args, { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
  const pid = child.pid ?? 0;
  onTestFinished(() => {
    child.stdin.end();
    signalGroup(pid, 'SIGKILL');
  });
  const tree = new ProcessTree(pid, prefix.length > 0);
  const steps = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  let hasStarted = false;
  const read = () => {
    const { cpuMs, memoryBytes, openFiles } = tree.read() ?? {};
    return { cpuMs: Number(cpuMs), memoryBytes: Number(memoryBytes), openFiles: Number(openFiles) };
  };
  const next = async () => {
    if (hasStarted) child.stdin.write('\n');
    hasStarted = true;
    await steps.next();
    await delay(LISTING_MS);
    return read();
  };
  return { child, pid, tree, read, next };
}

/** The kernel rounds each time down to 10 ms. */
const expectMs = (actual: number, expected: number) => expect(Math.abs(actual - expected)).toBeLessThan(100);

describe.runIf(process.platform === 'linux')('a process tree', () => {
  it('is runnable while a child spins, and not while all sleep', async () => {
    const { tree, next } = start('my $parent = $$; if (!fork) { 1 while getppid == $parent; exit } step');
    await next();
    await expect.poll(() => tree.isRunnable(), { timeout: 10_000 }).toBe(false);
    await next();
    await expect.poll(() => tree.isRunnable(), { timeout: 10_000 }).toBe(true);
  });

  it.for([
    ['before it was seen', 'if (!fork) { burn; exit } wait; step; step', 300],
    ['after it was seen', 'if (!fork) { burn; step; burn; exit } wait; step', 600],
    ['and was not waited for', '$SIG{CHLD} = "IGNORE"; if (!fork) { burn; step; exit } wait; burn; step', 600],
  ] as const)('counts the CPU time of a child once that exited %s', async ([, program, expectedMs]) => {
    const { next } = start(program);
    const { cpuMs } = await next();
    expectMs((await next()).cpuMs - cpuMs, 300);
    expectMs((await next()).cpuMs - cpuMs, expectedMs);
  });

  it.for([
    ['an orphan by its session', '', []],
    ['a daemon by its network namespace', 'setsid', ['unshare', '--user', '--map-root-user', '--net']],
  ] as const)('finds %s', async ([, setup, prefix], { skip }) => {
    if (prefix.length > 0 && (await netnsSkipReason('rootless'))) skip();
    const { next, read } = start(`if (!fork) { fork and exit; ${setup}; hold; burn; step; exit } wait; sleep`, prefix);
    const before = await next();
    expectMs((await next()).cpuMs - before.cpuMs, 300);
    expect(read().memoryBytes).toBeGreaterThan(HELD_BYTES);
  });

  it('counts the memory and descriptors of a fork from its second reading', async () => {
    const { next, read, pid } = start('hold; step; if (!fork) { step; exit } wait');
    await next();
    const { openFiles } = await next();
    expect(openFiles).toBe(readdirSync(`/proc/${pid}/fd`).length);
    const forked = await next();
    expect([forked.openFiles, Math.round(forked.memoryBytes / HELD_BYTES)]).toEqual([openFiles, 1]);
    expect([read().openFiles, Math.round(read().memoryBytes / HELD_BYTES)]).toEqual([2 * openFiles, 2]);
  });

  it('is read while it is stopped, and not after its first process has exited', async () => {
    const { next, tree, pid, child } = start('');
    const { openFiles } = await next();
    signalGroup(pid, 'SIGSTOP');
    expect(tree.read()?.openFiles).toBe(openFiles);
    signalGroup(pid, 'SIGKILL');
    await once(child, 'exit');
    expect(tree.read()).toBeUndefined();
  });
});
