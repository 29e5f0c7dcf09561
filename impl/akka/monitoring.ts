/**
 * Akka's failure detection: the heartbeat ring and phi accrual reachability (ClusterHeartbeat.scala,
 * HeartbeatNodeRing).
 */

import { NormalPhi } from '../primitives/phi-accrual.ts';
import { commitChange } from './cluster.ts';
import { DOWN, type Gossip, parseId, rowOf, statusOf, unreachableIn, withRow } from './gossip.ts';
import { maxIntervalMs } from './settings.ts';
import type { AkkaContext, AkkaState, AkkaTimer } from './state.ts';

/** Hashes an id onto the ring: FNV-1a plus a finalizer, so that names that differ in one digit land far apart. */
function ringPosition(id: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < id.length; i++) hash = Math.imul(hash ^ id.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}

/** Caches the heartbeat ring for each member list. */
const rings = new WeakMap<Gossip['m'], readonly string[]>();

function ringOf(gossip: Gossip): readonly string[] {
  return rings.getOrInsertComputed(gossip.m, () => {
    const positions = gossip.m.map(([id]) => ({ id, at: ringPosition(id) }));
    return positions.sort((a, b) => a.at - b.at || (a.id < b.id ? -1 : 1)).map(({ id }) => id);
  });
}

/**
 * Returns the members that `id` monitors: its next `count` reachable successors on the ring, plus any unreachable ones
 * between.
 */
export function monitoredBy(gossip: Gossip, id: string, count: number): string[] {
  const ring = ringOf(gossip);
  const at = ring.indexOf(id);
  if (at < 0) return [];
  const unreachable = unreachableIn(gossip);
  const out: string[] = [];
  let counted = 0;
  for (let i = 1; i < ring.length && counted < count; i++) {
    const next = ring[(at + i) % ring.length];
    if (next === undefined) continue;
    out.push(next);
    if (!unreachable.has(next)) counted++;
  }
  return out;
}

/** Sends heartbeats and updates this member's reachability row from its failure detectors (reapUnreachableMembers). */
export function heartbeatTick(state: AkkaState, ctx: AkkaContext): void {
  const { settings } = ctx;
  const now = ctx.monotonic();
  // After a local pause, silence says nothing about the peers, so skip the check (not in Akka).
  const wasPaused = state.heartbeatDueAt !== undefined && now - state.heartbeatDueAt > settings.heartbeatIntervalMs;
  state.heartbeatDueAt = now + settings.heartbeatIntervalMs;
  ctx.setTimer(settings.heartbeatIntervalMs, { t: 'beat', n: state.uid } satisfies AkkaTimer);
  const gossip = state.gossip;
  if (gossip === undefined) return;
  const markedUnreachable = rowOf(gossip, state.id);
  const targets = new Set([...monitoredBy(gossip, state.id, settings.monitoredBy), ...markedUnreachable]);
  for (const id of state.detectors.keys()) if (!targets.has(id)) state.detectors.delete(id);
  for (const id of targets) {
    if (statusOf(gossip, id) === undefined) continue;
    if (!state.detectors.has(id)) {
      const detector = new NormalPhi({
        samples: settings.phiSamples,
        minDeviationMs: settings.phiMinDeviationMs,
        acceptablePauseMs: settings.acceptablePauseMs,
        firstEstimateMs: settings.heartbeatIntervalMs,
        maxIntervalMs: maxIntervalMs(settings),
        threshold: settings.phiThreshold,
      });
      detector.heartbeat(now);
      state.detectors.set(id, detector);
    }
    ctx.send(parseId(id).name, { k: 'beat', f: state.id, o: id });
  }
  if (!wasPaused) reapUnreachable(state, gossip, now, ctx);
}

function reapUnreachable(state: AkkaState, gossip: Gossip, now: number, ctx: AkkaContext): void {
  const marked = rowOf(gossip, state.id);
  const unreachable: string[] = [];
  for (const [id, detector] of state.detectors) {
    if (statusOf(gossip, id) === undefined) continue;
    if (!detector.isAvailable(now)) unreachable.push(id);
  }
  if (unreachable.length === marked.length && unreachable.every((id) => marked.includes(id))) return;
  if (statusOf(gossip, state.id) !== DOWN) commitChange(state, withRow(gossip, state.id, unreachable), ctx);
}

export function onHeartbeatReply(state: AkkaState, from: string, ctx: AkkaContext): void {
  state.detectors.get(from)?.heartbeat(ctx.monotonic());
}
