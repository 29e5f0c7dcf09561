/**
 * Members report their counters on shutdown. A container engine may take seconds to stop them, so the run must wait.
 */
import { expect, it } from 'vitest';
import { planOf, runOnSim } from './scenario.testkit.ts';

const NS_PER_S = 1e9;

/** Returns how many members have stopped by the end of the run, if each takes `afterS` seconds to stop. */
function countStopped(afterS: number): number {
  const plan = planOf('slow-ending', {}, { protocols: ['swim'], nodes: 5, timeMs: 12_000 });
  let stops = 0;
  runOnSim(plan, {
    tamper: (cluster) => {
      const stop = cluster.stop.bind(cluster);
      cluster.stop = (member) => cluster.at(cluster.now() + afterS * NS_PER_S, () => stop(member));
    },
    record: (line) => {
      if (line.type === 'member' && line.event === 'stop') stops++;
    },
  });
  return stops;
}

it('waits for members that take 10 s to stop, but not for those that take 60 s', () => {
  expect(countStopped(10)).toBe(5);
  expect(countStopped(60)).toBe(0);
});
