/** What the effects of several faults add up to, for claims and bounds. */
import type { Conditions, FaultEffect } from '../protocol.ts';

/** The probability with which a correct subject may miss a bound. */
const MISS_PROBABILITY = 1e-9;

/** Returns the probability that any of these faults loses a message. */
export const combinedLossRate = (effects: readonly FaultEffect[]): number =>
  1 - effects.reduce((kept, { lossRate = 0 }) => kept * (1 - lossRate), 1);

/** Returns the one-way latency that these faults add together. */
export const combinedDelayMs = (effects: readonly FaultEffect[]): number =>
  effects.reduce((sum, { delayMs = 0 }) => sum + delayMs, 0);

/** Returns the number of round trips of which one succeeds under these faults, except with the miss probability. */
export function attemptsNeeded(effects: readonly FaultEffect[], missProbability = MISS_PROBABILITY): number {
  // Within a burst, the next message is lost too unless the burst ends.
  const repeated = effects.map(({ lossRate = 0, lossBurst = 1 }) => ({
    lossRate: Math.max(lossRate, 1 - 1 / lossBurst),
  }));
  const failure = 1 - (1 - combinedLossRate(repeated)) ** 2;
  return failure >= 1
    ? Number.POSITIVE_INFINITY
    : Math.max(1, Math.ceil(Math.log(missProbability) / Math.log(failure)));
}

/** Linux's minimum retransmission timeout (TCP_RTO_MIN). It doubles with each retransmission. */
export const TCP_RTO_MIN_MS = 200;
/** Accepted probability that a segment needs more retransmissions than allowed for. */
const TCP_MISS_PROBABILITY = 1e-6;

/** Returns how long the loss of these faults may stall a TCP connection while they last. */
export const tcpRetransmissionMs = (effects: readonly FaultEffect[]): number =>
  TCP_RTO_MIN_MS * (2 ** (attemptsNeeded(effects, TCP_MISS_PROBABILITY) - 1) - 1);

/**
 * Whether the faults may keep a running member from getting a response from another for `ms`, if it tries every
 * `retryMs`.
 */
export function maySilenceFor({ effects }: Pick<Conditions, 'effects'>, ms: number, retryMs: number): boolean {
  const lossy = effects.filter(({ lossRate }) => lossRate !== undefined);
  const lossyMs = lossy.reduce((sum, { atMs, untilMs }) => sum + untilMs - atMs + retryMs, 0);
  const lostMs = Math.min(lossyMs, (attemptsNeeded(lossy) - 1) * retryMs);
  const stalledMs = effects.reduce((sum, { stallMs = 0 }) => sum + stallMs, 0);
  return lostMs + stalledMs + 2 * combinedDelayMs(effects) >= ms;
}

/** Whether a fault ends a process, by a kill, a graceful stop or a leave. */
export const endsProcess = ({ process }: FaultEffect): boolean => process === 'kill' || process === 'leave';
