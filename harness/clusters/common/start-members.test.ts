/** Starts members on a modelled host, which shares its cores equally, in virtual time. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { StartFailure } from './member-boot.ts';
import { startMembers } from './start-members.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setInterval', 'clearInterval'] }));
afterEach(() => void vi.useRealTimers());

const STEP_MS = 250;
const DEFAULTS = {
  size: 16,
  cores: 2,
  startConcurrency: Number.POSITIVE_INFINITY,
  /** Members respond once this many have done the 7 s of work of a start. */
  quorum: 1,
  /** Members keep using a CPU until they respond. */
  spins: false,
  hangs: '',
  progressUntilMs: 0,
  isMeasurable: true,
  hasDriver: true,
};

async function start(changes: Partial<typeof DEFAULTS>) {
  const host = { ...DEFAULTS, ...changes };
  type Member = { name: string; cpuMs: number; isReady: boolean; ready(): void; onProgress(): void };
  const members: Member[] = [];
  const hasWork = ({ cpuMs }: Member) => cpuMs < 7000;
  const isRunnable = (member: Member) => hasWork(member) || (host.spins && !member.isReady);
  const launch = (name: string, onProgress: () => void) => {
    let settle: (failure?: StartFailure) => void;
    const member = { name, cpuMs: 0, isReady: false, ready: () => settle(), onProgress };
    members.push(member);
    const usage = () => ({ cpuMs: member.cpuMs, isRunnable: isRunnable(member) });
    return {
      readiness: new Promise<StartFailure | undefined>((resolve) => (settle = resolve)),
      readUsage: () => (host.isMeasurable ? Promise.resolve(usage()) : new Promise<undefined>(() => undefined)),
      timeOut: () => host.hasDriver && settle({ reason: 'no view' }),
    };
  };
  const names = Array.from({ length: host.size }, (_, index) => `n${index + 1}`);
  let [outcome, peak, ms] = ['', 0, 0];
  startMembers(names, { ...host, isSystem: true, startDeadlineMs: 70_000, launch }).then(
    () => (outcome = 'formed'),
    (error: Error) => (outcome = error.message),
  );
  for (; outcome === '' && ms < 1e6; ms += STEP_MS) {
    const runnable = members.filter(isRunnable);
    peak = Math.max(peak, runnable.length);
    for (const member of runnable) member.cpuMs += STEP_MS * Math.min(1, host.cores / runnable.length);
    const done = members.filter((member) => !hasWork(member) && member.name !== host.hangs);
    for (const member of done.length < host.quorum ? [] : done) Object.assign(member, { isReady: true }).ready();
    if (ms < host.progressUntilMs) members[0]?.onProgress();
    vi.advanceTimersByTime(STEP_MS);
    await new Promise(setImmediate);
  }
  expect(vi.getTimerCount()).toBe(0);
  return { outcome, peak, seconds: ms / 1000 };
}

it.for([
  [0.5, 2],
  [2, 3],
  [64, 16],
] as const)('with %d cores, %d members that need all others work at once', async ([cores, peak]) => {
  const result = await start({ cores, quorum: 16 });
  expect(result).toMatchObject({ outcome: 'formed', peak });
  expect(result.seconds).toBeLessThan((16 * 7) / cores + 10);
});

it.for([{ spins: true }, { isMeasurable: false }])('launches members that need all others: %o', async (host) => {
  expect((await start({ ...host, quorum: 16 })).outcome).toBe('formed');
});

it('does not count waits for a CPU, and keeps to one member at a time', async () => {
  expect(await start({ size: 2, cores: 0.03, startConcurrency: 1 })).toMatchObject({ outcome: 'formed', peak: 1 });
});

it.for([
  ['sleeps', {}, 77, 'no view'],
  ['spins', { spins: true }, 77, 'no view'],
  ['spins on half a core', { spins: true, cores: 0.5 }, 154, 'no view'],
  ['stops making progress', { progressUntilMs: 200_000 }, 270, 'no view'],
  ['never gets a CPU', { cores: 0, hangs: 'n1' }, 700, 'no view'],
  ['has no driver', { hasDriver: false }, 97, 'it was not ready within 70 s'],
] as const)('names a member that %s', async ([, changes, seconds, reason]) => {
  const host = { hangs: 'n2', startConcurrency: 1, ...changes };
  const result = await start(host);
  expect(result.outcome).toBe(`member ${host.hangs} did not start: ${reason}`);
  expect(Math.abs(result.seconds - seconds)).toBeLessThan(3);
});
