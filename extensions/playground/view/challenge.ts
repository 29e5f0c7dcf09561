/** The challenge scene: split a cluster permanently with one short partition. */

import { DEAD } from '../../../reports/circle/states.ts';
import { namesOf, seconds } from './fault-labels.ts';
import { PlaybackState } from './playback-state.ts';
import type { Recording } from './recording.ts';
import type { ScenarioSpec } from './scenario-spec.ts';
import { CHALLENGE } from './scenes.ts';

const MAX_PARTITION_MS = 2000;

/**
 * Enforces the challenge's rules: the cluster is fixed, and only the last partition (`cut`) counts, capped at
 * `MAX_PARTITION_MS`.
 */
export function applyChallengeRules({ actions, seed }: ScenarioSpec): ScenarioSpec {
  const partitions = actions.filter(({ type }) => type === 'cut').slice(-1);
  const short = partitions.map((partition) => ({
    ...partition,
    untilMs: Math.min(partition.untilMs, partition.atMs + MAX_PARTITION_MS),
  }));
  return { ...CHALLENGE.scenario, seed, lossPercent: 0, actions: short };
}

/** Returns the result of the user's attempt, or undefined if there is no partition yet. */
export function challengeOutcome(run: Recording): { readonly isWon: boolean; readonly text: string } | undefined {
  const [fault] = run.faults;
  if (fault?.partition === undefined) return undefined;
  const end = new PlaybackState(run);
  end.seek(Number.POSITIVE_INFINITY);
  const [a, b] = fault.partition.sides;
  const across = a.flatMap((one) => b.flatMap((other) => [end.viewOf(one, other), end.viewOf(other, one)]));
  const dead = across.filter((status) => status === DEAD).length;
  if (dead > 0 && dead === across.length) {
    const sides = `${namesOf(run.members, a)} and ${namesOf(run.members, b)}`;
    const text = `${sides} still mark each other dead ${seconds(run.endMs - fault.untilMs)} after your partition healed.`;
    return { isWon: true, text };
  }
  const progress =
    dead === 0
      ? 'At the end, neither side marks the other dead.'
      : `At the end, ${dead} of ${across.length} view entries across your partition are “dead”; you need all of them.`;
  return { isWon: false, text: `${progress} Try another line, or another time.` };
}
