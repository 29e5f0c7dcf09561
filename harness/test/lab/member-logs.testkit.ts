/** What the members of beacon.mjs experienced, from their own logs. Times are in ms of the monotonic clock. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

interface Events {
  /** The member sent `count` heartbeats to each peer. */
  tick: { wallMs: number; cpuMs: number; count: number };
  /** Heartbeats of one tick arrived. `isBack` marks those of a twin or a restarted member. */
  heard: { from: string; isBack: boolean; address: string; sentMs: number; count: number };
  disconnected: { to: string; reason: string };
}
type Event<Type extends keyof Events> = Readonly<{ type: Type; atMs: number } & Events[Type]>;

export type Interval = readonly [sinceMs: number, untilMs: number];
export type Link = readonly [from: string, to: string];

export const isWithin = (ms: number, [sinceMs, untilMs]: Interval): boolean => sinceMs <= ms && ms < untilMs;
export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

export class MemberLogs {
  readonly #logs = new Map<string, readonly { readonly type: string; readonly atMs: number }[]>();

  constructor(runDirectory: string, members: readonly string[]) {
    for (const member of members) {
      const batches = readFileSync(join(runDirectory, `members/${member}.log`), 'utf8').match(/^\[\{.*\}\]$/gm) ?? [];
      this.#logs.set(
        member,
        batches.flatMap((batch) => JSON.parse(batch)),
      );
    }
  }

  events<Type extends keyof Events>(member: string, type: Type, during: Interval = [0, Infinity]): Event<Type>[] {
    const all = this.#logs.get(member) ?? [];
    return all.filter((event) => event.type === type && isWithin(event.atMs, during)) as Event<Type>[];
  }

  /** Returns the arrivals of the heartbeats that were sent in the interval. */
  arrivals([from, to]: Link, sent: Interval): Event<'heard'>[] {
    return this.events(to, 'heard').filter((event) => event.from === from && isWithin(event.sentMs, sent));
  }

  heartbeats(link: Link, during: Interval): { sent: number; lost: number } {
    const sent = sum(this.events(link[0], 'tick', during).map(({ count }) => count));
    return { sent, lost: sent - sum(this.arrivals(link, during).map(({ count }) => count)) };
  }

  /** Scheduling only adds to a delay, so the shortest one is the network's. */
  minDelayMs(link: Link, during: Interval): number {
    return Math.min(...this.arrivals(link, during).map(({ atMs, sentMs }) => atMs - sentMs));
  }
}
