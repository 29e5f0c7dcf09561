/**
 * Convergence against exact-store, which applies a write `delayMs` after one message and repairs only at `repairAtMs`,
 * and exact-detector, which contacts dead members every `retryMs`. In 20 s of load, a partition lasts from 4 s to 14 s,
 * a kill from 4 s to 16 s, and loss from 1 s to 19 s.
 */
import type { Plan } from '../../../domain/model/plan.ts';
import type { Calibration, Truth } from './calibration.testkit.ts';

const oneMessageAfter = (ms: number): readonly [number, number] => [ms + 0.5, ms + 1];

/** Members start 5 ms into the run, and their timers count from then. */
const START_MS = 5;
const afterTimer = (ms: number): Truth => oneMessageAfter(START_MS + ms);

/** The time from `momentMs` until the last write before it has been applied everywhere. */
const afterLastWrite =
  (momentMs: number, delayMs: number) =>
  ({ operations }: Plan): Truth => {
    const lastMs = operations.findLast(({ f, atMs }) => f !== 'read' && atMs <= momentMs)?.atMs ?? 0;
    // A newer version of its key cannot arrive earlier, except at the member that takes it.
    return oneMessageAfter(lastMs + delayMs - momentMs);
  };

/** A run that does not converge is polled until the deadline, and then read once more. */
const neverAfter =
  (momentMs: number) =>
  ({ closing: { healAtMs, deadlineMs, pollEveryMs } }: Plan): Truth => {
    const watchedMs = healAtMs + deadlineMs - momentMs;
    return { neverWithin: [watchedMs, watchedMs + 2 * pollEveryMs] };
  };

export const CONVERGENCE_CALIBRATIONS: readonly Calibration[] = [
  {
    name: 'writes take 3 s to converge after the load',
    protocol: 'exact-store',
    settings: { delayMs: 3000 },
    flags: ['--time', '4s'],
    isAlsoReal: true,
    truths: {
      'convergence_ms.count': 1,
      'after:load/convergence_ms.max': afterLastWrite(4000, 3000),
      'data_convergence_ms.max': afterLastWrite(4000, 3000),
      channels_unequal: 0,
    },
  },
  ...[19_000, 14_100].map((repairAtMs) => ({
    name: `data is repaired ${repairAtMs - 14_000} ms after a partition`,
    protocol: 'exact-store',
    settings: { repairAtMs },
    flags: ['--partition'],
    truths: {
      'exact-store/convergence_ms.count': 2,
      'convergence_ms.max': afterTimer(repairAtMs + 200 - 14_000),
      'after:partition/convergence_ms.max': afterTimer(repairAtMs + 200 - 14_000),
      channels_unequal: 0,
    },
  })),
  {
    name: 'data is never repaired after a partition',
    protocol: 'exact-store',
    flags: ['--partition'],
    truths: {
      'convergence_ms.never': 2,
      // The store's bound is 1.2 s, which makes the deadline 3 s.
      'after:partition/convergence_ms.max': { neverWithin: [9000, 9500] },
      'after:load/convergence_ms.max': neverAfter(20_000),
      'after:load/data_convergence_ms.max': neverAfter(20_000),
      channels_unequal: 1,
    },
  },
  {
    name: 'a member restarts without its state, and gets it back 2 s later',
    protocol: 'exact-store',
    settings: { repairAtMs: 18_000 },
    flags: ['--kill', 'n2', '--restart-without-state'],
    truths: { 'after:kill/convergence_ms.max': afterTimer(2200) },
  },
  {
    // The retry timer would depend on when real members start.
    name: 'members list each other again with the first heartbeat after a partition',
    protocol: 'exact-detector',
    settings: { timeoutMs: 1000 },
    flags: ['--partition', '--time', '5s'],
    isAlsoReal: true,
    truths: {
      'after:partition/convergence_ms.max': [0.5, 101],
      'views_convergence_ms.max': [0.5, 101],
      'after:load/convergence_ms.max': 0,
      channels_unequal: 0,
    },
  },
  {
    name: 'members find each other 1 s after a partition',
    protocol: 'exact-detector',
    settings: { retryMs: 4500, timeoutMs: 1000 },
    flags: ['--partition', '--time', '5s'],
    truths: {
      'after:partition/convergence_ms.max': afterTimer(1000),
      'after:load/convergence_ms.max': 0,
      channels_unequal: 0,
    },
  },
  {
    name: 'the clock runs under a fault that does not block, and waits for one that does',
    protocol: 'exact-detector',
    settings: { retryMs: 15_000 },
    flags: ['--partition', '--duplicate', '10%', '--pause', 'n2'],
    truths: {
      'after:partition/convergence_ms.max': afterTimer(1000),
      // The pause ends at 12 s, within the partition.
      'after:pause/convergence_ms.max': afterTimer(1000),
      'after:duplicate/convergence_ms.max': 0,
      'convergence_ms.count': 4,
    },
  },
  {
    name: 'a false positive is never refuted',
    protocol: 'exact-detector',
    settings: { mistakeAtMs: 5000 },
    truths: {
      'convergence_ms.max': neverAfter(20_000),
      'views_convergence_ms.max': neverAfter(20_000),
      channels_unequal: 1,
    },
  },
  {
    name: 'reliable broadcasts arrive 400 ms after a partition',
    protocol: 'exact-repair',
    flags: ['--partition', '--time', '5s'],
    isAlsoReal: true,
    truths: { 'convergence_ms.max': [400.5, 412], 'broadcasts_convergence_ms.max': [400.5, 412] },
  },
  {
    name: 'reliable broadcasts never arrive',
    protocol: 'exact-repair',
    settings: { repairMs: 0 },
    flags: ['--partition'],
    truths: { 'after:load/broadcasts_convergence_ms.max': neverAfter(20_000), channels_unequal: 1 },
  },
  {
    name: 'a protocol that does not claim convergence has no sample',
    protocol: 'exact-broadcast',
    flags: ['--partition'],
    truths: { 'convergence_ms.max': 'not due', channels_unequal: 'not due' },
  },
];
