/** Known truths for the metrics of membership. They follow from the head of exact-detector.mjs and the plan. */
import type { Plan } from '../../../domain/model/plan.ts';
import type { Calibration } from './calibration.testkit.ts';

const protocol = 'exact-detector';
const MEMBERS = 5;
const BEAT_MS = 100;
const TIMEOUT_MS = 3000;
const MAX_LATENCY_MS = 1;
/** The time that a simulated member takes to start. */
const BOOT_MS = 5;
/** A flaw that outlasts every run. */
const FOREVER_MS = 3_600_000;

type Range = readonly [low: number, high: number];

const detectionAfter = (timeoutMs: number): Range => [timeoutMs - BEAT_MS, timeoutMs + MAX_LATENCY_MS];
/** After a link opens, the next heartbeat arrives within one interval. */
const nextHeartbeatPlus = (ms: number): Range => [ms, ms + BEAT_MS + MAX_LATENCY_MS];

function faultOf({ faults: [fault] }: Plan): { readonly atMs: number; readonly untilMs: number } {
  if (fault === undefined) throw new Error('the plan has no fault');
  return fault;
}

const downtimeMs = (plan: Plan): number => faultOf(plan).untilMs - faultOf(plan).atMs + BOOT_MS;

/** A run whose views never agree ends at its deadline, or with the first poll after it. */
function untilDeadline({ closing }: Plan, fromMs: number): { readonly neverWithin: Range } {
  const ms = closing.healAtMs + closing.deadlineMs - fromMs;
  return { neverWithin: [ms, ms + closing.pollEveryMs] };
}

const onePerMemberHour = ({ closing }: Plan, downMs = 0): number =>
  3_600_000 / (MEMBERS * (closing.healAtMs - BOOT_MS) - downMs);

const NO_MISTAKES = { false_deaths_per_member_hour: 0, false_suspicions_per_member_hour: 0 };

const FLAWLESS_WHEN_SEPARATED = [
  ...['halves', 'one-way', 'ring', 'bridge', 'few', 'all'].map((shape) => ['--partition', shape]),
  ['--pause', '2'],
  ['--loss', '0.95'],
  ['--partition', '--pause', '--kill'],
  // The timeout expires just after the partition has ended.
  ['--partition', '--fault-every', '6010ms', '--fault-for', '2950ms'],
].map((flags): Calibration => ({ name: `no mistake with ${flags.join(' ')}`, protocol, flags, truths: NO_MISTAKES }));

export const MEMBERSHIP_CALIBRATIONS: readonly Calibration[] = [
  {
    name: 'no flaw and no fault',
    protocol,
    truths: {
      ...NO_MISTAKES,
      'detection_ms.max': 'not due',
      'first_detection_ms.max': 'not due',
      unnoticed_death_ms: 'not due',
      'return_ms.max': 'not due',
      'refutation_ms.max': 'not due',
      'merge_ms.max': 'not due',
      'wrong_views_ms.max': 'not due',
    },
  },
  {
    name: 'no flaw, one crash',
    protocol,
    flags: ['--kill', 'n3'],
    truths: {
      ...NO_MISTAKES,
      'detection_ms.count': 4,
      'detection_ms.min': detectionAfter(TIMEOUT_MS),
      'detection_ms.max': detectionAfter(TIMEOUT_MS),
      'first_detection_ms.max': detectionAfter(TIMEOUT_MS),
      'return_ms.max': [0.5, MAX_LATENCY_MS],
      'refutation_ms.max': 'not due',
    },
  },
  {
    name: 'one observer is 1 s slower, rejoin takes 700 ms, and one mistake lasts 2 s',
    protocol,
    settings: { slowMs: 1000, readmitMs: 700, mistakeAtMs: 4000, suspectForMs: 500, mistakeForMs: 2000 },
    flags: ['--kill', 'n3', '--time', '10s'],
    isAlsoReal: true,
    truths: {
      'detection_ms.count': 4,
      'detection_ms.p50': detectionAfter(TIMEOUT_MS),
      'detection_ms.max': detectionAfter(TIMEOUT_MS + 1000),
      'first_detection_ms.max': detectionAfter(TIMEOUT_MS),
      unnoticed_death_ms: 0,
      'return_ms.count': 4,
      'return_ms.p50': [700, 700 + MAX_LATENCY_MS],
      // n3 is down during the mistake.
      'refutation_ms.count': 3,
      'refutation_ms.p50': 2000,
      false_suspicions_per_member_hour: (plan) => onePerMemberHour(plan, downtimeMs(plan)),
      false_deaths_per_member_hour: (plan) => onePerMemberHour(plan, downtimeMs(plan)),
      flaps_per_member_hour: (plan) => onePerMemberHour(plan, downtimeMs(plan)),
    },
  },
  {
    name: 'recovery from a partition takes 700 ms',
    protocol,
    settings: { timeoutMs: 2000, readmitMs: 700 },
    flags: ['--partition', '--time', '8s'],
    isAlsoReal: true,
    truths: {
      ...NO_MISTAKES,
      'partition_detection_ms.count': 12,
      'partition_detection_ms.p50': detectionAfter(2000),
      'merge_ms.count': 1,
      'merge_ms.max': nextHeartbeatPlus(700),
      partitions_unmerged: 0,
      flaps_per_member_hour: 0,
      // Two members on one side and three on the other, in both directions.
      'refutation_ms.count': 12,
      'refutation_ms.p50': nextHeartbeatPlus(700),
      'wrong_views_ms.count': 1,
      'during:partition/wrong_views_ms.max': [2000 - BEAT_MS + 700, 2000 + 700 + BEAT_MS + 2 * MAX_LATENCY_MS],
      'bystander_wrong_views_ms.max': 0,
    },
  },
  {
    name: 'three of four observers never detect a crash',
    protocol,
    settings: { blind: 3 },
    flags: ['--kill', 'n2'],
    truths: {
      'detection_ms.count': 4,
      'detection_ms.never': 3,
      'detection_ms.min': detectionAfter(TIMEOUT_MS),
      'detection_ms.p50': (plan) => ({ neverWithin: downtimeMs(plan) }),
      'first_detection_ms.max': detectionAfter(TIMEOUT_MS),
      unnoticed_death_ms: downtimeMs,
    },
  },
  {
    name: 'nobody detects a crash',
    protocol,
    settings: { blind: 5 },
    flags: ['--kill', 'n2'],
    truths: { 'first_detection_ms.max': (plan) => ({ neverWithin: downtimeMs(plan) }) },
  },
  {
    name: 'one observer of a host failure is 1 s slower',
    protocol,
    settings: { slowMs: 1000 },
    flags: ['--host-failure', 'n3'],
    truths: {
      ...NO_MISTAKES,
      'detection_ms.count': 4,
      'detection_ms.min': detectionAfter(TIMEOUT_MS),
      'detection_ms.max': detectionAfter(TIMEOUT_MS + 1000),
      'partition_detection_ms.max': 'not due',
      'return_ms.max': [0.5, MAX_LATENCY_MS],
    },
  },
  {
    name: 'two observers never detect an isolated member',
    protocol,
    settings: { blind: 2 },
    flags: ['--partition', 'n2'],
    truths: {
      'partition_detection_ms.count': 8,
      'partition_detection_ms.never': 2,
      'partition_detection_ms.min': detectionAfter(TIMEOUT_MS),
      'partition_detection_ms.max': (plan) => ({ neverWithin: faultOf(plan).untilMs - faultOf(plan).atMs }),
    },
  },
  {
    name: 'a bridge leaves every member reachable',
    protocol,
    flags: ['--partition', 'bridge'],
    truths: { 'partition_detection_ms.max': 'not due' },
  },
  {
    name: 'nobody detects a permanent crash',
    protocol,
    settings: { blind: 5, failAtMs: 5000 },
    truths: {
      unnoticed_death_ms: ({ closing }) => {
        const loadMs = closing.healAtMs - 5000 - BOOT_MS;
        return { neverWithin: [loadMs, loadMs + closing.deadlineMs + closing.pollEveryMs] };
      },
    },
  },
  {
    name: 'all observers are partitioned from the crashed member',
    protocol,
    flags: ['--kill', 'n2', '--partition', 'n2'],
    truths: {
      'partition_detection_ms.max': detectionAfter(TIMEOUT_MS),
      'detection_ms.max': 'not due',
      'first_detection_ms.max': 'not due',
      unnoticed_death_ms: 'not due',
    },
  },
  {
    name: 'a restarted member is never listed again',
    protocol,
    settings: { readmitMs: FOREVER_MS },
    flags: ['--kill', 'n2'],
    truths: {
      ...NO_MISTAKES,
      'return_ms.never': 4,
      'return_ms.min': (plan) => untilDeadline(plan, faultOf(plan).untilMs + BOOT_MS),
    },
  },
  {
    name: 'one mistake of 2 s',
    protocol,
    settings: { mistakeAtMs: 5000, mistakeForMs: 2000 },
    truths: {
      'refutation_ms.count': 4,
      'refutation_ms.min': 2000,
      'refutation_ms.max': 2000,
      false_deaths_per_member_hour: onePerMemberHour,
      false_suspicions_per_member_hour: onePerMemberHour,
    },
  },
  {
    name: 'one mistake that is never refuted',
    protocol,
    settings: { mistakeAtMs: 5000 },
    truths: {
      'refutation_ms.never': 4,
      'refutation_ms.min': (plan) => untilDeadline(plan, 5000 + BOOT_MS),
      false_deaths_per_member_hour: onePerMemberHour,
      flaps_per_member_hour: 0,
    },
  },
  {
    name: 'one mistake within one side of a partition',
    protocol,
    settings: { mistakeAtMs: 9000, mistakeForMs: 2000 },
    flags: ['--partition', 'n4,n5'],
    truths: {
      false_deaths_per_member_hour: onePerMemberHour,
      'refutation_ms.max': 2000,
      'merge_ms.max': nextHeartbeatPlus(0),
      'bystander_wrong_views_ms.max': 2000,
    },
  },
  {
    name: 'a mistake within one side of a partition is never refuted',
    protocol,
    settings: { mistakeAtMs: 9000 },
    flags: ['--partition', 'n4,n5'],
    truths: { 'bystander_wrong_views_ms.max': (plan) => untilDeadline(plan, 9000 + BOOT_MS) },
  },
  {
    name: 'a partition never recovers',
    protocol,
    settings: { readmitMs: FOREVER_MS },
    flags: ['--partition'],
    truths: {
      ...NO_MISTAKES,
      'merge_ms.max': (plan) => untilDeadline(plan, faultOf(plan).untilMs),
      'wrong_views_ms.max': (plan) => {
        const [low, high] = untilDeadline(plan, faultOf(plan).untilMs - TIMEOUT_MS).neverWithin;
        return { neverWithin: [low - BEAT_MS, high + MAX_LATENCY_MS] };
      },
      partitions_unmerged: 1,
    },
  },
  ...FLAWLESS_WHEN_SEPARATED,
];
