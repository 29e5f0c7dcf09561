/**
 * When members' uplinks were full. To its peers, such a member looks stalled, so the rule of stalls.ts decides what that
 * can explain. The subject's own traffic is the cause, so a violation becomes `unknown` and never a pass, no metric is
 * corrected, and the run is not repeated. Times are in ns, unless their names say otherwise.
 */

import { ETHERNET_HEADER_BYTES } from '../../../nemesis/contract/uplinks.ts';
import { names, seconds } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { TrafficLine } from '../../model/history.ts';
import type { Plan } from '../../model/plan.ts';
import { uplinkByMember } from '../../model/plans/network.ts';
import { FULL_UPLINK } from '../../model/plans/uplink-queue.ts';
import { wireBytesOf } from '../../model/recorded/packet-headers.ts';
import { StallIndex } from './stall-index.ts';
import { MIN_STALL_MS, type Stall, Stalls } from './stalls.ts';

/** An uplink limits the load if messages waited for it during this fraction of the time. */
const LIMITING_FRACTION = 0.5;

/** Returns the wait for the member's uplink that a line shows, if it is as long as a stall. */
export function uplinkWaitIn(line: TrafficLine, bitsPerSecond: number | undefined): Stall | undefined {
  if (bitsPerSecond === undefined) return undefined;
  const { member: who, since: from, time: until } = line;
  const lengthMs = (until - from) / NS_PER_MS;
  const waitMs = line.dropped.uplink ? lengthMs : (line.uplinkWaitMs ?? fullMs(line, bitsPerSecond, lengthMs));
  return waitMs < MIN_STALL_MS ? undefined : { who, from, until, lostMs: Math.min(lengthMs, waitMs) };
}

/** A real system's data waits in its own buffers, so only the bytes that it sent show a full uplink. */
function fullMs(line: TrafficLine, bitsPerSecond: number, lengthMs: number): number {
  const busyMs = (wireBytesOf(line, 'sent', ETHERNET_HEADER_BYTES) * 8000) / bitsPerSecond;
  return busyMs < FULL_UPLINK * lengthMs ? 0 : busyMs;
}

export class UplinkLog {
  readonly #rates: ReadonlyMap<string, number>;
  readonly #waits = new StallIndex();
  readonly #explanations = new Set<string>();
  #combined: Stalls | undefined;

  constructor(plan: Pick<Plan, 'network'>) {
    this.#rates = uplinkByMember(plan);
  }

  /** Call for every line that can change the host's stalls, too. */
  line(line: TrafficLine | { readonly type: 'lateness' | 'injector' | 'applied' | 'usage' }): void {
    this.#combined = undefined;
    const wait = line.type === 'traffic' ? uplinkWaitIn(line, this.#rates.get(line.member)) : undefined;
    if (wait !== undefined) this.#waits.add(wait);
  }

  /** Returns the host's stalls together with the waits for uplinks. */
  with(host: Stalls): Stalls {
    if (this.#waits.all.length === 0) return host;
    this.#combined ??= new CombinedStalls(host, this.#waits.all, (from, until) => this.#explain(from, until));
    return this.#combined;
  }

  /** Whether any uplink was full at some time in the interval. */
  wasFull(from: number, until: number): boolean {
    return this.#waits.during(from, until).length > 0;
  }

  /** Returns the members whose uplinks were full for most of the interval. */
  limiting(from: number, until: number): string[] {
    const lost = new Map<string, number>();
    for (const { who, lostMs } of this.#waits.during(from, until)) lost.set(who, (lost.get(who) ?? 0) + lostMs);
    const minMs = (LIMITING_FRACTION * (until - from)) / NS_PER_MS;
    return [...this.#rates.keys()].filter((member) => (lost.get(member) ?? 0) > minMs);
  }

  /** Whether an explanation names an uplink, and not the host. */
  gave(explanation: string): boolean {
    return this.#explanations.has(explanation);
  }

  #explain(from: number, until: number): string {
    const during = this.#waits.during(from, until);
    const waits = during.length > 0 ? during : this.#waits.during(0, until).slice(-1);
    const who = names([...new Set(waits.map((wait) => wait.who))].sort());
    const text = `the uplink of ${who} was full between ${seconds(waits[0]?.from ?? from)} and ${seconds(waits.at(-1)?.until ?? until)} (raise --uplink, or lower the load)`;
    this.#explanations.add(text);
    return text;
  }
}

type Explain = (from: number, until: number) => string;

/** Names the host if its stalls alone explain a violation, and otherwise the uplinks. */
class CombinedStalls extends Stalls {
  readonly #host: Stalls;
  readonly #waits: readonly Stall[];
  readonly #explain: Explain;

  constructor(host: Stalls, waits: readonly Stall[], explain: Explain) {
    super();
    this.#host = host;
    this.#waits = waits;
    this.#explain = explain;
    this.blocking = host.blocking;
    for (const stall of [...host.all, ...waits]) this.add(stall);
  }

  override withoutInjector(): Stalls {
    return new CombinedStalls(this.#host.withoutInjector(), this.#waits, this.#explain);
  }

  override get text(): string | undefined {
    return this.#host.long.length > 0 ? this.#host.text : this.#explain(0, Infinity);
  }

  override explainDelay(from: number, until: number, boundMs: number): string | undefined {
    return (
      this.#host.explainDelay(from, until, boundMs) ??
      (super.explainDelay(from, until, boundMs) && this.#explain(from, until))
    );
  }

  override explainEvent(from: number, until: number, boundMs?: number): string | undefined {
    return (
      this.#host.explainEvent(from, until, boundMs) ??
      (super.explainEvent(from, until, boundMs) && this.#explain(from, until))
    );
  }

  override explainState(from: number, until: number, boundMs: number): string | undefined {
    return (
      this.#host.explainState(from, until, boundMs) ??
      (super.explainState(from, until, boundMs) && this.#explain(from, until))
    );
  }
}
