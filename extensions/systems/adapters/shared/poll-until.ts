/**
 * Helpers for an adapter's steps, which wait for a cluster to form, a member to join, or an operator step to take
 * effect.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { setStallAwareTimeout } from '../../../../harness/adapters/driver/timeouts.ts';

const POLL_INTERVAL_MS = 100;
const POLL_TIMEOUT_MS = 1000;

/**
 * Polls until `test` returns true. Rejects after `timeoutMs`, even if `test` hangs, with `what` as the description of
 * the failure.
 */
export async function pollUntil(what: string, timeoutMs: number, test: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  const timer = new AbortController();
  const timeout = delay(timeoutMs, false, { signal: timer.signal });
  try {
    while (!(await Promise.race([test(), timeout]))) {
      if (performance.now() >= deadline) throw new Error(`after ${timeoutMs / 1000} s ${what}`);
      await delay(POLL_INTERVAL_MS);
    }
  } finally {
    timer.abort();
  }
}

/**
 * Polls until an accepted operator command has taken effect; most systems acknowledge before they act. A rejection of
 * `isDone` counts as false. Rejects after `timeoutMs`.
 */
export async function waitForEffect(timeoutMs: number, isDone: () => Promise<boolean>): Promise<void> {
  const poll = (): Promise<boolean> =>
    // A polled member may be paused and never respond.
    Promise.race([isDone().catch(() => false), delay(POLL_TIMEOUT_MS, false, { ref: false })]);
  const timeout = new Error(`accepted, but it did not happen within ${timeoutMs / 1000} s`);
  await pollUntil('it was not seen', timeoutMs, poll).catch(() => Promise.reject(timeout));
}

const RESPONSE_TIMEOUT_MS = 3000;

/** Tries the peers in turn until one succeeds, since some members may be down. Rejects with the last error. */
export async function tryInTurn<T>(peers: readonly T[], attempt: (peer: T) => Promise<unknown>): Promise<void> {
  let lastError: unknown = new Error('there is no other member');
  for (const peer of peers) {
    const timer = new AbortController();
    const timeout = delay(RESPONSE_TIMEOUT_MS, undefined, { signal: timer.signal });
    try {
      await Promise.race([attempt(peer), timeout.then(() => Promise.reject(new Error('no answer')))]);
      return;
    } catch (error) {
      lastError = error;
    } finally {
      timer.abort();
    }
  }
  throw lastError;
}

/** Queries all peers together, and returns those that respond, each with its response. */
export async function responsesOf<Peer, T>(
  peers: readonly Peer[],
  query: (peer: Peer) => Promise<T>,
): Promise<(readonly [Peer, T])[]> {
  let cancel = (): void => undefined;
  const timeout = new Promise<[]>((resolve) => (cancel = setStallAwareTimeout(RESPONSE_TIMEOUT_MS, () => resolve([]))));
  const ask = (peer: Peer) =>
    query(peer).then(
      (response) => [[peer, response] as const],
      () => [],
    );
  return (await Promise.all(peers.map((peer) => Promise.race([ask(peer), timeout]))).finally(cancel)).flat();
}

export function succeeds(attempt: Promise<unknown>): Promise<boolean> {
  return attempt.then(() => true).catch(() => false);
}

/** Calls `use` with the client, and closes the client afterwards. */
export function withClient<C extends { close(): void }, T>(client: C, use: (client: C) => Promise<T>): Promise<T> {
  return use(client).finally(() => client.close());
}
