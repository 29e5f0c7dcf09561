/** Labels for the faults of a recording, whether the user injected them or they come from a stored run's plan. */

import { kindOf } from '../../../nemesis/registry.ts';
import { type PartitionLine, type Position, sidesOf } from '../../../reports/circle/circle.ts';
import { formatDuration } from '../../../util/format.ts';
import { nameList } from '../../../util/member-names.ts';
import { HOUR_MS } from '../../../util/time-units.ts';
import type { PlaybackFault, Recording } from './recording.ts';
import { CLOCK_SKEW_MS, isActiveAt, type UserAction } from './scenario-spec.ts';

/** A member list with more parts than this is shown as a count. */
const MAX_LISTED_NAMES = 4;

/** Formats ms as seconds, with a non-breaking space before the unit. */
export const seconds = (ms: number, digits = 1): string => `${(ms / 1000).toFixed(digits)}\u00a0s`;

export function namesOf(members: readonly string[], list: readonly number[]): string {
  const names = list.map((index) => members[index] ?? '');
  return nameList(names, MAX_LISTED_NAMES, `${list.length.toLocaleString('en')} members`);
}

/** Returns the suffix that says which run a heading refers to when two are shown. */
export const runSuffix = ({ comparison }: Recording): string =>
  comparison === undefined ? '' : ` (${comparison.titles[0]})`;

/** Formats a partition as `n1–n4 | n5–n7`, with `⇥` for the blocked direction of a one-way partition. */
export function sidesText(
  members: readonly string[],
  { sides, oneWay }: Pick<PartitionLine, 'sides' | 'oneWay'>,
): string {
  const inOrder = oneWay ? sides : sides.toSorted(([a = 0], [b = 0]) => a - b);
  return inOrder.map((side) => namesOf(members, side)).join(oneWay ? ' ⇥ ' : ' | ');
}

const FAULT_TYPES = { cut: 'partition', kill: 'kill', pause: 'pause', lie: 'byzantine', clock: 'clock-skew' } as const;

/** Formats a clock offset, such as `1 h back`. */
export function clockText(errorMs: number): string {
  const ms = Math.abs(errorMs);
  return `${ms % HOUR_MS === 0 ? `${ms / HOUR_MS} h` : formatDuration(ms)} ${errorMs < 0 ? 'back' : 'ahead'}`;
}

/**
 * Converts a user action (`cut`: partition; `lie`: Byzantine) to a fault interval. A member that is still Byzantine at
 * the end of the load stays Byzantine.
 */
export function intervalOfAction(action: UserAction, positions: readonly Position[], loadMs: number): PlaybackFault {
  const { atMs } = action;
  const untilMs = action.type === 'lie' && action.untilMs >= loadMs ? Number.POSITIVE_INFINITY : action.untilMs;
  const strength = action.type === 'clock' ? clockText(CLOCK_SKEW_MS) : '';
  const fault = { kind: FAULT_TYPES[action.type], atMs, untilMs, strength };
  if (action.type !== 'cut') return { ...fault, members: [action.member] };
  const { a, b, oneWay } = action;
  return { ...fault, members: [], partition: { a, b, oneWay, sides: sidesOf(action, positions) } };
}

const FAULT_WORDS: Readonly<Record<string, string>> = {
  kill: 'killed',
  'host-failure': 'down',
  pause: 'paused',
  byzantine: 'Byzantine',
};

export function faultTitle(members: readonly string[], fault: PlaybackFault): string {
  const { kind, partition, members: targets, strength } = fault;
  if (kind === 'clock-skew' && targets.length > 0) return clocksText(members, fault);
  if (partition !== undefined)
    return `${partition.oneWay ? 'one-way partition' : 'partition'} ${sidesText(members, partition)}`;
  const parts = [FAULT_WORDS[kind] ?? kind, namesOf(members, targets), strength && `(${strength})`];
  return parts.filter((part) => part !== '').join(' ');
}

type Transitions = readonly [begins: string, ends: string];

const TRANSITION_TEXTS: Readonly<Record<string, Transitions>> = {
  kill: ['is killed', 'restarts'],
  'host-failure': ['loses its host', 'restarts'],
  pause: ['is paused', 'resumes'],
  byzantine: ['starts spreading false suspicions', 'stops spreading false suspicions'],
};

/** Describes a clock skew, such as `the clock of n1 is 1 h back`. */
export function clocksText(
  members: readonly string[],
  { members: targets, strength }: PlaybackFault,
  singularVerb = 'is',
  pluralVerb = 'are',
): string {
  if (targets.length === members.length) return `all clocks ${pluralVerb} ${strength}`;
  const whose = namesOf(members, targets);
  return targets.length === 1
    ? `the clock of ${whose} ${singularVerb} ${strength}`
    : `the clocks of ${whose} ${pluralVerb} ${strength}`;
}

/** Returns the texts for the start and the end of a fault. */
export function transitionTexts(members: readonly string[], fault: PlaybackFault): Transitions {
  if (fault.partition !== undefined) return ['the network is partitioned', 'the partition heals'];
  if (fault.kind === 'clock-skew' && fault.members.length > 0)
    return [clocksText(members, fault, 'goes', 'go'), clocksText(members, { ...fault, strength: 'back to normal' })];
  const texts = fault.members.length === 1 ? TRANSITION_TEXTS[fault.kind] : undefined;
  const who = texts === undefined ? faultTitle(members, fault) : namesOf(members, fault.members);
  const [begins, ends] = texts ?? ['begins', 'ends'];
  return [`${who} ${begins}`, `${who} ${ends}`];
}

/** Whether the member is Byzantine (accuses others falsely) at this time. */
export function isByzantineAt({ faults }: Pick<Recording, 'faults'>, member: number, ms: number): boolean {
  return faults.some((fault) => fault.kind === 'byzantine' && fault.members.includes(member) && isActiveAt(fault, ms));
}

export function hasClockSkew({ faults }: Pick<Recording, 'faults'>, member: number, ms: number): boolean {
  return faults.some((fault) => isClockFault(fault) && fault.members.includes(member) && isActiveAt(fault, ms));
}

export const isClockFault = ({ kind }: PlaybackFault): boolean => kindOf({ type: kind }).clock !== undefined;
