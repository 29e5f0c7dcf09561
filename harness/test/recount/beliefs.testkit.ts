/** What members list about each other, and what separates them. */
import type { Boot, Fault, Observed, Run, Span } from './run.testkit.ts';

export type Status = Observed<'status' | 'recall'>;

/** Returns a function that gives the status lines of one process about a member, in order. */
export function statusesOf(run: Run, channel: string): (observer: Boot, subject: string) => Status[] {
  const all = run.observed('status', 'recall').filter((line) => line.channel === channel);
  return ({ member, from, next }, subject) =>
    all.filter((line) => line.member === member && line.subject === subject && from <= line.time && line.time < next);
}

export const latest = (lines: readonly Status[], time: number) => lines.filter((line) => line.time <= time).at(-1);
export const isListed = (line: Status | undefined): boolean => line?.status === 'alive' || line?.status === 'suspect';
export const isAliveIn = (line: Status | undefined, life: number): boolean =>
  line?.status === 'alive' && line.subjectLife === life;

/** Whether the fault is a partition or packet loss above 50% on the link `from` -> `to`. */
export function blocks({ planned, affected }: Fault, from: string, to: string): boolean {
  if (planned.transport !== undefined && affected === 0) return false;
  const isHeavyLoss = planned.type === 'loss' && planned.probability > 0.5;
  const links = planned.type === 'partition' ? planned.cuts : isHeavyLoss ? planned.links : [];
  return links === 'all' || links.some((block) => block.from.includes(from) && block.to.includes(to));
}

export const cutsBetween = (run: Run, a: string, b: string): Fault[] =>
  run.faults.filter((fault) => blocks(fault, a, b) || blocks(fault, b, a));

export function separationsOf(run: Run, a: string, b: string): Span[] {
  const downs = run.boots
    .filter(({ member, until }) => (member === a || member === b) && until < Infinity)
    .map(({ until, next }) => ({ from: until, until: next }));
  return [...cutsBetween(run, a, b), ...run.pausesOf(a), ...run.pausesOf(b), ...downs];
}

/** Whether a partition leaves no path for the messages of `subject` to `observer`. */
export function isCutOff(run: Run, partition: Fault, subject: string, observer: string): boolean {
  const reached = new Set([subject]);
  for (const a of reached) for (const b of run.members) if (!blocks(partition, a, b)) reached.add(b);
  return !reached.has(observer);
}

/** Returns when the process after this one was launched; Infinity if the history does not say. */
export const launchOf = (run: Run, { member, exit, next }: Boot): number =>
  run
    .lines('process')
    .findLast((line) => line.event === 'start' && line.member === member && exit <= line.time && line.time <= next)
    ?.time ?? Infinity;
