import type { NormalPhi } from '../primitives/phi-accrual.ts';
import type { Context, MemberStatus } from '../protocol.ts';
import type { Gossip, LifecycleCode } from './gossip.ts';
import type { AkkaMessage } from './messages.ts';
import type { AkkaSettings } from './settings.ts';

export type AkkaContext = Context<AkkaMessage, AkkaSettings>;

/**
 * `t` is the timer's kind (`extra`: an additional gossip; `beat`: a heartbeat). `n` is the uid of the incarnation that
 * set it; timers of earlier incarnations are ignored.
 */
export type AkkaTimer = { readonly t: 'join' | 'gossip' | 'extra' | 'leader' | 'beat'; readonly n: number };

/** The lifecycle status and health that this member last reported for a subject. */
export interface AkkaMemberReport {
  readonly status: LifecycleCode;
  readonly health: MemberStatus;
}

export interface AkkaState {
  readonly self: string;
  readonly life: number;
  readonly roster: ReadonlySet<string>;
  /** Whether this is the plan's first member, which forms the cluster. */
  readonly isFirst: boolean;
  uid: number;
  /** The member's unique address, `name/life.uid`. */
  id: string;
  /** Undefined until the member has joined. */
  gossip: Gossip | undefined;
  left: boolean;
  seeds: readonly string[];
  /** When this incarnation first tried to join, and when it last got an InitJoinAck, in monotonic ms. */
  joinStartedAt: number;
  joinAckAt: number;
  /** The leader role as last reported. */
  isLeader: boolean;
  /** When the leader last searched for members outside its cluster, in monotonic ms, and which members it contacted. */
  searchedAt: number;
  readonly contacted: Set<string>;
  /** Keyed by the id of the monitored member. */
  readonly detectors: Map<string, NormalPhi>;
  heartbeatDueAt: number | undefined;
  /** For downing: a fingerprint of statuses and reachability, and since when it has been unchanged. */
  fingerprint: string;
  stableSince: number;
  /** Keyed by member id. */
  readonly reported: Map<string, AkkaMemberReport>;
  /** Counts messages dropped because they were for another incarnation, or from unknown or unreachable members. */
  ignored: number;
}

export function initAkka(ctx: AkkaContext): AkkaState {
  return {
    self: ctx.self,
    life: ctx.life,
    roster: new Set(ctx.roster),
    isFirst: ctx.roster[0] === ctx.self,
    uid: 0,
    id: '',
    gossip: undefined,
    left: false,
    seeds: [],
    joinStartedAt: 0,
    joinAckAt: 0,
    isLeader: false,
    searchedAt: 0,
    contacted: new Set(),
    detectors: new Map(),
    heartbeatDueAt: undefined,
    fingerprint: '',
    stableSince: 0,
    reported: new Map(),
    ignored: 0,
  };
}
