/** A playground scenario: a cluster, and the faults that the user injects into it. */
import type { TimeWindow } from '../../../nemesis/contract/nemesis.ts';

/**
 * A fault that lasts until `untilMs` or the heal. A `cut` is a partition along the chord from `a` to `b`, in 1/3600
 * turns; `lie` makes a member Byzantine.
 */
export type UserAction =
  | { type: 'cut'; atMs: number; untilMs: number; a: number; b: number; oneWay: boolean }
  | { type: MemberActionType; atMs: number; untilMs: number; member: number };
export type MemberActionType = 'kill' | 'pause' | 'lie' | 'clock';

/** The offset that the `clock` action applies. */
export const CLOCK_SKEW_MS = -3_600_000;

export interface ScenarioSpec {
  readonly protocol: 'swim' | 'rumor' | 'textbook/swim';
  readonly nodes: number;
  readonly seed: string;
  readonly lossPercent: number;
  /** One-way latency. Jitter adds up to the same amount again. */
  readonly latencyMs: number;
  readonly timeMs: number;
  /** Overrides of the protocol's default settings. */
  readonly settings: Readonly<Record<string, number>>;
  /** A second protocol that gets the same faults, for comparison. */
  readonly beside?: ScenarioSpec['protocol'];
  readonly actions: readonly UserAction[];
}

/** Whether the scenario's protocol implements Byzantine behaviour. */
export const supportsByzantine = ({ protocol }: Pick<ScenarioSpec, 'protocol'>): boolean => protocol === 'swim';

export const isActiveAt = ({ atMs, untilMs }: TimeWindow, ms: number): boolean => atMs <= ms && ms < untilMs;

const matches = (action: UserAction, type: MemberActionType, member: number): boolean =>
  action.type !== 'cut' && action.type === type && action.member === member;

/**
 * Adds a fault on `member` from `ms` on, and ends or drops its other faults from then. Clock faults and partitions
 * (`cut`) are independent of the rest.
 */
export function startAction(scenario: ScenarioSpec, type: MemberActionType, member: number, ms: number): UserAction[] {
  const others = scenario.actions.flatMap((action): UserAction[] => {
    if (action.type === 'cut' || action.member !== member || (action.type === 'clock') !== (type === 'clock'))
      return [action];
    return action.atMs >= ms ? [] : [{ ...action, untilMs: Math.min(action.untilMs, ms) }];
  });
  return [...others, { type, atMs: ms, untilMs: scenario.timeMs, member }];
}

/** Ends the member's active fault of this type at `ms`. */
export function endAction(scenario: ScenarioSpec, type: MemberActionType, member: number, ms: number): UserAction[] {
  return scenario.actions.map((action) =>
    matches(action, type, member) && isActiveAt(action, ms) ? { ...action, untilMs: ms } : action,
  );
}
