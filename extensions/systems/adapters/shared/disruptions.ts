/** When faults keep the members of a real system from exchanging state. */
import {
  combinedDelayMs,
  combinedLossRate,
  TCP_RTO_MIN_MS,
  tcpRetransmissionMs,
} from '../../../../impl/primitives/effects.ts';
import type { Conditions, ObservedProcess, PlannedEffect } from '../../../../impl/protocol.ts';

/** Linux's maximum retransmission timeout (TCP_RTO_MAX). */
const TCP_RTO_MAX_MS = 120_000;
/** Faults that do not disconnect members hold up an exchange for less than this. */
export const MAX_LAG_MS = 2000;
/** A longer round trip fails memberlist's direct probes, and takes Raft's shortest leader lease. */
const MAX_ROUND_TRIP_MS = 500;

/** Returns how long loss may stall a TCP connection. With backoff, that is up to twice as long as the loss lasts. */
function retransmissionMs(effects: readonly PlannedEffect[]): number {
  const lossy = effects.filter(({ lossRate }) => lossRate !== undefined);
  const untilHealedMs = lossy.reduce((sum, { atMs, untilMs }) => sum + 2 * (untilMs - atMs) + TCP_RTO_MIN_MS, 0);
  return Math.min(untilHealedMs, tcpRetransmissionMs(lossy));
}

/** Returns how long a connection that survived the faults may stay silent after the heal. */
export const tcpBackoffMs = ({ longestLinkFaultMs = 0, effects }: Conditions): number =>
  Math.min(longestLinkFaultMs, retransmissionMs(effects), TCP_RTO_MAX_MS);

/** Returns how long these faults may hold up a round trip over TCP. */
export const tcpStallMs = (effects: readonly PlannedEffect[]): number =>
  effects.reduce((sum, { stallMs = 0 }) => sum + stallMs, retransmissionMs(effects) + 2 * combinedDelayMs(effects));

/** Whether these faults may make running members time out on each other. */
export const mayDisconnect = (effects: readonly PlannedEffect[]): boolean =>
  combinedLossRate(effects) === 1 ||
  effects.some(({ stallMs }) => stallMs !== undefined) ||
  2 * combinedDelayMs(effects) > MAX_ROUND_TRIP_MS ||
  tcpStallMs(effects) >= MAX_LAG_MS;

/** Returns the faults that are active at some time in [fromMs, untilMs]. */
export const activeIn = (faults: readonly PlannedEffect[], fromMs: number, untilMs: number): PlannedEffect[] =>
  faults.filter((fault) => fault.atMs <= untilMs && fromMs < fault.untilMs);

/** Returns the faults that may disconnect members, alone or together with others that do not. */
export function disconnecting(faults: readonly PlannedEffect[]): PlannedEffect[] {
  const mild = faults.filter((fault) => tcpStallMs([fault]) > 0 && !mayDisconnect([fault]));
  return faults.filter((fault) =>
    mayDisconnect(mild.includes(fault) ? activeIn(mild, fault.atMs, fault.untilMs) : [fault]),
  );
}

/** Returns the faults that may disconnect members, or that change processes, seeds or roles. */
export function disruptive(faults: readonly PlannedEffect[]): PlannedEffect[] {
  const cuts = new Set(disconnecting(faults));
  return faults.filter((one) => cuts.has(one) || (one.process ?? one.disturbsSeeds ?? one.operatorStep) !== undefined);
}

/**
 * Returns the first time after `fromMs` at which `neededMs` have passed without any of the faults, which are in order.
 */
export const undisturbedAt = (faults: readonly PlannedEffect[], fromMs: number, neededMs: number): number =>
  faults.reduce((end, { atMs, untilMs }) => (atMs < end ? Math.max(end, untilMs + neededMs) : end), fromMs + neededMs);

/** Returns since when the cluster at `atMs` has not had `recoveryMs` without any of the faults, which are in order. */
export const disturbedSince = (faults: readonly PlannedEffect[], atMs: number, recoveryMs: number): number =>
  faults.reduceRight((since, one) => (one.untilMs + recoveryMs > since ? Math.min(since, one.atMs) : since), atMs);

/** Returns the same member's next process. */
export const successorOf = (
  processes: readonly ObservedProcess[],
  { member, fromMs }: ObservedProcess,
): ObservedProcess | undefined => processes.find((other) => other.member === member && other.fromMs > fromMs);
