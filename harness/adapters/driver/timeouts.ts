/** Timeouts that do not advance while this process is starved of CPU, since it cannot read responses then. */
import { type SystemWith, startupOf } from '../../../domain/model/systems/system-capabilities.ts';

/** Gossip may miss a member until a full state sync, which is at most two intervals away. This is Serf's. */
const SYNC_INTERVAL_MS = 30_000;
const MARGIN_MS = 10_000;
/** How many times longer a start may take on a busy machine. */
const BUSY_FACTOR = 8;

/** Returns how long a cluster may make no progress before all started members list each other as alive. */
export function formTimeoutMs(system: SystemWith<'lifecycle' | 'configuration'>): number {
  const syncMs = Math.max(SYNC_INTERVAL_MS, Number(system.settings?.pushPullIntervalMs?.default ?? 0));
  return 2 * syncMs + MARGIN_MS + BUSY_FACTOR * startupOf(system).startMs;
}

const TICK_MS = 100;

/**
 * Like `setTimeout`, but counts only time in which this process could run. A stall of any length counts as one tick, so
 * a response that arrived during it is read first. Returns a cancel function.
 */
export function setStallAwareTimeout(ms: number, callback: () => void): () => void {
  let ticksLeft = Math.ceil(ms / TICK_MS);
  const interval = setInterval(() => {
    ticksLeft--;
    if (ticksLeft > 0) return;
    clearInterval(interval);
    callback();
  }, TICK_MS);
  return () => clearInterval(interval);
}

/** Rejects if `pending` has not settled in time. */
export function withStallAwareTimeout<T>(ms: number, pending: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = setStallAwareTimeout(ms, () => reject(new Error(`no response within ${ms / 1000} s`)));
    pending.then(resolve, reject).finally(cancel);
  });
}
