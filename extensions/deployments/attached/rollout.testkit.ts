/** Test support: reads what a stored run did in a rollout. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HistoryLine, MemberLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';

/** Returns the events of an undisturbed rollout of these members, in the format of `rolloutOf`. */
export const stepsOf = (members: readonly string[]): string[] =>
  members.flatMap((member) => ['terminate', 'stop', 'up', 'ready'].map((event) => `${event} ${member}`));

/**
 * `lines` and `events` are the member events from the first `terminate` until the final read. `verdicts` is keyed by
 * property.
 */
export function rolloutOf(directory: string) {
  const read = (file: string): string => readFileSync(join(directory, file), 'utf8');
  const history = read('history.jsonl')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as HistoryLine);
  const [end = 0] = history.flatMap((line) => (line.type === 'phase' && line.phase === 'final' ? line.time : []));
  const all = history
    .filter((line): line is MemberLine => line.type === 'member' && line.time < end)
    .sort((a, b) => a.time - b.time);
  const lines = all.slice(all.findIndex(({ event }) => event === 'terminate'));
  const { verdict, properties } = JSON.parse(read('verdict.json')) as RunVerdict;
  return {
    plan: JSON.parse(read('plan.json')) as Plan,
    lines,
    events: lines.map(({ event, member }) => `${event} ${member}`),
    verdict,
    verdicts: Object.fromEntries(properties.map((property) => [property.name, property.verdict])),
  };
}
