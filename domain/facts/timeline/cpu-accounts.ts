/** Who used the CPUs, and so which part of a wait is the host's. Times are in ns, unless their names say otherwise. */
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { LatenessLine, UsageLine } from '../../model/history.ts';

/** From this many members for each core, even a correct cluster starves itself whenever all of them have work. */
export const CROWDED_MEMBERS_PER_CORE = 4;

/** A member that was sampled this recently counts as running. */
const RECENT_NS = 3e9;

interface Span {
  readonly from: number;
  readonly until: number;
}

export interface Wait extends Span {
  readonly lostMs: number;
  /** The member whose thread waited. Its other threads may have been running meanwhile. */
  readonly threadOf?: string | undefined;
}

/** Amounts of time, each within a span. The spans are in order, and do not overlap. */
class Samples {
  readonly all: (Span & { readonly ms: number })[] = [];

  during({ from, until }: Span) {
    const { all } = this;
    const first = countBefore(all.length, (index) => (all[index]?.until ?? 0) <= from);
    return all.slice(
      first,
      countBefore(all.length, (index) => (all[index]?.from ?? 0) < until),
    );
  }

  /** Spreads each amount evenly over its span. The last one goes on for as long again, since no sample follows it. */
  msIn(span: Span): number {
    const last = this.all.at(-1);
    const tail = last === undefined ? [] : [{ from: last.until, until: 2 * last.until - last.from, ms: last.ms }];
    return [...this.during(span), ...tail].reduce((sum, { from, until, ms }) => {
      const overlap = Math.min(until, span.until) - Math.max(from, span.from);
      return overlap > 0 ? sum + (ms * overlap) / (until - from) : sum;
    }, 0);
  }
}

export class CpuAccounts {
  /** Undefined if the host's use is unknown, as outside Linux and if the members run elsewhere. */
  cores: number | undefined;
  readonly #busy = new Samples();
  /** What the controller lost without waiting for a CPU. It was stopped, or the whole machine was. */
  readonly #paused = new Samples();
  readonly #members = new Map<string, Samples>();
  readonly #lastUsage = new Map<string, UsageLine>();

  host({ since: from, time: until, lateMs, cpu }: LatenessLine): void {
    if (cpu === undefined) return;
    this.cores = cpu.cores;
    this.#busy.all.push({ from, until, ms: cpu.busyMs });
    if (lateMs > cpu.queuedMs) this.#paused.all.push({ from, until, ms: lateMs - cpu.queuedMs });
  }

  member(line: UsageLine): void {
    const { member, life, boot, time, cpuMs } = line;
    const last = this.#lastUsage.get(member);
    if (cpuMs === undefined || (last !== undefined && time <= last.time)) return;
    this.#lastUsage.set(member, line);
    if (last?.cpuMs === undefined || last.life !== life || last.boot !== boot) return;
    const sample = { from: last.time, until: time, ms: Math.max(0, cpuMs - last.cpuMs) };
    this.#members.getOrInsertComputed(member, () => new Samples()).all.push(sample);
  }

  /** Returns the CPU time of all members in a span. */
  membersMs(span: Span): number {
    return [...this.#members.values()].reduce((sum, samples) => sum + samples.msIn(span), 0);
  }

  /** Returns the part of a wait that the members' CPU time does not explain. */
  foreignMs(wait: Wait): number {
    const busyMs = this.#busy.msIn(wait);
    return this.#partOf(wait, busyMs === 0 ? 1 : Math.max(0, 1 - this.membersMs(wait) / busyMs));
  }

  /** Returns the part of a wait that can excuse a miss. On a crowded host, it includes waiting for other members. */
  excusedMs(wait: Wait): number {
    return this.#isCrowded(wait) ? this.#partOf(wait, 1) : this.foreignMs(wait);
  }

  #isCrowded({ from, until }: Span): boolean {
    const running = [...this.#members.values()].filter(
      (samples) => samples.during({ from: from - RECENT_NS, until }).length > 0,
    );
    return running.length >= CROWDED_MEMBERS_PER_CORE * (this.cores ?? Infinity);
  }

  #partOf(wait: Wait, fraction: number): number {
    const { lostMs, threadOf = '' } = wait;
    if (this.cores === undefined) return lostMs;
    const ranMs = this.#members.get(threadOf)?.msIn(wait) ?? 0;
    const pausedMs = Math.min(lostMs, Math.max(0, ...this.#paused.during(wait).map(({ ms }) => ms)));
    return pausedMs + fraction * Math.max(0, lostMs - pausedMs - ranMs);
  }
}
