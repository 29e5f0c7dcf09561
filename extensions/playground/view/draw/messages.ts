/**
 * Draws messages in flight with motion blur: each covers the distance that it travelled in the last `EXPOSURE_MS`. At
 * full speed a message is a line; in slow motion it is a moving mark.
 */

import { countBefore } from '../../../../impl/primitives/search-sorted.ts';
import { at } from '../../../../reports/circle/at.ts';
import { type Position, sideOf } from '../../../../reports/circle/circle.ts';
import { RUNNING } from '../../../../reports/circle/states.ts';
import type { Recording } from '../recording.ts';
import { isActiveAt } from '../scenario-spec.ts';
import { addCross, addMark, kindColour } from './canvas.ts';
import { type ClusterCanvas, type ClusterFrameState, isLargeCluster, isSmallCluster } from './cluster-canvas.ts';

/** In real time, not simulated time. */
const EXPOSURE_MS = 170;
/** The longest time for which a message is drawn, as a multiple of the planned latency. */
const MAX_FLIGHT_LATENCIES = 8;
const LOST_FLIGHT_LATENCIES = 1.5;

/** The visible part of a message's path, as fractions of the distance from sender to receiver. */
interface VisiblePath {
  readonly tail: number;
  readonly head: number;
  /** The message was lost and has reached the point where it is dropped. */
  readonly isLost: boolean;
}

export function drawMessages(surface: ClusterCanvas, view: ClusterFrameState): void {
  const { playback, speed } = view;
  const { run, ms, n } = playback;
  const exposure = EXPOSURE_MS * speed;
  const lines = run.kinds.map(() => new Path2D());
  const heads = run.kinds.map(() => new Path2D());
  const lost = new Path2D();
  const updates = updatePaths(surface, run.tracksRumor);
  let visibleCount = 0;
  for (
    let i = firstSentFrom(run, ms - MAX_FLIGHT_LATENCIES * run.latencyMs - exposure);
    i < run.sendOrder.length;
    i++
  ) {
    const message = at(run.sendOrder, i);
    if (at(run.sent, message) > ms) break;
    const visible = visiblePathOf(view, message, exposure);
    if (visible === undefined) continue;
    visibleCount++;
    const [from, to] = [surface.centreOf(at(run.from, message)), surface.centreOf(at(run.to, message))];
    const [tail, head] = [interpolate(from, to, visible.tail), interpolate(from, to, visible.head)];
    const kind = at(run.kind, message);
    const path = updates[at(run.causedStatus, message)]?.path ?? at(lines, kind);
    path.moveTo(tail.x, tail.y);
    path.lineTo(head.x, head.y);
    if (isLargeCluster(n)) continue;
    if (visible.isLost) addCross(lost, head.x, head.y, isSmallCluster(n) ? 4 : 2.2);
    else addMark(at(heads, kind), kind, head.x, head.y, isSmallCluster(n) ? 3.4 : 2);
  }
  const { g, theme } = surface;
  g.globalAlpha = isSmallCluster(n) ? 0.8 : Math.max(0.13, Math.min(0.6, 90 / (visibleCount + 1)));
  g.lineWidth = isSmallCluster(n) ? 2 : 1;
  for (const [kind, path] of lines.entries()) {
    g.strokeStyle = g.fillStyle = kindColour(kind);
    g.stroke(path);
    g.fill(at(heads, kind));
  }
  g.globalAlpha = n <= 300 || run.tracksRumor ? 0.9 : 0.4;
  g.lineWidth = isSmallCluster(n) ? 5 : n <= 300 ? 2.2 : 1.3;
  for (const { colour, path } of updates) {
    if (path === undefined) continue;
    g.strokeStyle = colour;
    g.stroke(path);
  }
  g.globalAlpha = 1;
  g.strokeStyle = theme.cut;
  g.lineWidth = isSmallCluster(n) ? 2 : 1.2;
  g.stroke(lost);
}

/**
 * Returns a path and colour per status. A message that changed its receiver's view is drawn thick, in the new status's
 * colour.
 */
function updatePaths({ theme }: ClusterCanvas, tracksRumor: boolean): readonly { colour: string; path?: Path2D }[] {
  const colours = [tracksRumor ? theme.heard : theme.alive, theme.suspect, theme.dead, theme.soft];
  return [{ colour: '' }, ...colours.map((colour) => ({ colour, path: new Path2D() }))];
}

/** Returns the index in `sendOrder` of the first message sent at or after `ms`. */
function firstSentFrom({ sendOrder, sent }: Recording, ms: number): number {
  return countBefore(sendOrder.length, (index) => at(sent, at(sendOrder, index)) < ms);
}

/** Returns the visible part of a message's path, or undefined once the message has faded. */
function visiblePathOf(view: ClusterFrameState, message: number, exposure: number): VisiblePath | undefined {
  const { run, ms } = view.playback;
  const [begin, arrived] = [at(run.sent, message), at(run.arrived, message)];
  const isLost = Number.isNaN(arrived);
  const flightMs = isLost
    ? LOST_FLIGHT_LATENCIES * run.latencyMs
    : Math.max(0.01, Math.min(arrived - begin, MAX_FLIGHT_LATENCIES * run.latencyMs));
  const end = isLost ? lostAt(view, message) : 1;
  const head = Math.min(end, (ms - begin) / flightMs);
  const tail = Math.max(0, (ms - exposure - begin) / flightMs);
  return tail >= end ? undefined : { tail, head, isLost: isLost && head === end };
}

/**
 * Returns where a lost message stops, as a fraction of its path: at a receiver that is not running, at a partition, or
 * halfway.
 */
function lostAt({ playback, positions }: ClusterFrameState, message: number): number {
  const { run } = playback;
  const [from, to] = [at(run.from, message), at(run.to, message)];
  if (playback.truth[to] !== RUNNING) return 0.94;
  for (const fault of run.faults) {
    if (fault.partition === undefined || !isActiveAt(fault, at(run.sent, message))) continue;
    const fromSide = sideOf(fault.partition, at(positions, from));
    const toSide = sideOf(fault.partition, at(positions, to));
    if (fromSide > 0 !== toSide > 0) return fromSide / (fromSide - toSide);
  }
  return 0.5;
}

const interpolate = (from: Position, to: Position, fraction: number): Position => ({
  x: from.x + (to.x - from.x) * fraction,
  y: from.y + (to.y - from.y) * fraction,
});
