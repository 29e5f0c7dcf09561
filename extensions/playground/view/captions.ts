/**
 * Captions for the current playback time. Every sentence is computed from the recording; none is scripted for a scene.
 */

import { at } from '../../../reports/circle/at.ts';
import type { PartitionLine } from '../../../reports/circle/circle.ts';
import { ALIVE, DEAD, DOWN, LEFT, PAUSED, SUSPECT } from '../../../reports/circle/states.ts';
import { capitalize, formatNumber } from '../../../util/format.ts';
import { clocksText, isByzantineAt, namesOf, sidesText } from './fault-labels.ts';
import type { PlaybackState } from './playback-state.ts';
import { isActiveAt } from './scenario-spec.ts';

/** Before this time the members are still starting. */
const START_MS = 20;

/** Returns one or two sentences on the active faults and the state of the cluster. */
export function captionOf(playback: PlaybackState): string {
  if (playback.ms < START_MS) return 'The members are starting.';
  const { faults, tracksRumor } = playback.run;
  const started = faults.filter((fault) => fault.partition !== undefined && fault.atMs <= playback.ms);
  const active = started.findLast((fault) => isActiveAt(fault, playback.ms))?.partition;
  const last = active ?? started.at(-1)?.partition;
  const stateText = tracksRumor ? coverageText(playback) : viewsText(playback, last, active !== undefined);
  return [...activeFaultTexts(playback, active), stateText].filter((text) => text !== '').join(' ');
}

function coverageText({ views, n, run }: PlaybackState): string {
  if (run.itemKind === undefined) return 'This history has no membership views, rumours or writes to show.';
  const informed = views.reduce((sum, has) => sum + has, 0);
  const what = run.itemKind === 'write' ? 'the first write' : 'received the rumour';
  if (informed === 0) return `Nobody has ${what} yet.`;
  if (informed === n) return `All ${formatNumber(n)} have ${what}.`;
  return `${formatNumber(informed)} of ${formatNumber(n)} ${informed === 1 ? 'has' : 'have'} ${what}.`;
}

/** Describes the faults that are active now. */
function activeFaultTexts(playback: PlaybackState, partition: PartitionLine | undefined): string[] {
  const { run, ms } = playback;
  const who = (list: readonly number[], singular: string, plural: string): string[] =>
    list.length === 0 ? [] : [`${namesOf(run.members, list)} ${list.length === 1 ? singular : plural}.`];
  const byzantine = Array.from(playback.truth.keys()).filter((member) => isByzantineAt(run, member, ms));
  const hung = (run.hungSinceMs ?? []).flatMap((sinceMs, member) => (ms >= sinceMs ? member : []));
  const clocks = run.faults.filter(
    (fault) => fault.kind === 'clock-skew' && fault.members.length > 0 && isActiveAt(fault, ms),
  );
  return [
    ...clocks.map((fault) => `${capitalize(clocksText(run.members, fault))}.`),
    ...(partition === undefined ? [] : [partitionText(run.members, partition)]),
    ...who(
      playback.membersIn(DOWN).filter((member) => !hung.includes(member)),
      'is down',
      'are down',
    ),
    ...who(hung, 'is running, not responding', 'are running, not responding'),
    ...who(playback.membersIn(PAUSED), 'is paused', 'are paused'),
    ...who(byzantine, 'is spreading false suspicions', 'are spreading false suspicions'),
  ];
}

function partitionText(members: readonly string[], partition: PartitionLine): string {
  if (!partition.oneWay) return `Partition: ${sidesText(members, partition)}.`;
  const [from, to] = partition.sides;
  return `Messages from ${namesOf(members, from)} to ${namesOf(members, to)} are dropped.`;
}

/** Summarizes the members' views. `partition` is the most recent one, which is still active if `isPartitioned`. */
function viewsText(playback: PlaybackState, partition: PartitionLine | undefined, isPartitioned: boolean): string {
  const { n, statusCounts, run } = playback;
  const down = playback.membersIn(DOWN);
  if (partition !== undefined && fractionAcross(playback, partition.sides, [DEAD]) > 0.95) {
    return isPartitioned
      ? 'Each side marks the other dead.'
      : 'The partition has healed, but each side still marks the other dead.';
  }
  const falsePositives = playback.falsePositives();
  if (falsePositives.length > 0) {
    const who = falsePositives.length <= 2 ? namesOf(run.members, falsePositives) : `${falsePositives.length} of ${n}`;
    return `${who} ${falsePositives.length === 1 ? 'is' : 'are'} falsely marked dead.`;
  }
  const [crashed] = down;
  if (crashed !== undefined && down.length === 1) return detectionText(playback, crashed);
  if (partition !== undefined && fractionAcross(playback, partition.sides, [SUSPECT, DEAD]) > 0.9)
    return 'Each side suspects the other.';
  if (at(statusCounts, SUSPECT).some((count) => count > 0)) return 'Some members are suspected.';
  if (isPartitioned || playback.membersIn(PAUSED).length > 0) return 'No member has detected it.';
  if (down.length > 0) return '';
  const isFormed = at(statusCounts, ALIVE).every((count) => count === n - 1);
  return isFormed ? 'All members are up, and all views agree.' : 'The members are discovering each other.';
}

function detectionText({ statusCounts, n }: PlaybackState, crashed: number): string {
  const count = (state: number): number => at(at(statusCounts, state), crashed);
  const [detected, suspect, left] = [count(DEAD), count(SUSPECT), count(LEFT)];
  const others = n - 1;
  if (left > 0) return `${left} of ${others} list it as left.`;
  if (detected === others) return 'All others have detected it.';
  if (detected > 0) return `${detected} of ${others} ${detected === 1 ? 'has' : 'have'} detected it.`;
  return suspect > 0 ? `${suspect} of ${others} suspect it.` : 'No member has detected it.';
}

/** Returns the fraction of (observer, subject) pairs across the partition, both up, whose status is one of `states`. */
function fractionAcross(playback: PlaybackState, [a, b]: PartitionLine['sides'], states: readonly number[]): number {
  const isUp = (member: number): boolean => playback.truth[member] !== DOWN;
  const [left, right] = [a.filter(isUp), b.filter(isUp)];
  let matching = 0;
  for (const one of left) {
    for (const other of right) {
      matching +=
        Number(states.includes(playback.viewOf(one, other))) + Number(states.includes(playback.viewOf(other, one)));
    }
  }
  return left.length * right.length === 0 ? 0 : matching / (2 * left.length * right.length);
}
