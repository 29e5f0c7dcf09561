/**
 * Plans for the conformance suite: members, channels, and the faults that a deployment may need to prepare for. Each
 * scenario schedules its own events.
 */

import { PLAN_FORMAT, PLAN_VERSION, type Plan } from '../../../domain/model/plan.ts';
import { type Data, settingsOf } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { ClusterFixture, ConformanceScenario } from './cluster-fixture.testkit.ts';

/** Nanoseconds per millisecond. */
export const MS = 1e6;

export const PAIR = ['n1', 'n2'];

/**
 * `rumor` settings that push each value once to each of the sender's neighbours. Members without neighbours send
 * nothing.
 */
export const PUSH_ONCE = {
  mode: 'push',
  feedback: 'blind',
  stop: 'counter',
  k: 1,
  maxRounds: 1,
  // Values that do not fit in the single round would never be sent.
  maxDatagramsPerRound: 1000,
  fanout: 8,
  intervalMs: 20,
};

/** `exact` means that the plan alone determines the times and counts of events, as in virtual time. */
export type Precision = 'exact' | 'rough';

/** Runs a scenario on the cluster under test. */
export type RunScenario = (scenario: ConformanceScenario) => Promise<ClusterFixture>;

export function planOf(
  names: readonly string[],
  channels: { readonly [protocol: string]: { readonly [key: string]: Data } },
  faults: readonly PlannedFault[] = [],
): Plan {
  return {
    format: PLAN_FORMAT,
    version: PLAN_VERSION,
    seed: 'conformance',
    members: names.map((name) => ({ name, startAtMs: 0 })),
    channels: Object.entries(channels).map(([name, changes]) => {
      const protocol = protocols.get(name);
      if (protocol === undefined) throw new Error(`no protocol ${name}`);
      const settings = settingsOf(protocol.settings, 'quick') as { readonly [key: string]: Data };
      return { name, protocol: name, settings: { ...settings, ...changes } };
    }),
    workloads: [],
    operations: [],
    faults,
    operationTimeoutMs: 1000,
    closing: { healAtMs: 1, pollEveryMs: 100, deadlineMs: 1 },
    network: { latencyMs: 1, jitterMs: 0 },
  };
}
