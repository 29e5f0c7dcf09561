/**
 * What the reference service logged in a run. The history contributes only what hearsay did, and when. Times are in ms
 * of the run.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HistoryLine, InvokeLine } from '../../../../domain/model/history.ts';
import { UNREAD_KEYS } from '../../../adapters/driver/read-repair.ts';

export const MEMBERS = ['n1', 'n2', 'n3'];
export const MS = 1e6;

interface Fields {
  readonly start: unknown;
  readonly listening: unknown;
  readonly terminate: { readonly exits: boolean };
  readonly deliver: { readonly value: unknown };
  readonly sent: { readonly bytes: number; readonly to: string };
  readonly received: { readonly bytes: number };
  readonly status: { readonly subject: string; readonly status: string };
  /** A broadcast has no key. */
  readonly apply: { readonly origin: string; readonly key?: string; readonly value: unknown; readonly stamp: number };
  readonly response: { readonly f: string; readonly key?: string; readonly value?: unknown; readonly outcome: string };
}
export type Event<Type extends keyof Fields> = Fields[Type] & {
  readonly type: Type;
  readonly member: string;
  readonly at: number;
};

/** The least and the most that the log allows. */
export type Range = readonly [low: number, high: number];
/** By key and statistic. Infinity stands for an event that never completed. */
export type Truths = Readonly<Record<string, (log: EventLog) => number | Range>>;

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
export const percentile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? Number.NaN;

const median = (values: readonly number[]): number =>
  (percentile(values, 0.5) -
    percentile(
      values.map((value) => -value),
      0.5,
    )) /
  2;

type Samples = (log: EventLog) => number[];

export const distribution = (key: string, least: Samples, most = least): Truths => ({
  [`${key}.p50`]: (log) => [median(least(log)), median(most(log))],
  [`${key}.p95`]: (log) => [percentile(least(log), 0.95), percentile(most(log), 0.95)],
  [`${key}.max`]: (log) => [percentile(least(log), 1), percentile(most(log), 1)],
});

export class EventLog {
  /** The clients' operations that reached a member. */
  readonly operations: readonly { readonly invoke: InvokeLine; readonly response: Event<'response'> }[];
  /** How far the times of events may be off. */
  readonly errorMs: number;
  readonly #history: readonly HistoryLine[];
  readonly #events: Event<keyof Fields>[];

  constructor(directory: string, history: readonly HistoryLine[]) {
    // The final broadcasts and probes count for no metric.
    const finalRead = history.findLastIndex((line) => line.type === 'phase' && line.phase === 'final');
    const end = history.findIndex(
      (line, index) => index > finalRead && (line.type === 'invoke' || line.type === 'final-probe'),
    );
    this.#history = end < 0 ? history : history.slice(0, end);
    const endAt = ((history[end] as InvokeLine | undefined)?.time ?? Infinity) / MS;
    this.#events = readdirSync(directory)
      .filter((file) => file.endsWith('.jsonl'))
      .flatMap((file) => readFileSync(join(directory, file), 'utf8').trim().split('\n'))
      .map((line) => JSON.parse(line))
      // Nor do the keys that test for read repair.
      .filter(({ key }) => !UNREAD_KEYS.includes(key))
      .sort((a, b) => a.at - b.at);
    const [origin, latest] = this.#findOrigin();
    this.errorMs = latest - origin;
    this.#events = this.#events
      .map((event) => ({ ...event, at: event.at - origin }))
      .filter(({ at }) => at < endAt - this.errorMs);
    const unmatched = new Set(this.events('response'));
    this.operations = this.lines('invoke').flatMap((invoke) => {
      const response = [...unmatched].find((each) => each.at >= invoke.time / MS && isResponseTo(invoke, each));
      return response !== undefined && unmatched.delete(response) ? [{ invoke, response }] : [];
    });
  }

  events<Type extends keyof Fields>(type: Type): Event<Type>[] {
    return this.#events.filter((event) => event.type === type) as unknown as Event<Type>[];
  }

  lines<Type extends HistoryLine['type']>(type: Type): (HistoryLine & { type: Type })[] {
    return this.#history.filter((line): line is HistoryLine & { type: Type } => line.type === type);
  }

  get healedAt(): number {
    return (this.lines('phase').find(({ phase }) => phase === 'heal')?.time ?? Number.NaN) / MS;
  }

  /** The start and end of the run's partition or host failure. */
  get fault(): Range {
    const [from = Number.NaN, until = Number.NaN] = this.lines('fault').flatMap(({ kind, time }) =>
      kind === 'loss' ? [] : time / MS,
    );
    return [from, until];
  }

  /** When an operation was acknowledged; Infinity if it was not. */
  acknowledgedAt({ op }: InvokeLine): number {
    return (this.lines('ok').find((line) => line.op === op)?.time ?? Infinity) / MS;
  }

  /** Returns time 0 on the host's clock: each response is logged between its invocation and its acknowledgement. */
  #findOrigin(): Range {
    let [earliest, latest] = [-Infinity, Infinity];
    for (const invoke of this.lines('invoke').filter(({ f }) => f === 'broadcast' || f === 'write')) {
      const at = this.events('response').find((each) => isResponseTo(invoke, each))?.at;
      if (at === undefined) continue;
      earliest = Math.max(earliest, at - this.acknowledgedAt(invoke));
      latest = Math.min(latest, at - invoke.time / MS);
    }
    return [earliest, latest];
  }
}

function isResponseTo({ member, f, value: argument }: InvokeLine, response: Event<'response'>): boolean {
  const { key, value } = (f === 'broadcast' ? { value: argument } : argument) as { key?: string; value?: unknown };
  return response.member === member && response.f === f && response.key === key && `${response.value}` === `${value}`;
}
