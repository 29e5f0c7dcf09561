/** Starts members on a modelled host, which shares its cores equally, in virtual time. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { InterruptedError } from '../../../util/errors.ts';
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
  abortAtMs: Number.POSITIVE_INFINITY,
};

async function start(changes: Partial<typeof DEFAULTS>) {
  const host = { ...DEFAULTS, ...changes };
  type Member = { name: string; cpuMs: number; isReady: boolean; ready(): void; onProgress(alive: number): void };
  const members: Member[] = [];
  const hasWork = ({ cpuMs }: Member) => cpuMs < 7000;
  const isRunnable = (member: Member) => hasWork(member) || (host.spins && !member.isReady);
  const launch = (name: string, onProgress: (alive: number) => void) => {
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
  const abort = new AbortController();
  startMembers(names, { ...host, isSystem: true, startDeadlineMs: 70_000, launch, signal: abort.signal }).then(
    () => (outcome = 'formed'),
    (error: Error) => (outcome = error.message),
  );
  for (; outcome === '' && ms < 1e6; ms += STEP_MS) {
    const runnable = members.filter(isRunnable);
    peak = Math.max(peak, runnable.length);
    for (const member of runnable) member.cpuMs += STEP_MS * Math.min(1, host.cores / runnable.length);
    const done = members.filter((member) => !hasWork(member) && member.name !== host.hangs);
    for (const member of done.length < host.quorum ? [] : done) Object.assign(member, { isReady: true }).ready();
    if (ms < host.progressUntilMs) members[0]?.onProgress(0);
    if (ms >= host.abortAtMs) abort.abort();
    vi.advanceTimersByTime(STEP_MS);
    await new Promise(setImmediate);
  }
  expect(vi.getTimerCount()).toBe(0);
  return { outcome, peak, seconds: ms / 1000 };
}

it('ends a start when it is aborted', async () => {
  expect(await start({ abortAtMs: 10_000 })).toMatchObject({ outcome: new InterruptedError().message, seconds: 10.25 });
});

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

it('starts the seeds one by one, and doubles the cluster once its members list most others', async () => {
  const members: { ready(): void; onProgress(alive: number): void }[] = [];
  const launch = (_: string, onProgress: (alive: number) => void) => ({
    readiness: new Promise<undefined>((resolve) => members.push({ ready: () => resolve(undefined), onProgress })),
    readUsage: async () => ({ cpuMs: 0, isRunnable: false }),
    timeOut: () => undefined,
  });
  const names = Array.from({ length: 20 }, (_, index) => `n${index + 1}`);
  const [onWave, onFormed] = [vi.fn(), vi.fn()];
  void startMembers(names, { isSystem: true, startConcurrency: Infinity, onWave, launch }).then(onFormed);
  const after = async (act: (member: (typeof members)[number]) => void): Promise<number> => {
    members.forEach(act);
    await vi.advanceTimersByTimeAsync(2000);
    return members.length;
  };
  const becomeReady = () => after(({ ready }) => ready());
  const list = (alive: number) => after(({ onProgress }) => onProgress(alive));
  expect([await list(1), await becomeReady(), await becomeReady(), await list(3)]).toEqual([1, 2, 3, 3]);
  expect(onWave).not.toHaveBeenCalled();
  expect([await becomeReady(), await list(3), await list(4), await list(7), await list(19)]).toEqual([
    6, 6, 12, 20, 20,
  ]);
  expect(onFormed).not.toHaveBeenCalled();
  await becomeReady();
  expect(onFormed).toHaveBeenCalled();
});

it('gives up a wave long before a start one by one', async () => {
  const launch = (name: string) => {
    let settle: (failure?: StartFailure) => void;
    return {
      readiness: new Promise<StartFailure | undefined>((resolve) => {
        settle = resolve;
        if (name !== 'n4') resolve(undefined);
      }),
      readUsage: async () => ({ cpuMs: 0, isRunnable: false }),
      timeOut: (afterMs: number) => settle({ reason: `after ${afterMs}` }),
    };
  };
  const options = { isSystem: true, startDeadlineMs: 70_000, startConcurrency: Infinity, onWave: vi.fn(), launch };
  const outcome = startMembers(['n1', 'n2', 'n3', 'n4'], options).catch((error: Error) => error.message);
  await vi.advanceTimersByTimeAsync(25_000);
  expect(await outcome).toBe('member n4 did not start: after 20000');
});
