/**
 * Akka Cluster membership, after Akka 2.6's "Cluster Membership Service" and its classic implementation (akka.cluster:
 * Gossip, MembershipState, Reachability, VectorClock, ClusterDaemon, ClusterHeartbeat, split brain resolver), which
 * derives from Amazon's Dynamo. Failure detection is phi accrual with a normal distribution (Hayashibara et al. 2004).
 *
 * Members gossip one state: each member's lifecycle status, the reachability table and the seen set. A vector clock
 * orders states, and concurrent states are merged. A state has converged when all members have seen it and none is
 * unreachable. Then the leader, which is derived from the state, advances statuses. An unreachable member stays in the
 * cluster until it is downed or becomes reachable again.
 *
 * Differences from Akka: a single data centre; a downed member rejoins by itself as the next incarnation; exiting and
 * down members are removed before they are found unreachable; tombstones never expire; a member that only others mark
 * unreachable still gets occasional gossip; a member's changes survive its removal (gossip.ts); a former member sends
 * join requests to all members, not only the seeds; unknown members are not ignored. If the first member restarts and
 * reaches no peer, it forms a second cluster. In Akka the two clusters stay apart; here they merge (cluster-merge.ts).
 *
 * Byzantine members: lifecycle order holds even if any number of them withhold messages (always or intermittently),
 * replay or flood. False reports that others are unreachable or down are accepted.
 */
import { handleMembersOperation, knownSeeds, type MembershipView } from '../primitives/membership-protocol.ts';
import { fieldsOf } from '../primitives/message-shape.ts';
import { handlerOf, type Restored } from '../primitives/steps.ts';
import type { Protocol } from '../protocol.ts';
import { akkaBounds } from './bounds.ts';
import { akkaBehaviours } from './byzantine.ts';
import { akkaClaims, akkaGhosts, akkaTolerates } from './claims.ts';
import {
  applyDowning,
  beginIncarnation,
  down,
  handleJoin,
  installGossip,
  leaderActions,
  leave,
  receiveGossip,
  receiveStatus,
  rejoin,
  requestJoin,
  sendGossip,
  sendStatus,
} from './cluster.ts';
import { admitFoundMember, invite, onUnknownMember, searchForMembers } from './cluster-merge.ts';
import { idsExcept, LEAVING, parseId, rowOf, STATUS_NAMES, statusOf, unreachableIn, withSeen } from './gossip.ts';
import { type AkkaMessage, decode, kindOf, MAX_UID } from './messages.ts';
import { heartbeatTick, onHeartbeatReply } from './monitoring.ts';
import { type AkkaSettings, akkaSettings } from './settings.ts';
import { type AkkaContext, type AkkaState, type AkkaTimer, initAkka } from './state.ts';

/**
 * `alive`: reachable members that are joining, weakly up or up, as sorted `name/life`, including self; only self before
 * joining. `unreachable`: members that some observer marks unreachable; they remain members. Lifecycle statuses appear
 * only in the response to `members`: the leader advances them on convergence, so agreement on them is transient while
 * it has work to do.
 */
export type AkkaView = MembershipView & { readonly unreachable: readonly string[] };

export type AkkaProtocol = Protocol<AkkaState, AkkaMessage, AkkaView, AkkaSettings>;

function start(state: AkkaState, restored: Restored, seeds: readonly string[], ctx: AkkaContext): void {
  for (const record of restored ?? []) {
    const { u } = fieldsOf(record);
    if (typeof u === 'number' && Number.isInteger(u) && u > state.uid && u < MAX_UID) state.uid = u;
  }
  state.seeds = knownSeeds(seeds, state.self, state.roster);
  beginIncarnation(state, ctx);
}

/** Gossips to a random reachable member, preferring those that are not in the seen set (`s`). */
function gossipTick(state: AkkaState, ctx: AkkaContext): void {
  const gossip = state.gossip;
  if (gossip === undefined) return;
  const unreachable = unreachableIn(gossip);
  const candidates = idsExcept(gossip, state.id).filter((id) => !unreachable.has(id));
  if (candidates.length === 0) return;
  const seen = new Set(gossip.s);
  const behind = candidates.filter((id) => !seen.has(id));
  const preferred =
    behind.length > 0 && ctx.random.next() < ctx.settings.differentViewProbability ? behind : candidates;
  const target = preferred[ctx.random.int(preferred.length)];
  if (target === undefined) return;
  if (seen.has(target)) sendStatus(state, target, ctx);
  else sendGossip(state, target, ctx);
}

/**
 * Occasionally gossips to a member that only other observers mark unreachable. Akka never does, so two sides that hold
 * stale reachability rows of each other's observers would never learn that the rows have changed.
 */
function gossipToUnreachable(state: AkkaState, ctx: AkkaContext): void {
  const gossip = state.gossip;
  if (gossip === undefined) return;
  const unreachable = unreachableIn(gossip);
  if (unreachable.size === 0) return;
  const locallyUnreachable = rowOf(gossip, state.id);
  const candidates = idsExcept(gossip, state.id).filter(
    (id) => unreachable.has(id) && !locallyUnreachable.includes(id),
  );
  const reachable = gossip.m.length - unreachable.size;
  if (ctx.random.next() >= candidates.length / Math.max(1, reachable)) return;
  const target = candidates[ctx.random.int(candidates.length)];
  if (target !== undefined) sendStatus(state, target, ctx);
}

function gossipRound(state: AkkaState, ctx: AkkaContext): void {
  const { gossipIntervalMs } = ctx.settings;
  const n = state.uid;
  ctx.setTimer(gossipIntervalMs, { t: 'gossip', n } satisfies AkkaTimer);
  if (state.gossip === undefined) return;
  gossipTick(state, ctx);
  gossipToUnreachable(state, ctx);
  if (2 * state.gossip.s.length < state.gossip.m.length) {
    ctx.setTimer(gossipIntervalMs / 3, { t: 'extra', n } satisfies AkkaTimer);
    ctx.setTimer((2 * gossipIntervalMs) / 3, { t: 'extra', n } satisfies AkkaTimer);
  }
}

function onTimer(state: AkkaState, timer: AkkaTimer, ctx: AkkaContext): void {
  if (timer.n !== state.uid) return;
  switch (timer.t) {
    case 'join':
      requestJoin(state, ctx);
      break;
    case 'gossip':
      gossipRound(state, ctx);
      break;
    case 'extra':
      gossipTick(state, ctx);
      break;
    case 'leader':
      ctx.setTimer(ctx.settings.leaderActionsIntervalMs, { t: 'leader', n: state.uid } satisfies AkkaTimer);
      leaderActions(state, ctx);
      applyDowning(state, ctx);
      searchForMembers(state, ctx);
      break;
    case 'beat':
      heartbeatTick(state, ctx);
      break;
  }
}

function onMessage(state: AkkaState, from: string, fromLife: number, message: AkkaMessage, ctx: AkkaContext): void {
  const sender = parseId(message.f);
  const isForSelf = !('o' in message) || message.o === state.id;
  const isFromPeer = state.roster.has(from) && from !== state.self && sender.name === from && sender.life === fromLife;
  if (!isFromPeer || !isForSelf) {
    state.ignored++;
    return;
  }
  const gossip = state.gossip;
  switch (message.k) {
    case 'init': {
      const isMember = gossip !== undefined && (statusOf(gossip, state.id) ?? LEAVING) < LEAVING;
      ctx.send(from, { k: isMember ? 'yes' : 'no', f: state.id });
      break;
    }
    case 'yes':
      state.joinAckAt = ctx.monotonic();
      if (gossip !== undefined) admitFoundMember(state, from, message.f, ctx);
      else if (!state.left) ctx.send(from, { k: 'join', f: state.id });
      break;
    case 'no':
      invite(state, from, ctx);
      break;
    case 'join':
      handleJoin(state, from, message.f, ctx);
      break;
    case 'welcome':
      if (gossip !== undefined || state.left) break;
      if (message.g.t.includes(state.id)) rejoin(state, ctx);
      else if (statusOf(message.g, state.id) !== undefined) {
        installGossip(state, withSeen(message.g, state.id), 'remote', ctx);
        sendGossip(state, message.f, ctx);
      }
      break;
    case 'beat':
      if (gossip !== undefined) ctx.send(from, { k: 'pulse', f: state.id, o: message.f });
      break;
    case 'pulse':
      onHeartbeatReply(state, message.f, ctx);
      break;
    case 'gossip':
    case 'status': {
      const remote = message.k === 'gossip' ? message.g : undefined;
      if (gossip?.t.includes(message.f) === true) {
        // The sender does not know that it was removed. Akka would quarantine its connection instead.
        sendGossip(state, message.f, ctx);
      } else if (gossip === undefined || statusOf(gossip, message.f) === undefined) {
        onUnknownMember(state, message.f, remote, ctx);
      }
      // Ignore members that this member itself marks unreachable.
      else if (rowOf(gossip, state.id).includes(message.f)) state.ignored++;
      else if (message.k === 'gossip') receiveGossip(state, message.f, message.g, ctx);
      else receiveStatus(state, message.f, message, ctx);
      break;
    }
  }
}

/** Returns every member as `name/life.uid`, followed by its lifecycle status. */
function lifecycleStatuses(state: AkkaState): readonly string[] {
  return (state.gossip?.m ?? []).map(([member, status]) => `${member} ${STATUS_NAMES[status]}`);
}

const handle = handlerOf<AkkaState, AkkaMessage, AkkaTimer, AkkaSettings>({
  start,
  message: onMessage,
  timer: onTimer,
  operation(state, event, ctx) {
    if (event.f === 'down') ctx.reply(event.id, down(state, String(fieldsOf(event.value).member), ctx));
    else handleMembersOperation('akka', event, () => ({ ...view(state), states: lifecycleStatuses(state) }), ctx);
  },
  leave,
});

function view(state: AkkaState): AkkaView {
  const alive: string[] = [];
  const unreachableIds: string[] = [];
  const { gossip } = state;
  // A member that has not joined lists itself. Otherwise all such members would agree on an empty cluster.
  if (gossip === undefined && !state.left) alive.push(`${state.self}/${state.life}`);
  if (gossip !== undefined) {
    const unreachable = unreachableIn(gossip);
    for (const [id, status] of gossip.m) {
      const { name, life } = parseId(id);
      if (unreachable.has(id)) unreachableIds.push(id);
      else if (status < LEAVING) alive.push(`${name}/${life}`);
    }
  }
  return { alive: alive.sort(), suspect: [], unreachable: unreachableIds.sort() };
}

export const akka: AkkaProtocol = {
  name: 'akka',
  summary: 'membership by one gossiped state: vector clock, seen table, leader actions on convergence',
  source: 'Akka 2.6 Cluster Membership Service (akka.cluster); Hayashibara et al., SRDS 2004',
  role: 'membership',
  workloads: ['membership'],
  settings: akkaSettings,
  ignoredSettings: ({ downing }) => (downing === 'off' ? { stableAfterMs: 'downing is off' } : {}),
  converges: true,
  claims: [...akkaClaims, akkaGhosts],
  retentionMs: 0,
  bounds: akkaBounds,
  init: initAkka,
  memberRoles: { leader: 'admits and removes members' },
  operatorSteps: {
    down: { summary: 'another member marks it down', whileDown: 'with-state', sentTo: 'peer', marks: 'dead' },
  },
  handle,
  view,
  decode,
  kindOf,
  byzantineBehaviours: akkaBehaviours,
  tolerates: akkaTolerates,
  sometimes: {
    'stranger-heard': { doc: 'a member is first seen in its own message, after another member admitted it' },
    'concurrent-merged': { doc: 'two concurrent states are merged' },
    rejoined: { doc: 'a downed member rejoins as a new incarnation' },
  },
};
