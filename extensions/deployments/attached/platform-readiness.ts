/** Reads the results of a container's health check, or of a pod's readiness probes. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Platform } from './platform.ts';

const POLL_INTERVAL_MS = 200;

/** A container that cannot be inspected is not known to be ready. */
const isReadyNow = async (platform: Platform, id: string): Promise<boolean> =>
  (await platform.inspect(id).catch(() => undefined))?.isReady === true;

/** Reports each change of the container's readiness until `isOver`. It starts as not ready. */
export async function watchReadiness(
  platform: Platform,
  id: string,
  onChange: (isReady: boolean) => void,
  isOver: () => boolean,
): Promise<void> {
  let wasReady = false;
  while (!isOver()) {
    const isReady = await isReadyNow(platform, id);
    if (isReady !== wasReady && !isOver()) onChange(isReady);
    wasReady = isReady;
    await delay(POLL_INTERVAL_MS);
  }
}

/** Resolves to whether the container is ready within the timeout. */
export async function awaitReady(platform: Platform, id: string, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  while (!(await isReadyNow(platform, id))) {
    if (performance.now() > deadline) return false;
    await delay(POLL_INTERVAL_MS);
  }
  return true;
}
