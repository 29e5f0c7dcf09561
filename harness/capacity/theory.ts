/** Theoretical predictions for the metrics of `hearsay capacity`, from formulas and lock-step simulation. */

import type { Plan, PlannedChannel } from '../../domain/model/plan.ts';
import { detectionPeriods, probeMessagesPerPeriod } from '../../impl/theory/detection.ts';
import { roundsUntilAll } from '../../impl/theory/rounds-distribution.ts';
import type { LockStepSpec } from './lockstep/lock-step.ts';
import { simulateDissemination } from './lockstep/monte-carlo.ts';
import type { Expectation } from './rows.ts';

/** The assumptions behind the predictions, shown in the report. */
export const THEORY_NOTES: readonly string[] = [
  'Theory assumes synchronous rounds, one per protocol interval. Simulated members are not synchronized and ' +
    'forward an update in less than a full interval, so their times are shorter.',
  'The message rate of swim counts pings and acks, without joins and full-state syncs.',
  'There is no theory for the other metrics. Bandwidth depends on the payload.',
];

/** Budget for lock-step simulation: runs times members is about this, with at least three runs. */
const MEMBER_RUN_BUDGET = 200_000;
const MAX_RUNS = 200;

/** Returns the predictions for the plan's protocols at the given cluster size and loss rate. */
export function expectationsOf({ channels, workloads }: Plan, members: number, loss: number): Expectation[] {
  const expected: Expectation[] = [];
  const add = (scope: string, metric: string, value: number | undefined): void => {
    if (value === undefined) return;
    expected.push({ members, scope, figure: metric, value });
    // With a single protocol, its metrics are also those of the whole run.
    if (channels.length === 1 && scope !== '') expected.push({ members, scope: '', figure: metric, value });
  };
  for (const channel of channels) {
    const { name, protocol, settings } = channel;
    if (protocol === 'swim') {
      const intervalMs = Number(settings.probeIntervalMs);
      const periods = detectionPeriods(members, loss, Number(settings.suspicionMultiplier));
      add('', 'detection_ms.max', periods.all * intervalMs);
      const probes = { arrives: 1 - loss, alive: 1, indirect: Number(settings.indirectProbes) };
      add(name, 'messages_per_member_second', (probeMessagesPerPeriod(probes) * 1000) / intervalMs);
    } else if (protocol === 'rumor') {
      const summary = simulateDissemination({
        ...(settings as unknown as Pick<LockStepSpec, 'mode' | 'stop' | 'feedback' | 'k' | 'fanout'>),
        n: members,
        loss,
        seed: 'theory',
        runs: Math.min(MAX_RUNS, Math.max(3, Math.floor(MEMBER_RUN_BUDGET / members))),
      });
      const timeToCoverageMs = (fraction: number): number | undefined => {
        const round = summary.coverage.findIndex((mean) => (mean * members - 1) / (members - 1) >= fraction);
        return round < 0 ? undefined : round * Number(settings.intervalMs);
      };
      // Delivery is measured per member, so the coverage curve without the origin is the CDF of the delivery round.
      add(name, 'delivery_ms.p50', timeToCoverageMs(0.5));
      add(name, 'delivery_ms.p99', timeToCoverageMs(0.99));
      add(name, 'broadcast_all_ms.p50', (summary.lastArrival.mean ?? 0) * Number(settings.intervalMs));
    } else if (protocol === 'anti-entropy' || protocol === 'push') {
      // The metric is per workload, so it describes this protocol only if no other protocol runs that workload.
      const loads = workloads.filter(({ name: load }) => load === 'register');
      if (loads.length === 1 && loads[0]?.channel === name) {
        const { median, p99 } = fullDisseminationMs(channel, members, loss);
        add('register', 'write_all_ms.p50', median);
        add('register', 'write_all_ms.p99', p99);
      }
    }
  }
  return expected;
}

function fullDisseminationMs({ settings }: PlannedChannel, n: number, loss: number) {
  const mode = (settings.mode ?? 'push') as LockStepSpec['mode'];
  const { median, p99 } = roundsUntilAll({ n, mode, fanout: Number(settings.fanout ?? 1), loss });
  const inMs = (rounds: number | undefined) =>
    rounds === undefined ? undefined : rounds * Number(settings.intervalMs);
  return { median: inMs(median), p99: inMs(p99) };
}
