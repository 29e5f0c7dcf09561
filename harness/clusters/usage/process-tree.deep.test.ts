/** Reads trees of real processes whose costs are known. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { signalGroup } from '../../../util/signal-group.ts';
import { GuardianClient } from '../../host/guardian-client.ts';
import { isRunning } from '../../host/process-stat.ts';
import { netnsSkipReason } from '../netns/requirements.testkit.ts';
import { ProcessTree } from './process-tree.ts';
import { joinCgroup, pidsIn, UsageCgroups } from './usage-cgroups.ts';

/** Longer than a listing of /proc is shared. */
const LISTING_MS = 150;
const HELD_BYTES = 50e6;
/**
 * Perl subroutines: use 0.3 s of CPU time, that of a given subroutine included; hold memory; fork three workers; and
 * say that a step is done.
 */
const PRELUDE = `$| = 1; use POSIX;
sub burn { my $end = (times)[0] + (times)[1] + 0.3; $_->() for @_; 1 while (times)[0] + (times)[1] < $end }
sub hold { vec($held, ${HELD_BYTES}, 8) = 1 }
sub workers {
  pipe my $r, my $w; push @waits, $w;
  for my $n (0 .. 2) { if (!fork) { close $r; $_[0]->($n); close $_ for @waits; sleep } }
  close $w; <$r>; close $r
}
sub step { print "$$\\n"; sysread STDIN, my $line, 1 or exit }`;

/** Runs a Perl program. `next` lets it run to its next `step`, and then reads the tree. */
function start(program: string, prefix: readonly string[] = [], cgroup?: string) {
  const [file = '', ...args] = [...joinCgroup(cgroup), ...prefix, 'perl', '-e', `${PRELUDE} step; ${program}`];
  const child = spawn(file, args, { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
  const pid = child.pid ?? 0;
  onTestFinished(() => {
    child.stdin.end();
    signalGroup(pid, 'SIGKILL');
  });
  const tree = new ProcessTree(pid, { hasOwnNetwork: prefix.length > 0, cgroup });
  const steps = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  let hasStarted = false;
  const read = async () => {
    const { cpuMs, memoryBytes, openFiles } = (await tree.read()) ?? {};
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

function createCgroup() {
  const guard = new GuardianClient();
  onTestFinished(() => guard.end());
  return { guard, cgroup: new UsageCgroups(guard).of('n1') };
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
    const { next, read } = start(
      `if (!fork) { fork and exit; ${setup}; burn sub { hold }; step; exit } wait; sleep`,
      prefix,
    );
    const before = await next();
    expectMs((await next()).cpuMs - before.cpuMs, 300);
    expect((await read()).memoryBytes).toBeGreaterThan(HELD_BYTES);
  });

  it("does not take an orphan's CPU time from the children that are waited for", async () => {
    const orphan = 'pipe R, W; if (!fork) { fork and exit; burn; step; exit } wait; close W; <R>';
    const { next } = start(`${orphan}; if (!fork) { burn; exit } wait; step`);
    const { cpuMs } = await next();
    await next();
    expectMs((await next()).cpuMs - cpuMs, 600);
  });

  it.for([
    ['is waited for', '', ''],
    ['the kernel reaps', '$SIG{CHLD} = "IGNORE"', ''],
    ['is an orphan', '', 'fork and exit'],
    ['is a daemon', '', 'fork and exit; setsid'],
  ])('counts in each boot, by its cgroup, a child that is never seen and %s', async ([, parent, child], { skip }) => {
    const cgroup = createCgroup().cgroup ?? skip('no cgroup can be created');
    const program = `${parent}; pipe R, W; if (!fork) { ${child}; burn; exit } close W; <R>; wait; step`;
    for (let boot = 1; boot <= 2; boot++) {
      const { next } = start(program, [], cgroup);
      await next();
      expectMs((await next()).cpuMs, 320);
    }
  });

  it('runs and is counted if it cannot join its cgroup', async () => {
    const { next } = start('burn; step', [], '/proc/no-such-cgroup');
    const { cpuMs } = await next();
    expectMs((await next()).cpuMs - cpuMs, 300);
  });

  it('leaves no cgroup behind, and a process that outlives the run goes on', async ({ skip }) => {
    const { guard, cgroup = skip('no cgroup can be created') } = createCgroup();
    const { next, pid } = start('', [], cgroup);
    await next();
    expect(pidsIn(cgroup)).toEqual([pid]);
    await guard.end();
    expect([existsSync(cgroup), isRunning(pid)]).toEqual([false, true]);
  });

  it.for([
    ['$SIG{CHLD} = "IGNORE"', true],
    ['', undefined],
  ] as const)('without a cgroup, knows whether it misses CPU time: %s', async ([setup, missesCpu]) => {
    const { next, tree } = start(`${setup}; for (1, 2) { if (!fork) { step; exit } wait } step`);
    for (let step = 0; step < 4; step++) await next();
    expect(tree.readCpu()?.missesCpu).toBe(missesCpu);
  });

  const SEGMENT = `use IPC::SysV qw(shmat memwrite); $id = shmget 0, ${HELD_BYTES}, 0600;
    @views = map { shmat $id, undef, 0 } 1, 2; shmctl $id, 0, 0;
    sub fill { my $third = int(${HELD_BYTES} / 3); memwrite $views[0], "", $_ * $third, $third for @_ }`;

  it.for([
    ['that forks share', 'hold; workers sub {}', 1],
    ['that forks have copied', 'hold; workers sub { $held =~ tr/\\0/x/ }', 4],
    ['that one fork has copied', 'hold; workers sub { $_[0] or $held =~ tr/\\0/x/ }', 2],
    ['that each fork has allocated', 'workers sub { hold }', 3],
    ['that two families of forks share', 'workers sub { if ($_[0]) { hold; workers sub {} } }', 2],
    ['of a segment that all forks use', `${SEGMENT} workers sub { fill 0 .. 2 }`, 1],
    ['of a segment of which each fork uses a part', `${SEGMENT} workers sub { fill @_ }`, 1],
    ['of a segment that one process maps twice', `${SEGMENT} fill 0 .. 2; shift @views; fill 0 .. 2`, 1],
  ] as const)('counts the memory once %s', async ([, program, copies]) => {
    const { next } = start(`${program}; step`);
    const before = await next();
    expect(Math.abs(((await next()).memoryBytes - before.memoryBytes) / HELD_BYTES - copies)).toBeLessThan(0.1);
  });

  it('notices a later copy on write, which changes no resident size', async () => {
    const { next, read } = start('hold; workers sub {}; step; $held =~ tr/\\0/x/; step');
    for (let step = 0; step < 3; step++) await next();
    await expect.poll(async () => Math.round((await read()).memoryBytes / HELD_BYTES), { timeout: 10_000 }).toBe(2);
  });

  it('has the same memory beside other members that run its program', async () => {
    const startMember = async () => {
      const { next, pid } = start('workers sub {}; step');
      await next();
      await next();
      return async () => Number((await new ProcessTree(pid).read())?.memoryBytes);
    };
    const read = await startMember();
    const alone = await read();
    await Promise.all([1, 2, 3].map(startMember));
    expect((await read()) / alone).toBeCloseTo(1, 1);
  });

  it.for([
    ['that forks inherit', 'open $f[$_], "/dev/zero" for 1 .. 9; socket S, 1, 1, 0; workers sub {}', 10],
    ['that each fork has opened', 'workers sub { open $f[$_], "/dev/zero" for 1 .. 10 }', 30],
    ['that only the forks keep', 'socket S, 1, 1, 0; workers sub {}; close S', 1],
    ['at the two ends of a pipe', 'pipe R, W; workers sub { close R }; close W', 2],
  ] as const)('counts the descriptors once %s', async ([, program, added]) => {
    const { next, pid } = start(`${program}; step`);
    const { openFiles } = await next();
    expect(openFiles).toBe(readdirSync(`/proc/${pid}/fd`).length);
    expect((await next()).openFiles).toBe(openFiles + added);
  });

  it('is read while it is stopped, and not after its first process has exited', async () => {
    const { next, tree, pid, child } = start('');
    const { openFiles } = await next();
    signalGroup(pid, 'SIGSTOP');
    expect((await tree.read())?.openFiles).toBe(openFiles);
    signalGroup(pid, 'SIGKILL');
    await once(child, 'exit');
    expect(await tree.read()).toBeUndefined();
  });
});
