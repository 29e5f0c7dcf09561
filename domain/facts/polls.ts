/**
 * Polls of the members' views: the responses of each round, and since when all views have been equal. This decides when
 * a run can end; the convergence checker, the metrics and the report read it too.
 */
import type { Data } from '../../impl/protocol.ts';
import { canonicalJson } from '../model/canonical-json.ts';
import type { ViewLine } from '../model/history.ts';

export interface PollResponse {
  readonly digest: string;
  readonly life: number;
  /** ns */
  readonly time: number;
}

/** The responses of one round, by member. */
export type PollResponses = ReadonlyMap<string, PollResponse>;

/** How far the responses of one round agree. */
export interface PollStatus {
  /** Every required member has responded. */
  readonly isComplete: boolean;
  /** The first two members whose views differ. Undefined if all are equal. */
  readonly pair: readonly [string, string] | undefined;
  /** Times of the first and the last response, in ns. */
  readonly earliest: number;
  readonly latest: number;
}

/**
 * Compares the views of `members` in one round. If a member is given with a life, only a response from that life
 * counts.
 */
export function pollStatusOf(
  responses: PollResponses | undefined,
  members: Iterable<readonly [string, number?]>,
): PollStatus {
  let first: { readonly member: string; readonly digest: string } | undefined;
  let other: string | undefined;
  let isComplete = true;
  let earliest = Number.POSITIVE_INFINITY;
  let latest = 0;
  for (const [member, life] of members) {
    const response = responses?.get(member);
    if (response === undefined || (life !== undefined && response.life !== life)) {
      isComplete = false;
      continue;
    }
    earliest = Math.min(earliest, response.time);
    latest = Math.max(latest, response.time);
    first ??= { member, digest: response.digest };
    if (response.digest !== first.digest) other ??= member;
  }
  const pair = first === undefined || other === undefined ? undefined : ([first.member, other] as const);
  return { isComplete, pair, earliest, latest };
}

export interface ViewConvergence {
  /** End of the first round from which all views stayed equal, in ns. Undefined if the last round differed. */
  readonly equalAt: number | undefined;
  /** The last round in which two views differed, if any. */
  readonly unequal: (PollStatus & { readonly round: number; readonly pair: readonly [string, string] }) | undefined;
}

/**
 * Strips the final client reads from a real system's view. They are made one by one, while a timed-out write may still
 * take effect. Where members must agree on the data, their digests cover it.
 */
function withoutValues(view: Data): Data {
  const isSystemView = typeof view === 'object' && view !== null && 'alive' in view;
  return isSystemView ? { ...view, values: null, numbers: null, stored: null } : view;
}

/** The view polls of one protocol. */
export class Polls {
  readonly #rounds = new Map<number, Map<string, PollResponse>>();
  /** The latest full views, one per digest. */
  readonly views = new Map<string, Data>();
  readonly #texts = new Map<string, string>();
  #fullRound = -1;

  add(line: Omit<ViewLine, 'type' | 'channel'>): void {
    const responses = this.#rounds.getOrInsertComputed(line.round, () => new Map());
    const digest = line.view === undefined ? line.digest : this.#addFull(line, line.view);
    responses.set(line.member, { digest, life: line.life, time: line.time });
  }

  /**
   * Stores a full view and returns its digest, made unique if another member reported the same digest for a different
   * view.
   */
  #addFull({ round, member, digest }: Omit<ViewLine, 'type' | 'channel'>, view: Data): string {
    if (round > this.#fullRound) {
      this.views.clear();
      this.#texts.clear();
    }
    this.#fullRound = Math.max(this.#fullRound, round);
    const text = canonicalJson(withoutValues(view));
    const known = this.#texts.get(digest);
    const uniqueDigest = known === undefined || known === text ? digest : `${digest} ${member}`;
    if (known === undefined) this.#texts.set(digest, text);
    if (!this.views.has(uniqueDigest)) this.views.set(uniqueDigest, view);
    return uniqueDigest;
  }

  get rounds(): ReadonlyMap<number, PollResponses> {
    return this.#rounds;
  }

  /** The responses of the last round. */
  get last(): PollResponses {
    return this.#rounds.get(Math.max(-1, ...this.#rounds.keys())) ?? new Map();
  }

  /**
   * Returns when the views of these members became equal and stayed so. A round with a missing response is no evidence
   * of that.
   */
  convergenceOf(members: ReadonlyMap<string, number>): ViewConvergence {
    const rounds = [...this.#rounds].sort(([a], [b]) => b - a);
    let equalAt: number | undefined;
    for (const [round, responses] of rounds) {
      const status = pollStatusOf(responses, members);
      if (status.pair !== undefined) return { equalAt, unequal: { ...status, round, pair: status.pair } };
      if (status.isComplete) equalAt = status.latest;
    }
    return { equalAt, unequal: undefined };
  }
}
