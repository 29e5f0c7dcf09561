/**
 * Tracks the evidence behind `watch`: which members responded and how often, and how long the others were unresponsive.
 */

import type { MemberView } from '../../../domain/model/system.ts';
import type { ReportedView } from '../../../harness/adapters/driver/view-disagreement.ts';
import type { MemberPollResult } from '../../../harness/adapters/driver/watch-members.ts';
import { formatDuration, plural } from '../../../util/format.ts';

/** A response older than this is stale. Members are polled twice a second, with a 2 s timeout. */
export const STALE_MS = 5000;

/** `usable`: responds with a usable view. `unlisted`: responds, but its view lacks the member itself. */
type ResponseState = 'usable' | 'silent' | 'unlisted';

interface MemberResponses {
  reading: MemberPollResult | undefined;
  /** The time of the last usable view, or the start of the watch if there is none yet. */
  respondedAtMs: number;
  /** The number of usable views received. */
  responses: number;
  /** Total time without a usable view, up to the last one received. */
  missedMs: number;
}

export class ResponseTracker {
  readonly members: readonly string[];
  readonly startMs: number;
  readonly #byMember: ReadonlyMap<string, MemberResponses>;

  /** Times are in ms on a monotonic clock. */
  constructor(members: readonly string[], startMs: number) {
    this.members = members;
    this.startMs = startMs;
    this.#byMember = new Map(
      members.map((name) => [name, { reading: undefined, respondedAtMs: startMs, responses: 0, missedMs: 0 }]),
    );
  }

  record(reading: MemberPollResult, atMs: number): void {
    const entry = this.#byMember.get(reading.member);
    if (entry === undefined) return;
    if (this.#isUsable(reading)) {
      const tookMs = atMs - entry.respondedAtMs;
      const isFirst = entry.reading === undefined && tookMs < STALE_MS;
      if (!isFirst && this.#stateOf(entry, atMs) !== 'usable') entry.missedMs += tookMs;
      entry.respondedAtMs = atMs;
      entry.responses++;
    }
    entry.reading = reading;
  }

  /** Returns the latest view of each responding member. */
  views(atMs: number): (MemberPollResult & ReportedView)[] {
    return this.membersIn('usable', atMs).flatMap((name) => {
      const reading = this.#byMember.get(name)?.reading;
      return reading?.view === undefined ? [] : [{ ...reading, view: reading.view }];
    });
  }

  /** Whether some member has yet to send its first view. */
  get isAwaitingFirstViews(): boolean {
    return [...this.#byMember.values()].some(
      ({ responses, reading }) => responses === 0 && reading?.view === undefined,
    );
  }

  membersIn(state: ResponseState, atMs: number): string[] {
    return [...this.#byMember].filter(([, entry]) => this.#stateOf(entry, atMs) === state).map(([name]) => name);
  }

  /** Returns the total time for which a member provided no usable view. */
  missedMs(member: string, atMs: number): number {
    const entry = this.#byMember.get(member);
    if (entry === undefined) return 0;
    return entry.missedMs + (this.#stateOf(entry, atMs) === 'usable' ? 0 : atMs - entry.respondedAtMs);
  }

  /** Formats as `156 answers from 6 members in 13 s`, counting only usable views. */
  countText(atMs: number): string {
    const responses = [...this.#byMember.values()].map((entry) => entry.responses);
    const members = responses.filter((count) => count > 0).length;
    const all = responses.reduce((sum, count) => sum + count, 0);
    const from = all === 0 ? 'no usable response' : `${plural(all, 'response')} from ${plural(members, 'member')}`;
    return `${from} in ${formatDuration(atMs - this.startMs)}`;
  }

  #stateOf({ reading, respondedAtMs }: MemberResponses, atMs: number): ResponseState {
    if (reading?.view === undefined) return 'silent';
    if (!this.#isUsable(reading)) return 'unlisted';
    return atMs - respondedAtMs < STALE_MS ? 'usable' : 'silent';
  }

  /**
   * A view that lacks its own member may omit others too, so it is unusable. If none of the listed names is known, as
   * when members share an address, the view is accepted: one of the names may be the member's.
   */
  #isUsable({ member, view }: { readonly member: string; readonly view?: MemberView | undefined }): boolean {
    if (view === undefined) return false;
    const listed = Object.keys(view);
    return view[member] !== undefined || (listed.length > 0 && !listed.some((name) => this.#byMember.has(name)));
  }
}
