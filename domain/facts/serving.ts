/**
 * Whether members could serve clients, as reported by the system itself. This stands in for client impact in a run
 * without clients. Members report periodically, so silence is detected.
 */

import { NS_PER_MS } from '../../util/time-units.ts';
import type { ObserveLine } from '../model/history.ts';
import type { Serving, UnavailableInterval } from '../model/verdict.ts';
import type { Timeline } from './timeline.ts';

/** A running member reports about once a second, and counts as silent after this long. */
const SILENT_NS = 5e9;
/**
 * A history line covers all responses since the previous line, so a silence may have begun this long after that line.
 */
const LINE_INTERVAL_NS = 1e9;

interface ServingInterval {
  readonly from: number;
  readonly until: number;
}

interface MemberAvailability {
  /** Time of the member's last report, in ns. */
  time: number;
  /** Since when the member has reported itself unavailable. Undefined while it is available. */
  unavailableSince?: number | undefined;
  /** Like `unavailableSince`, but a gap in the reports does not restart it. */
  notServedSince?: number | undefined;
  readonly refused: ServingInterval[];
  readonly gaps: ServingInterval[];
}

export class ServingLog {
  #system = '';
  #responseCount = 0;
  #refusals = 0;
  readonly #members = new Map<string, MemberAvailability>();

  add({
    member,
    time,
    channel,
    serves: isAvailable,
    answers: responseCount,
  }: Extract<ObserveLine, { kind: 'serves' }>): void {
    const state = this.#members.getOrInsertComputed(member, () => ({ time: 0, refused: [], gaps: [] }));
    this.#system = channel;
    this.#responseCount += responseCount;
    // All but the last of these responses had the status of the previous line.
    this.#refusals += (state.unavailableSince === undefined ? 0 : responseCount - 1) + (isAvailable ? 0 : 1);
    if (time - state.time > LINE_INTERVAL_NS + SILENT_NS) {
      state.gaps.push({ from: state.time + LINE_INTERVAL_NS, until: time });
      // The member's status during the gap is unknown.
      endRefusal(state, state.time);
    }
    if (isAvailable) endRefusal(state, time);
    else state.unavailableSince ??= time;
    state.notServedSince = isAvailable ? undefined : (state.notServedSince ?? time);
    state.time = time;
  }

  hasReported(member: string): boolean {
    return this.#members.has(member);
  }

  /**
   * Returns since when the member has reported that it cannot serve clients, ns. Undefined if its last report says that
   * it can.
   */
  unavailableSince(member: string): number | undefined {
    return this.#members.get(member)?.notServedSince;
  }

  /** Returns the availability summary, or undefined if the system does not report availability. */
  end(timeline: Timeline): Serving | undefined {
    if (this.#responseCount === 0) return undefined;
    const refused: UnavailableInterval[] = [];
    const silent: { member: string; forMs: number }[] = [];
    // Members that never report, such as proxies, are not counted.
    for (const [member, { time, unavailableSince, refused: ended, gaps }] of this.#members) {
      const last = unavailableSince === undefined ? [] : [{ from: unavailableSince, until: time }];
      for (const { from, until } of [...ended, ...last])
        refused.push({ members: [member], fromMs: from / NS_PER_MS, untilMs: until / NS_PER_MS });
      // Members stop before the history ends.
      const endedAt = timeline.actualUptimes.get(member)?.at(-1)?.until ?? Number.POSITIVE_INFINITY;
      const finalGap = { from: time + LINE_INTERVAL_NS, until: Math.min(endedAt, timeline.lastTime) };
      const silences = [...gaps, ...(finalGap.until - finalGap.from > SILENT_NS ? [finalGap] : [])].filter(
        ({ from, until }) => timeline.ranThroughout(member, from, until),
      );
      const forMs = silences.reduce((sum, { from, until }) => sum + (until - from) / NS_PER_MS, 0);
      if (forMs > 0) silent.push({ member, forMs });
    }
    const counts = { answers: this.#responseCount, members: this.#members.size, refusals: this.#refusals };
    const finalOutage = silent.length === 0 ? this.#finalOutage() : undefined;
    const summary = { system: this.#system, ...counts, refused: refused.sort((a, b) => a.fromMs - b.fromMs), silent };
    return finalOutage === undefined ? summary : { ...summary, notAgain: finalOutage };
  }

  /** Returns the final outage, if all members that were still reporting at the end were unavailable. */
  #finalOutage(): Serving['notAgain'] {
    const until = Math.max(...[...this.#members.values()].map(({ time }) => time));
    const last = [...this.#members.values()].filter(({ time }) => until - time < SILENT_NS);
    const from = Math.max(...last.map(({ unavailableSince = Number.POSITIVE_INFINITY }) => unavailableSince));
    return from < until ? { fromMs: from / NS_PER_MS, forMs: (until - from) / NS_PER_MS } : undefined;
  }
}

function endRefusal(state: MemberAvailability, until: number): void {
  if (state.unavailableSince === undefined) return;
  state.refused.push({ from: state.unavailableSince, until });
  state.unavailableSince = undefined;
}
