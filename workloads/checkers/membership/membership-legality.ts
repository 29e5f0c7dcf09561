/**
 * Checks the member lifecycle of a leader-managed membership (Akka 2.6, Member.allowedTransitions), in two
 * sub-properties:
 *
 * - `transitions`: a status change that an observer makes itself is one lifecycle step; one learned by gossip may span
 *   several. `removed` is final. An observer that rejoins with a later incarnation starts with an empty view.
 * - `leader`: moving a member to up, exiting or removed requires convergence. The leader must see no member as
 *   unreachable, except those that are down or exiting. Every member that it sees as up or leaving must already have
 *   seen the subject's previous status.
 *
 * Byzantine members are ignored as observers and as subjects.
 */
import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { HistoryLine, ObserveLine } from '../../../domain/model/history.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { LifecycleStatus } from '../../../impl/protocol.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatTimestamp } from '../../../util/format.ts';
import { claimOf, conclude, declaredClaim, whyIncomplete } from '../common/claims.ts';

/** Legal next statuses. Deliberately independent of the protocol implementations under test. */
const NEXT_STATUSES: Readonly<Record<LifecycleStatus, readonly LifecycleStatus[]>> = {
  joining: ['weakly-up', 'up', 'leaving', 'down', 'removed'],
  'weakly-up': ['up', 'leaving', 'down', 'removed'],
  up: ['leaving', 'down', 'removed'],
  leaving: ['exiting', 'down', 'removed'],
  exiting: ['removed', 'down'],
  down: ['removed'],
  removed: [],
};

/** Returns whether `to` is reachable from `from` in one or more lifecycle steps. */
function leadsTo(from: LifecycleStatus, to: LifecycleStatus): boolean {
  return NEXT_STATUSES[from].some((next) => next === to || leadsTo(next, to));
}

/** A change that the observer makes itself (`isLocal`) is one step; one learned by gossip may span several. */
function isLegalTransition(from: LifecycleStatus | undefined, to: LifecycleStatus, isLocal: boolean): boolean {
  if (from === undefined) return !isLocal || to === 'joining';
  return isLocal ? NEXT_STATUSES[from].includes(to) : leadsTo(from, to);
}

type LifecycleLine = ObserveLine & { readonly kind: 'lifecycle' };
type StatusLine = ObserveLine & { readonly kind: 'status' };

/** An observer's record of one incarnation of a member. */
interface LifecycleRecord {
  readonly subject: string;
  status: LifecycleStatus;
  line: LifecycleLine;
  isUnreachable: boolean;
}

/** Keyed by `subject life incarnation`. */
type LifecycleRecords = Map<string, LifecycleRecord>;

/** A status change by the leader. The `others` must already have seen the subject in status `from`. */
interface LeaderAction {
  readonly line: LifecycleLine;
  readonly from: LifecycleStatus;
  readonly others: readonly string[];
}

const PROPERTY = 'membership-legality';

export function createMembershipLegalityChecker(context: CheckContext): Checker {
  const checkers = context.channels
    .filter((channel) => channel.role === 'membership' && declaredClaim(channel, PROPERTY) !== undefined)
    .map((channel) => new LifecycleChecker(context, channel));
  return {
    lineKinds: ['lifecycle', 'status'],
    line(line: HistoryLine) {
      if (line.type !== 'observe' || (line.kind !== 'lifecycle' && line.kind !== 'status')) return;
      for (const checker of checkers) {
        if (checker.channel.name !== line.channel) continue;
        if (line.kind === 'status') checker.status(line);
        else checker.lifecycle(line);
      }
    },
    end: () => checkers.flatMap((checker) => checker.end() ?? []),
  };
}

const locationOf = ({ member, subject, time }: LifecycleLine | StatusLine) => ({ members: [member, subject], time });

const keyOf = (line: LifecycleLine | StatusLine) => `${line.subject} ${line.subjectLife} ${line.incarnation}`;

class LifecycleChecker {
  readonly channel: CheckedChannel;
  readonly #context: CheckContext;
  readonly #byzantineMembers: ReadonlySet<string>;
  readonly #records = new Map<string, LifecycleRecords>();
  /** observer -> `subject life incarnation` -> the lifecycle lines that the observer reported, in time order. */
  readonly #seen = new Map<string, Map<string, LifecycleLine[]>>();
  readonly #leaderActions: LeaderAction[] = [];
  readonly #transitions = new Violations();
  readonly #leader = new Violations();
  #transitionCount = 0;
  #leaderCount = 0;

  constructor(context: CheckContext, channel: CheckedChannel) {
    this.channel = channel;
    this.#context = context;
    this.#byzantineMembers = byzantineOn(context.plan.faults, channel.name);
  }

  /** Tracks reachability. A member's status line about itself marks a new incarnation, which clears its records. */
  status(line: StatusLine): void {
    if (line.member === line.subject) this.#records.set(line.member, new Map());
    else {
      const record = this.#records.get(line.member)?.get(keyOf(line));
      if (record !== undefined) record.isUnreachable = line.status === 'suspect';
    }
  }

  lifecycle(line: LifecycleLine): void {
    const { member, subject, status } = line;
    if (this.#byzantineMembers.has(member) || this.#byzantineMembers.has(subject)) return;
    const key = keyOf(line);
    const records = this.#records.getOrInsertComputed(member, () => new Map());
    const seen = this.#seen.getOrInsertComputed(member, () => new Map());
    seen.getOrInsertComputed(key, () => []).push(line);
    const before = records.get(key);
    this.#checkTransition(before?.line, line);
    if (line.made === true && (status === 'up' || status === 'exiting' || status === 'removed')) {
      this.#checkLeaderAction(records, before?.status ?? 'joining', line);
    }
    if (before === undefined) records.set(key, { subject, status, line, isUnreachable: false });
    else {
      before.status = status;
      before.line = line;
    }
  }

  /**
   * Returns whether, before the leader's change, the observer had seen the subject in its previous status or a later
   * one.
   */
  #hadSeen(observer: string, { line, from }: LeaderAction): boolean {
    const lines = this.#seen.get(observer)?.get(keyOf(line)) ?? [];
    return lines.some(({ time, status }) => time <= line.time && (status === from || leadsTo(from, status)));
  }

  #checkTransition(before: LifecycleLine | undefined, line: LifecycleLine): void {
    this.#transitionCount++;
    const isLocalChange = line.made === true;
    if (isLegalTransition(before?.status, line.status, isLocalChange)) return;
    const from = before === undefined ? 'nothing' : before.status;
    this.#transitions.addAt(
      'illegal-transition',
      locationOf(line),
      () =>
        `${line.member} ${isLocalChange ? 'moved' : 'learned that'} ${nameOf(line)} ${isLocalChange ? '' : 'had moved '}from ${from} to ` +
        `${line.status} at ${formatTimestamp(line.time)}, which the lifecycle does not allow.`,
      () => [before, line],
    );
  }

  #checkLeaderAction(records: LifecycleRecords, from: LifecycleStatus, line: LifecycleLine): void {
    this.#leaderCount++;
    const others = [...records.values()].filter(({ subject }) => subject !== line.member && subject !== line.subject);
    const blocker = others.find(
      ({ status, isUnreachable }) => isUnreachable && status !== 'down' && status !== 'exiting' && status !== 'removed',
    );
    if (line.converged !== true || blocker !== undefined) {
      const why =
        blocker === undefined
          ? 'without convergence'
          : `while it marked ${nameOf(blocker.line)} unreachable, which prevents convergence`;
      this.#leader.addAt(
        'without-convergence',
        locationOf(line),
        () => `${line.member} moved ${nameOf(line)} to ${line.status} at ${formatTimestamp(line.time)} ${why}.`,
        () => [blocker?.line, line],
      );
    }
    // Exclude members that the leader itself (`made`) moved to up at the same moment: they were not up yet when it
    // decided.
    const required = others
      .filter(({ status }) => status === 'up' || status === 'leaving')
      .filter(({ line: last }) => last.made !== true || last.time < line.time)
      .map(({ subject }) => subject);
    this.#leaderActions.push({ line, from, others: required });
  }

  end(): PropertyResult | undefined {
    const claimed = claimOf(this.#context, this.channel, PROPERTY);
    if (claimed === undefined) return undefined;
    for (const action of this.#leaderActions) {
      const { line, from } = action;
      const unaware = action.others.find((name) => !this.#hadSeen(name, action));
      if (unaware === undefined) continue;
      this.#leader.addAt(
        'without-convergence',
        locationOf(line),
        () =>
          `${line.member} moved ${nameOf(line)} to ${line.status} at ${formatTimestamp(line.time)}, when ${unaware}, which it listed as up, ` +
          `had not learned ${from === 'joining' ? 'of it' : `that it was ${from}`}.`,
        () => [line],
      );
    }
    const violations = this.#transitions.count + this.#leader.count;
    return conclude(claimed, {
      checked: this.#transitionCount + this.#leaderCount,
      violations,
      forms: [...this.#transitions.forms, ...this.#leader.forms],
      located: [...this.#transitions.located, ...this.#leader.located],
      witness: this.#transitions.witness ?? this.#leader.witness,
      missing: this.#transitionCount === 0 ? 'no member reported a lifecycle status' : whyIncomplete(this.#context),
      validReason: `all ${this.#transitionCount} status transitions are legal; all ${this.#leaderCount} leader actions followed convergence`,
      invalidReason:
        `${this.#transitions.count} of ${this.#transitionCount} status transitions are illegal; ` +
        `${this.#leader.count} of ${this.#leaderCount} leader actions happened without convergence`,
      details: {
        transitions: { judged: this.#transitionCount, violations: this.#transitions.count },
        leader: { judged: this.#leaderCount, violations: this.#leader.count },
      },
    });
  }
}

function nameOf(line: LifecycleLine): string {
  return `${line.subject} (life ${line.subjectLife}, incarnation ${line.incarnation})`;
}
