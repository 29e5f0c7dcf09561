/** Measures how long the controller waits for a CPU, by how late its timers fire. Members report their own delay. */
import type { ClusterEvents } from '../../model/cluster.ts';
import type { RunClock } from './run-clock.ts';
import { StallMonitor } from './stall-monitor.ts';

const LATENESS_EVERY_NS = 1e9;

/** Reports the scheduling delay periodically until the clock is closed. Returns a function that stops measuring. */
export function watchLateness(clock: RunClock, events: Pick<ClusterEvents, 'lateness'>): () => void {
  const stalls = new StallMonitor({ now: () => clock.now() });
  let since = clock.now();
  const reportLateness = (): void => {
    const time = clock.now();
    events.lateness?.({ type: 'lateness', time, since, lateMs: stalls.take() });
    since = time;
    clock.at(time + LATENESS_EVERY_NS, reportLateness);
  };
  clock.at(since + LATENESS_EVERY_NS, reportLateness);
  return () => stalls.close();
}
