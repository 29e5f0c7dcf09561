/** The steps of the standard scenarios. Each repeats one kind of fault, since weak signals drown in a mix. Pure. */
import type { FaultStep, Step } from '../../../library/types.ts';
import type { Pace } from './pace.ts';

/** Enough for several rounds of an election. */
const FAILOVER_PERIODS = 20;

/** The repetitions among which a time limit chooses, beside those below. The fewest have each shape and three checks. */
const COUNTS: Readonly<Record<string, readonly number[]>> = {
  partition: [10, 15],
  bridge: [4, 5],
  'brief-isolation': [6, 8, 12],
  connections: [6],
  crash: [3, 9, 12],
  'clock-skew': [3, 8, 12],
  'rolling-restart': [2, 6, 8, 12],
  'join-leave': [4],
};

const isRepeat = (step: Step): step is Extract<Step, { readonly steps: unknown }> =>
  typeof step === 'object' && 'repeat' in step;

/** Returns the repetitions that a standard scenario has, and those that it may have. */
export function countsOf(name: string, steps: readonly Step[] = []): { usual: number; counts: number[] } {
  const usual = steps.find(isRepeat)?.repeat ?? 1;
  const others = steps.some(isRepeat) ? (COUNTS[name.replace(/^repeated-/, '')] ?? []) : [];
  return { usual, counts: [usual, ...others].sort((a, b) => a - b) };
}

export const withCount = (steps: readonly Step[], repeat: number): Step[] =>
  steps.map((step) => (isRepeat(step) ? { ...step, repeat } : step));

const time = (ms: number): string => (ms > 0 && ms < 1000 ? `${Math.ceil(ms)}ms` : `${Math.round(ms / 100) / 10}s`);
const range = (unitMs: number, from: number, to: number): string => `${time(from * unitMs)}..${time(to * unitMs)}`;

/** The random sleep keeps the faults from meeting the same phase of the members' timers each time. */
const repeated = (repeat: number, maxSleepMs: number, ...steps: Step[]): Step => ({
  repeat,
  steps: [{ sleep: range(maxSleepMs, 0, 1) }, ...steps, 'check'],
});

const inTurn = (...branches: Step[]): Step => ({ inTurn: branches });

/** Lets a fault last until the others have noticed it. The deadline leaves room for a build that is much slower. */
const noticed = ({ detectionMs, periodMs }: Pace): Step =>
  detectionMs === undefined
    ? { sleep: range(periodMs, 1.5, 2.5) }
    : { until: 'detected', within: `${Math.ceil((2 * detectionMs) / 1000)}s`, onTimeout: 'continue' };

/** Replaces the waits at these positions by a sleep that outlasts `ms`. */
export function withSleeps(steps: readonly Step[], positions: readonly string[], ms: number, outer = ''): Step[] {
  return steps.map((step, index) => {
    const position = `${outer}${index + 1}`;
    const inner = (list: readonly Step[]): Step[] => withSleeps(list, positions, ms, `${position}.`);
    if (positions.includes(position)) return { sleep: range(ms, 1.2, 1.5) };
    if (Array.isArray(step)) return inner(step);
    if (isRepeat(step)) return { ...step, steps: inner(step.steps) };
    return typeof step === 'object' && 'inTurn' in step ? inTurn(...inner(step.inTurn)) : step;
  });
}

export function partitions(pace: Pace): Step[] {
  const shapes = inTurn(
    [{ partition: 'one' }, noticed(pace)],
    [{ partition: 'halves' }, { loss: '10%' }, noticed(pace)],
    [{ partition: 'one-way' }, noticed(pace)],
    { partition: 'one', for: range(pace.periodMs, 0.3, 1) },
    // An isolated member can take longer to give up on all others than they take to give up on it.
    [{ partition: 'one' }, noticed(pace), { sleep: range(pace.periodMs, 1, 3) }],
  );
  return [repeated(5, pace.longestPeriodMs, shapes, 'heal')];
}

/** Followers may send nothing to each other, so the link that is cut is one of the leader's. */
export function bridges({ periodMs, mainTarget }: Pace): Step[] {
  const partition = mainTarget === undefined ? 'bridge' : { between: [mainTarget, 'one'] as const };
  // Only the warnings that the old build logs at all are compared by rate, so one isolation shows them. It has no
  // `check`, since one recovery in each cluster would take many clusters to compare.
  const isolation = { partition: 'one', for: time(periodMs) };
  return [repeated(3, periodMs / 2, { partition, for: time(5 * periodMs) }), isolation];
}

export const isolations = ({ role, shortestTimeoutMs }: Pace): Step[] => [
  repeated(4, shortestTimeoutMs, { partition: role, for: range(shortestTimeoutMs, 0.6, 1.2) }),
];

/** The long fault comes twice, since members that connect only at times may miss one. */
export function brokenConnections({ periodMs }: Pace): Step[] {
  const brief = (tcpFault: string): Step => ({ tcpFault, for: time(periodMs / 2) });
  return [
    repeated(4, periodMs / 2, inTurn({ tcpFault: true, for: time(4 * periodMs) }, brief('reset,3'), brief('flap'))),
  ];
}

export function crashes(pace: Pace, awaitsFailover = false): Step[] {
  const { detectionMs, periodMs, role, mainTarget = 'one' } = pace;
  const failover: Step[] = [
    ...(detectionMs === undefined ? [] : [noticed(pace)]),
    { until: `new ${role}`, within: time(FAILOVER_PERIODS * periodMs), onTimeout: 'continue' },
  ];
  const kinds = inTurn(
    [{ kill: mainTarget }, ...(awaitsFailover ? failover : [noticed(pace)])],
    [{ kill: 'one' }, noticed(pace), { sleep: range(periodMs, 0, 0.5) }],
    // Peers back off from a member that stays down.
    [{ kill: 'one' }, noticed(pace), { sleep: range(periodMs, 1, 3) }],
  );
  return [repeated(6, periodMs, kinds, 'heal')];
}

export const hostFailures = (pace: Pace): Step[] => [
  repeated(3, pace.periodMs / 2, { hostFailure: pace.mainTarget ?? 'one' }, noticed(pace), 'heal'),
];

/** Each outage outlasts the members' leases or sessions. */
export function outagesOf(dependency: string, { periodMs, detectionMs = 3 * periodMs }: Pace): Step[] {
  const length = range(detectionMs, 1, 1.5);
  const outages = inTurn(
    { kill: dependency, for: length },
    { partition: { between: [dependency, 'one'] }, for: length },
    { pause: dependency, for: length },
  );
  return [repeated(3, periodMs / 2, outages)];
}

export function secondFaults(pace: Pace): Step[] {
  const { periodMs } = pace;
  const length = range(periodMs, 0.2, 2);
  const second = inTurn(
    { kill: 'first', for: length },
    { kill: 'one except first', for: length },
    { partition: 'first', for: length },
    [{ partition: 'halves' }, noticed(pace), 'heal'],
  );
  const first = { kill: 'one', as: 'first', for: length };
  return [repeated(4, periodMs / 2, first, { until: 'ready', of: 'first' }, second)];
}

export function clockSkews({ periodMs }: Pace): Step[] {
  const skews = ['+500ms', '-500ms'].map((clockSkew) => ({ clockSkew, at: 'one', for: range(periodMs, 0.2, 1) }));
  return [repeated(4, periodMs / 4, inTurn(...skews))];
}

/** The holder of a role has more to do when it stops. Only the rollout goes on as soon as a member is ready. */
export function restarts({ periodMs, mainTarget }: Pace, hasNewAddresses: boolean): Step[] {
  const stop = (kind: keyof FaultStep): Step => ({ [kind]: mainTarget ?? 'one', for: range(periodMs, 0.1, 0.5) });
  const each = hasNewAddresses ? inTurn(stop('restart'), stop('replace')) : stop('restart');
  return [repeated(4, periodMs / 2, each), { rollout: 'same-address' }, 'check'];
}

const leaves = ({ periodMs }: Pace): Step =>
  repeated(3, periodMs / 2, { leave: 'guest', for: range(periodMs, 0.1, 1) });

export const rejoins = (pace: Pace): Step[] => [{ pick: `one except ${pace.firstMember}`, as: 'guest' }, leaves(pace)];

export function resizes(pace: Pace): Step[] {
  const [add, remove] = [{ add: 1, as: 'guest' }, { remove: 'guest' }];
  return pace.canLeave
    ? [add, 'check', leaves(pace), remove, 'check']
    : [repeated(2, pace.periodMs / 2, add, 'check', remove)];
}
