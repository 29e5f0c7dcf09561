/** When a real system served clients again, from the requests of checks and from its own reports. Times are in ns. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import { names } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { CompletionLine, InvokeLine } from '../../model/history.ts';
import { operationLabel } from '../../model/workload.ts';
import { fieldsOf } from '../data-fields.ts';
import { type Between, type PartTime, slowestOf, type Window } from './parts.ts';

/** Once a member has served a request, a single failure or a slow response is no outage. */
const [MIN_LAPSE_NS, SLOW_NS] = [100 * NS_PER_MS, 500 * NS_PER_MS];

export type RequestKind = Pick<InvokeLine, 'workload' | 'f'>;

interface Request {
  readonly sentAt: number;
  /** Infinity while it is open. */
  endedAt: number;
  isServed: boolean;
}

interface Kind extends RequestKind {
  /** By member, in the order in which they were sent. */
  readonly requests: Map<string, Request[]>;
  /** How many members served it before the first fault. Infinity if all did. */
  servers: number;
  fastest: number;
}

/** The part of a window that requests need, and the members that run at its end. */
export type ServiceWindow = Pick<Window, 'start' | 'end' | 'nextFaultAt'> & { readonly members: readonly string[] };

const keyOf = ({ workload, f }: RequestKind): string => `${workload} ${f}`;

export class ServiceTimes {
  readonly #kinds = new Map<string, Kind>();
  readonly #open = new Map<number, readonly [Kind, Request]>();
  /** By member: when it reported being out of service. */
  readonly #outages = new Map<string, { readonly from: number; until: number }[]>();
  /** The members that the first check asked. Undefined until it has ended. */
  #initial: readonly string[] | undefined;

  invoke(line: InvokeLine): void {
    const { workload, f } = line;
    const create = (): Kind => ({ workload, f, requests: new Map(), servers: 0, fastest: Infinity });
    const kind = this.#kinds.getOrInsertComputed(keyOf(line), create);
    const request = { sentAt: line.time, endedAt: Infinity, isServed: false };
    kind.requests.getOrInsertComputed(line.member, () => []).push(request);
    this.#open.set(line.op, [kind, request]);
  }

  complete({ op, type, time, value }: CompletionLine): void {
    const [kind, request] = this.#open.get(op) ?? [];
    if (kind === undefined || request === undefined) return;
    this.#open.delete(op);
    request.endedAt = time;
    request.isServed = type === 'ok' || (type === 'fail' && fieldsOf(value).nothingToDo === true);
    if (request.isServed) kind.fastest = Math.min(kind.fastest, time - request.sentAt);
  }

  report(member: string, time: number, serves: boolean): void {
    const last = this.#outages.get(member)?.at(-1);
    if (last?.until === Infinity) last.until = serves ? time : Infinity;
    else if (!serves) this.#outages.getOrInsertComputed(member, () => []).push({ from: time, until: Infinity });
  }

  /** The first check shows who serves what. A follower, for example, may refuse all writes. */
  endCheck(): void {
    if (this.#initial !== undefined) return;
    this.#initial = [...new Set([...this.#kinds.values()].flatMap(({ requests }) => [...requests.keys()]))];
    for (const kind of this.#kinds.values()) {
      const servers = [...kind.requests.values()].filter((all) => all.some(({ isServed }) => isServed)).length;
      kind.servers = servers === kind.requests.size ? Infinity : servers;
    }
  }

  get hasBaseline(): boolean {
    return this.#initial !== undefined;
  }

  get #expected(): Kind[] {
    return [...this.#kinds.values()].filter(({ servers }) => servers > 0);
  }

  /** Whether too few members have served this kind of request in the window. */
  lacks(request: RequestKind, window: ServiceWindow): boolean {
    const kind = this.#kinds.get(keyOf(request));
    if (kind === undefined || kind.servers === 0) return false;
    const time = this.#timeOf(kind, window);
    return time === 'unobserved' || time[1] === Infinity;
  }

  hasServed(request: RequestKind, member: string, window: ServiceWindow): boolean {
    const kind = this.#kinds.get(keyOf(request));
    return kind !== undefined && (servedBetween(kind, member, window)?.[1] ?? Infinity) < Infinity;
  }

  /** Returns what is still missing apart from the `unsent` kinds, or undefined if nothing is. */
  whyUnserved(window: ServiceWindow, unsent: readonly RequestKind[] = []): string | undefined {
    const kind = this.#expected.find((each) => !unsent.map(keyOf).includes(keyOf(each)) && this.lacks(each, window));
    if (kind !== undefined) {
      const failing = window.members.filter((member) => !this.hasServed(kind, member, window));
      return `${operationLabel(kind.workload, kind.f)} through ${names(failing)} failed`;
    }
    const refusing = window.members.filter((member) => this.#reportedBy(member, window)[1] === Infinity);
    return refusing.length === 0 ? undefined : `${names(refusing)} reported being out of service`;
  }

  /** Returns undefined if no request shows anything, because no check had any or none was ever served. */
  timeOf(window: ServiceWindow): PartTime {
    const times = this.#expected.map((kind) => this.#timeOf(kind, window));
    if (times.length === 0) return undefined;
    const slowest = slowestOf([...times, ...window.members.map((member) => this.#reportedBy(member, window))]);
    return times.includes('unobserved') && slowest?.[1] !== Infinity ? 'unobserved' : slowest;
  }

  /** Returns when the last read failed that was to be served, and Infinity if reads are still failing. */
  readableAt(window: ServiceWindow): number {
    const times = this.#expected.map((kind) => (kind.f === 'read' ? this.#timeOf(kind, window) : 'unobserved'));
    const failing = times.flatMap((time) => (time !== 'unobserved' && time[0] > window.start ? time[1] : []));
    const isUnserved = [...this.#kinds.values()].some(({ f, servers }) => f === 'read' && servers === 0);
    return isUnserved && this.hasBaseline ? Infinity : Math.max(window.start, ...failing);
  }

  #timeOf(kind: Kind, window: ServiceWindow): Between | 'unobserved' {
    const { members } = window;
    const times = members.map((member) => servedBetween(kind, member, window));
    if (times.every((time) => time === undefined)) return 'unobserved';
    // Each member that is gone may have been one of those that served.
    const gone = this.#initial?.filter((name) => !members.includes(name)).length ?? 0;
    const needed = Math.min(members.length, Math.max(1, kind.servers - gone));
    const ranked = times.map((time): Between => time ?? [window.start, Infinity]);
    return ranked.sort((a, b) => Math.sign(a[1] - b[1]) || b[0] - a[0])[needed - 1] ?? 'unobserved';
  }

  #reportedBy(member: string, { start, end, nextFaultAt }: ServiceWindow): Between {
    const last = this.#outages.get(member)?.findLast(({ from }) => from <= Math.min(end, nextFaultAt));
    const at = last === undefined ? start : Math.max(start, last.until > end ? Infinity : last.until);
    return [at, at];
  }
}

/** Returns undefined if the member got no such request before the next fault. */
function servedBetween(kind: Kind, member: string, { start, end, nextFaultAt }: ServiceWindow): Between | undefined {
  const all = kind.requests.get(member) ?? [];
  let served: Between | undefined;
  let failed: { readonly from: number; readonly last: Request } | undefined;
  for (let at = countBefore(all.length, (each) => (all[each]?.sentAt ?? 0) < start); at < all.length; at++) {
    const request = all[at] as Request;
    const { sentAt, endedAt, isServed } = request;
    if (sentAt > end || (sentAt > nextFaultAt && failed === undefined)) break;
    if (endedAt > end && served !== undefined) break;
    if (!isServed || endedAt > end) {
      failed = { from: failed?.from ?? sentAt, last: request };
      continue;
    }
    // A member may hold a request until it can serve it.
    const heldUntil = endedAt - kind.fastest;
    const hasLapsed = (failed && failed.last.endedAt - failed.from >= MIN_LAPSE_NS) || heldUntil - sentAt >= SLOW_NS;
    if (served === undefined || hasLapsed)
      served = [heldUntil - sentAt >= MIN_LAPSE_NS ? heldUntil : (failed?.last.sentAt ?? start), endedAt];
    failed = undefined;
  }
  return failed === undefined ? served : [failed.last.sentAt, Infinity];
}
