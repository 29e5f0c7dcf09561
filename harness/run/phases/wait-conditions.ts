/**
 * Decides, after each poll, whether a healed run keeps waiting before its final read. To wait for something else, add
 * an entry to CONDITIONS. It can read the checkers' facts in `quiescence.context.facts`.
 */
import type { QuiescenceOptions } from '../../../domain/model/plan.ts';
import type { QuiescenceDetector } from '../quiescence.ts';

/** Views must agree in this many consecutive polls. */
export const STEADY_POLLS = 2;
/** Faults are removed a moment after the heal. */
const RESPONSE_MARGIN_MS = 1000;

/** What is known after a poll. Times are in ms since the start of the run, unless their names say otherwise. */
export interface WaitState {
  /** Behind the cluster's clock by the time that stalls of the host took since the heal. So is `sinceHealMs`. */
  readonly nowNs: number;
  readonly healedAtMs: number;
  readonly sinceHealMs: number;
  readonly limits: Pick<QuiescenceOptions, 'deadlineMs' | 'pollEveryMs' | 'watchMs'>;
  /** How long after the heal a member was last seen starting. */
  readonly startingMs: number;
  /** How long after the heal the run's deadline began to count. */
  readonly deadlineFromMs: number;
  /** In how many consecutive polls all members were up and agreed, with no operation open. */
  readonly steadyPolls: number;
  /** For each process of a real system that should respond and does not: since when. */
  readonly silentSinceMs: readonly number[];
  /** Members may yet react to a fault that they have not detected. */
  readonly isReactionPending: boolean;
  /** How long a process may take to respond. */
  readonly responseBoundMs: number;
  /** How long after the heal a member was last within its grace period. */
  readonly graceMs?: number;
  /** What the history shows so far. Its `context.facts` are those of the checkers. */
  readonly quiescence: Pick<
    QuiescenceDetector,
    | 'context'
    | 'minWaitMs'
    | 'missingEvidence'
    | 'isBroadcastMissing'
    | 'isDeliveryPending'
    | 'isEpochPending'
    | 'isGhostPending'
    | 'isRestartPending'
  >;
}

interface WaitCondition<Reason extends string = string> {
  readonly reason: Reason;
  /** For the progress line. */
  readonly text: string;
  isPending(state: WaitState): boolean;
  /** Whether its time is up, so that the run goes on without it. */
  isOverdue(state: WaitState): boolean;
  /** While the run waits for this, the run's deadline starts over. */
  readonly restartsDeadline?: true;
}

/** Whether the run's deadline has passed, which most conditions share. */
export function isPastDeadline(state: Pick<WaitState, 'sinceHealMs' | 'deadlineFromMs' | 'limits'>): boolean {
  return state.sinceHealMs - state.deadlineFromMs >= state.limits.deadlineMs;
}

/**
 * Whether a silent process has had its time. One that keeps failing and recovering gets it until twice the deadline.
 */
export function isResponseOverdue(
  {
    nowNs,
    healedAtMs,
    graceMs = 0,
    limits,
    responseBoundMs,
  }: Pick<WaitState, 'nowNs' | 'graceMs' | 'healedAtMs' | 'limits' | 'responseBoundMs'>,
  silentSinceMs: number,
): boolean {
  const fromMs = Math.min(Math.max(silentSinceMs, healedAtMs), healedAtMs + graceMs + 2 * limits.deadlineMs);
  return nowNs / 1e6 - fromMs > responseBoundMs + RESPONSE_MARGIN_MS;
}

const hasAgreed = ({ steadyPolls }: WaitState): boolean => steadyPolls >= STEADY_POLLS;
const isWithinBounds = ({ sinceHealMs, quiescence }: WaitState): boolean => sinceHealMs < quiescence.minWaitMs;

/** The progress line names the first that holds. */
const CONDITIONS = [
  {
    // A process of a real system does not respond.
    reason: 'response',
    text: 'waiting for a member that does not respond',
    isPending: ({ silentSinceMs }) => silentSinceMs.length > 0,
    isOverdue: (state) => state.silentSinceMs.every((sinceMs) => isResponseOverdue(state, sinceMs)),
  },
  {
    // All else is over, but a member lacks a broadcast that its protocol need not deliver. It may still arrive.
    reason: 'broadcasts',
    text: 'waiting for undelivered broadcasts',
    isPending: (state) => hasAgreed(state) && !isWithinBounds(state) && state.quiescence.isBroadcastMissing,
    // A member that restarted at the heal came up at most one poll after it was last seen starting.
    isOverdue: ({ sinceHealMs, startingMs, limits: { watchMs, pollEveryMs } }) =>
      watchMs === undefined || sinceHealMs - startingMs > watchMs + pollEveryMs,
    restartsDeadline: true,
  },
  {
    // A member has yet to deliver a reliable broadcast.
    reason: 'broadcasts',
    text: 'waiting for undelivered broadcasts',
    isPending: ({ quiescence }) => quiescence.isDeliveryPending,
    isOverdue: isPastDeadline,
  },
  {
    reason: 'agreement',
    text: 'waiting until all members agree',
    isPending: (state) => !hasAgreed(state),
    isOverdue: isPastDeadline,
  },
  {
    // A checker lacks the outcome of an API call.
    reason: 'calls',
    text: 'waiting for API calls and their messages',
    isPending: (state) => state.quiescence.missingEvidence === 'calls' && isWithinBounds(state),
    isOverdue: isPastDeadline,
  },
  {
    // Aggregation has not completed an epoch since the heal.
    reason: 'epoch',
    text: 'waiting for a fresh cluster-wide average',
    isPending: (state) =>
      (state.quiescence.missingEvidence === 'epoch' || state.quiescence.isEpochPending) && isWithinBounds(state),
    isOverdue: isPastDeadline,
  },
  {
    // The protocols still have time for a detection or a delivery.
    reason: 'bounds',
    text: 'waiting out the time bounds',
    isPending: isWithinBounds,
    isOverdue: isPastDeadline,
  },
  {
    reason: 'reaction',
    text: 'watching for a late reaction to the last fault',
    isPending: ({ isReactionPending }) => isReactionPending,
    isOverdue: isPastDeadline,
  },
  {
    // A view lists a departed member. That is pending only until the protocol's retention time has passed.
    reason: 'retention',
    text: 'waiting until departed members are forgotten',
    isPending: ({ quiescence, nowNs }) => quiescence.isGhostPending(nowNs),
    isOverdue: () => false,
  },
  {
    // A restarted program may crash again. It is watched only for a limited time after its start.
    reason: 'restart',
    text: 'watching restarted members for a crash',
    isPending: ({ quiescence, nowNs }) => quiescence.isRestartPending(nowNs),
    isOverdue: () => false,
  },
] as const satisfies readonly WaitCondition[];

type PollReason = (typeof CONDITIONS)[number]['reason'];

const conditions: readonly WaitCondition<PollReason>[] = CONDITIONS;

const LATER_PHASES = {
  reads: 'waiting until all keys can be read',
  idle: 'waiting for the return to idle',
  coverage: 'sending the final broadcasts',
  service: 'waiting for a member that does not serve clients',
};

/** What keeps a run going after the heal: a condition, or one of the phases after the first final read. */
export type WaitReason = PollReason | keyof typeof LATER_PHASES;

/** Returns the text for the progress line, and whether the run's deadline ends the wait. */
export function describeWait(reason: WaitReason): { readonly text: string; readonly endsByDeadline: boolean } {
  const own = conditions.filter((one) => one.reason === reason);
  const text = own[0]?.text ?? LATER_PHASES[reason as keyof typeof LATER_PHASES];
  return { text, endsByDeadline: reason === 'reads' || own.some(({ isOverdue }) => isOverdue === isPastDeadline) };
}

export interface Wait {
  readonly reason: PollReason;
  readonly restartsDeadline: boolean;
}

/** Returns what the run waits for, or undefined if it is time for the final read. */
export function decideWait(state: WaitState): Wait | undefined {
  const holds = ({ isOverdue, isPending }: WaitCondition): boolean => !isOverdue(state) && isPending(state);
  const reason = conditions.find(holds)?.reason;
  return reason && { reason, restartsDeadline: conditions.some((one) => one.restartsDeadline && holds(one)) };
}
