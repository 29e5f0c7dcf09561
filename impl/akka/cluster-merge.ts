/**
 * Merges parts of a cluster that do not know each other; none of this is in Akka. Akka ignores gossip from unknown
 * members, so if a member admits another and crashes before gossiping that, the cluster stays split permanently. Here
 * the parts merge by the normal rules for two states, and every member keeps its incarnation.
 */
import { refreshSeeds } from '../primitives/membership-protocol.ts';
import { admit, receiveGossip, sendGossip } from './cluster.ts';
import { DOWN, type Gossip, hasLaterIncarnation, idsOf, leaderOf, parseId, statusOf, unreachableIn } from './gossip.ts';
import type { AkkaContext, AkkaState } from './state.ts';

/**
 * Whether `id` is neither tombstoned (`t`) nor superseded in `gossip`. This keeps a merge from resurrecting former
 * members.
 */
function isAdmissible(gossip: Gossip, id: string): boolean {
  return !gossip.t.includes(id) && !hasLaterIncarnation(gossip.t, id) && !hasLaterIncarnation(idsOf(gossip), id);
}

/**
 * Handles gossip from an unknown member that knows this incarnation: the member that admitted it has not gossiped here
 * yet, and may have crashed. Its state is merged like any other. `remote` is undefined if it sent only its vector
 * clock.
 */
export function onUnknownMember(state: AkkaState, from: string, remote: Gossip | undefined, ctx: AkkaContext): void {
  const local = state.gossip;
  if (local === undefined || !isAdmissible(local, from)) {
    state.ignored++;
    return;
  }
  if (remote === undefined) {
    // The sender will see that this state omits it, and reply with its full state.
    sendGossip(state, from, ctx);
    return;
  }
  if (statusOf(remote, from) === undefined || statusOf(remote, state.id) === undefined) {
    state.ignored++;
    return;
  }
  ctx.reach('stranger-heard');
  receiveGossip(state, from, remote, ctx);
}

/**
 * Reconnects groups that no longer know any of each other's members. The leader periodically sends InitJoin to every
 * member that is unknown, down or unreachable.
 */
export function searchForMembers(state: AkkaState, ctx: AkkaContext): void {
  const gossip = state.gossip;
  const now = ctx.monotonic();
  if (gossip === undefined || now - state.searchedAt < ctx.settings.joinRetryMs) return;
  state.searchedAt = now;
  const unreachable = unreachableIn(gossip);
  if (leaderOf(gossip, state.id, unreachable) !== state.id) return;
  // A member that has never found another learns of the rest through discovery.
  if (gossip.m.length === 1 && gossip.t.length === 0) {
    refreshSeeds(state, ctx);
    if (state.seeds.length === 0) return;
  }
  const reachableNames = new Set([state.self]);
  for (const [id, status] of gossip.m)
    if (status !== DOWN && !unreachable.has(id)) reachableNames.add(parseId(id).name);
  state.contacted.clear();
  for (const name of state.roster) {
    if (reachableNames.has(name)) continue;
    state.contacted.add(name);
    ctx.send(name, { k: 'init', f: state.id });
  }
}

/**
 * Admits a member that acked the leader's search, under its current incarnation. Its gossip then brings in the rest of
 * its group.
 */
export function admitFoundMember(state: AkkaState, from: string, id: string, ctx: AkkaContext): void {
  if (state.gossip === undefined || !state.contacted.delete(from)) return;
  if (statusOf(state.gossip, id) === undefined && admit(state, id, ctx)) sendGossip(state, id, ctx);
}

/**
 * Sends InitJoinAck (`yes`) to a member that nacked the leader's search, so that it requests to join. Its seeds may all
 * be waiting to join too, if the first member admitted them and crashed before its welcomes arrived.
 */
export function invite(state: AkkaState, from: string, ctx: AkkaContext): void {
  if (state.gossip !== undefined && state.contacted.delete(from)) ctx.send(from, { k: 'yes', f: state.id });
}
