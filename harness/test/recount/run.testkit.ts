/** A whole history in memory, as lists of intervals. Times are ns, and intervals exclude their end. */
import type { CompletionLine, HistoryLine, InvokeLine, ObserveLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { sum, unique } from './tally.testkit.ts';

export const MS = 1e6;
export const SECOND = 1e9;

export interface Span {
  readonly from: number;
  readonly until: number;
}
export const contains = ({ from, until }: Span, time: number): boolean => from <= time && time < until;
/** Whether the span holds at some moment from `from` to `until`, both included. */
export const touches = (span: Span, from: number, until: number): boolean => span.from <= until && from < span.until;

/** Cuts a span into the pieces in which none of `edges` starts or ends. */
export function pieces({ from, until }: Span, edges: readonly Span[]): Span[] {
  if (until <= from) return [];
  const inner = edges.flatMap((edge) => [edge.from, edge.until]).filter((time) => from < time && time < until);
  const starts = unique([from, ...inner]).sort((a, b) => a - b);
  return starts.map((start, index) => ({ from: start, until: starts[index + 1] ?? until }));
}
export const without = (span: Span, holes: readonly Span[]): Span[] =>
  pieces(span, holes).filter(({ from }) => !holes.some((hole) => contains(hole, from)));
export const lengthMs = (spans: readonly Span[]): number => sum(spans.map(({ from, until }) => until - from)) / MS;

/**
 * One process of a member. It is up until it crashes or starts to leave; `until` is Infinity if it was up to the end.
 */
export interface Boot extends Span {
  readonly member: string;
  readonly life: number;
  readonly isRestart: boolean;
  /** When the process ended; Infinity if only the end of the run stopped it. */
  readonly exit: number;
  /** When the member's next process was up; Infinity if never. */
  readonly next: number;
}
export type Fault = Span & {
  readonly planned: Plan['faults'][number];
  readonly type: string;
  readonly affected: number;
};
export type Operation = InvokeLine & { readonly end: CompletionLine };
export type Observed<Kind> = Extract<ObserveLine, { kind: Kind }>;
type Line<Type> = Extract<HistoryLine, { type: Type }>;

/** What a protocol declares about itself. */
export interface Channel {
  readonly name: string;
  readonly role: string;
  readonly converges: boolean;
  /** It guarantees broadcast-safety in this plan. */
  readonly isReliable?: boolean;
  /** Of convergence. */
  readonly boundMs?: number | undefined;
  readonly deliveryMs?: number | undefined;
}

export type Run = ReturnType<typeof readRun>;

export function readRun(plan: Plan, history: readonly HistoryLine[], channels: readonly Channel[]) {
  const lines = <Type extends HistoryLine['type']>(type: Type) =>
    history.filter((line): line is Line<Type> => line.type === type);
  const observed = <Kind extends ObserveLine['kind']>(...kinds: Kind[]) =>
    lines('observe').filter((line): line is Observed<Kind> => kinds.some((kind) => kind === line.kind));
  const phase = (name: string): number => lines('phase').find((line) => line.phase === name)?.time ?? NaN;
  const end = lines('end')[0]?.time ?? NaN;

  const events = lines('member').filter(({ event, time }) => event !== 'stop' || time < phase('final'));
  const after = (line: Line<'member'>, ...kinds: string[]): number =>
    events.slice(events.indexOf(line) + 1).find(({ member, event }) => member === line.member && kinds.includes(event))
      ?.time ?? Infinity;
  const boots: Boot[] = events
    .filter(({ event }) => event === 'up')
    .map((up) => ({
      member: up.member,
      life: up.life,
      isRestart: up.life > 1 || (up.boot ?? 1) > 1,
      from: up.time,
      until: after(up, 'crash', 'stop', 'leave'),
      exit: after(up, 'crash', 'stop'),
      next: after(up, 'up'),
    }));
  const pauses = events
    .filter(({ event }) => event === 'pause')
    .map((line) => ({ member: line.member, from: line.time, until: after(line, 'resume', 'crash', 'stop') }));
  const faults: Fault[] = lines('fault')
    .filter(({ event }) => event === 'start')
    .flatMap(({ fault, time }) => {
      const until = lines('fault').find((line) => line.fault === fault && line.event === 'end')?.time ?? Infinity;
      const planned = plan.faults.find(({ id }) => id === fault);
      const affected = lines('effects')[0]?.counts[fault]?.[1] ?? 0;
      return planned === undefined ? [] : [{ planned, affected, type: planned.type, from: time, until }];
    });
  const ends = [...lines('ok'), ...lines('fail'), ...lines('info')];
  const operations: Operation[] = lines('invoke').flatMap((invoke) =>
    ends.filter(({ op }) => op === invoke.op).map((end) => ({ ...invoke, end })),
  );
  const byzantine = plan.faults.filter((fault) => fault.type === 'byzantine');

  return {
    plan,
    channels,
    lines,
    observed,
    loadEnd: phase('heal'),
    end,
    boots,
    faults,
    operations,
    members: plan.members.map(({ name }) => name),
    /** In that protocol or, without one, in any. */
    isByzantine: (member: string, channel?: string): boolean =>
      byzantine.some((fault) => fault.targets.includes(member) && fault.channel === (channel ?? fault.channel)),
    bootAt: (member: string, time: number) => boots.find((boot) => boot.member === member && contains(boot, time)),
    pausesOf: (member: string): Span[] => pauses.filter((pause) => pause.member === member),
    /** The `during:` scopes of a moment. */
    during: (time: number) => faults.filter((fault) => contains(fault, time)).map(({ type }) => `during:${type}`),
  };
}

/** Returns a field of an operation's value or result. */
export const fieldOf = (value: unknown, name: string): string | undefined =>
  (value as Record<string, string | undefined> | null | undefined)?.[name];
