import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Admission, type HostUsage } from './admission.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

/** Asks beside one cluster, which waited `lateMs` of a second for a CPU, or is still starting. */
function hasRoom(usage: Partial<HostUsage>, lateMs: number | undefined, afterMs = 1000): boolean {
  const admission = new Admission(() => ({ cpuBusy: 0.1, eventLoopBusy: 0.1, freeMemory: 0.9, ...usage }));
  const cluster = admission.watch();
  if (lateMs !== undefined) cluster.line({ type: 'lateness', since: 0, time: 1e9, lateMs });
  vi.advanceTimersByTime(afterMs);
  return admission.hasRoom();
}

it.each([
  ['an idle host', {}, 0, true],
  ['an idle host on which a cluster starts', {}, undefined, true],
  ['busy CPUs that do not delay the members', { cpuBusy: 1 }, 10, true],
  ['busy CPUs while a cluster starts', { cpuBusy: 1 }, undefined, false],
  ['members that wait although CPUs are idle, as under a quota', {}, 80, false],
  ['a busy controller', { eventLoopBusy: 0.8 }, 0, false],
  ['little memory', { freeMemory: 0.1 }, 0, false],
])('%s', (_, usage, lateMs, expected) => {
  expect(hasRoom(usage, lateMs)).toBe(expected);
});

it('waits until the last cluster shows in the measurements', () => {
  expect(hasRoom({}, 0, 200)).toBe(false);
});

const IDLE = () => ({ cpuBusy: 0.1, eventLoopBusy: 0.1, freeMemory: 0.9 });
const waited = (lateMs: number) => ({ type: 'lateness', since: 0, time: 1e9, lateMs }) as const;

it('admits nothing in a quiet second after a burst', () => {
  const admission = new Admission(IDLE);
  const cluster = admission.watch();
  const answers = [400, ...Array(11).fill(0)].map((lateMs) => {
    cluster.line(waited(lateMs));
    vi.advanceTimersByTime(1000);
    return admission.hasRoom();
  });
  expect([answers[1], answers.at(-1)]).toEqual([false, true]);
});

it('waits once for the load that probes bring', () => {
  const admission = new Admission(IDLE);
  const hasRoomAfter = (ms: number) => vi.advanceTimersByTime(ms) && admission.hasRoom();
  const first = admission.watch();
  first.probesLater();
  first.line(waited(0));
  expect(hasRoomAfter(4000)).toBe(false);
  first.line({ type: 'fault', time: 4e9, fault: 'kill-1', kind: 'kill', event: 'start' });
  expect(hasRoomAfter(2000)).toBe(true);
  admission.watch().probesLater();
  expect(hasRoomAfter(1000)).toBe(true);
});

it.each([
  [0.3, true],
  [0.6, false],
])('counts a cluster twice until its repeated faults show: CPUs %f busy', (cpuBusy, expected) => {
  const admission = new Admission(() => ({ ...IDLE(), cpuBusy }));
  const cluster = admission.watch();
  for (const each of [cluster, admission.watch(), admission.watch()]) {
    each.repeatsFaults();
    each.line(waited(0));
  }
  vi.advanceTimersByTime(5000);
  expect(admission.hasRoom()).toBe(expected);
  cluster.line({ type: 'fault', time: 5e9, fault: 'kill-1', kind: 'kill', event: 'start' });
  vi.advanceTimersByTime(2000);
  expect(admission.hasRoom()).toBe(true);
});

it.each([
  [true, true],
  [false, false],
])('admits beside a late and busy controller only if the clusters have drivers (%s)', (hasDriver, expected) => {
  const answers = [waited(170), waited(0)].map((line, index) => {
    const admission = new Admission(() => ({ ...IDLE(), eventLoopBusy: 0.6 * index }));
    admission.watch(hasDriver).line(line);
    vi.advanceTimersByTime(1000);
    return admission.hasRoom();
  });
  expect(answers).toEqual([expected, expected]);
});

it.each([
  [50, 2, true],
  [170, 1, true],
  [170, 2, false],
  [300, 0, false],
])('beside drivers, a controller that waits %d ms while %d clusters warm up admits another: %s', (ms, warming, is) => {
  const admission = new Admission(() => ({ ...IDLE(), cpuBusy: 1 }));
  const counts = { life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
  const clusters = [0, 1, 2].map(() => admission.watch(true));
  for (const [index, cluster] of clusters.entries()) {
    if (index < warming) cluster.repeatsFaults();
    cluster.line(waited(ms));
    for (const member of ['n1', 'n2', 'n3']) cluster.line({ ...waited(0), ...counts, type: 'traffic', member });
  }
  vi.advanceTimersByTime(1000);
  expect(admission.hasRoom()).toBe(is);
});
