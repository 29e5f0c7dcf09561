/**
 * One run of the Lifeguard experiment (Dadgar, Phillips, Currey, arXiv 1707.00788, section V) on the simulated `consul`
 * protocol. After a warm-up, some members block before each send and after each receive, all during the same intervals.
 */

import type { ClusterEvents } from '../../../../domain/model/cluster.ts';
import type { TrafficLine } from '../../../../domain/model/history.ts';
import type { Plan } from '../../../../domain/model/plan.ts';
import { createOpenSim } from '../../../../harness/clusters/sim/sim.ts';
import { consul } from '../../../../impl/consul/consul.ts';
import type { ConsulGossipSettings } from '../../../../impl/consul/settings.ts';
import type { AnyProtocol, Data } from '../../../../impl/protocol.ts';
import type { SlowFault } from '../../../../nemesis/slow.ts';
import { split } from '../../../../util/rng.ts';
import { NS_PER_MS } from '../../../../util/time-units.ts';

const PROTOCOL = 'consul';
/** Data centre latency. */
const NETWORK = { latencyMs: 0.5, jitterMs: 0.5 };

export interface Experiment {
  readonly members: number;
  readonly settings: ConsulGossipSettings;
  /** The paper's C: the number of slowed members, sampled from all. */
  readonly slowed: number;
  /** The paper's D: how long each block lasts. */
  readonly blockMs: number;
  /** The paper's I: the interval between blocks. */
  readonly freeMs: number;
  /** Warm-up time before the first block. */
  readonly warmUpMs: number;
  /** Time from the first block to the end of the run. */
  readonly timeMs: number;
  readonly seed: string;
}

export interface ExperimentResult {
  /** How often a healthy (not slowed) member was marked dead, counted once per observer and event. */
  readonly falsePositives: number;
  /** The false positives whose observer was healthy too. */
  readonly falseAtHealthy: number;
  /**
   * For each slowed member detected during the first block: the time from its start until a healthy member marked the
   * member dead.
   */
  readonly firstDetectionsMs: readonly number[];
  /** Sent by all members since the first block. */
  readonly messages: number;
  readonly bytes: number;
}

/** Runs one experiment. Pure and deterministic. */
export function runLifeguardExperiment(experiment: Experiment): ExperimentResult {
  const { warmUpMs, timeMs, blockMs } = experiment;
  const plan = planOf(experiment);
  const [fault] = plan.faults as readonly [SlowFault];
  const slowed = new Set(fault.targets);
  const firstDetections = new Map<string, number>();
  let falsePositives = 0;
  let falseAtHealthy = 0;
  let messages = 0;
  let bytes = 0;
  let failure: Error | undefined;
  const noop = (): void => undefined;
  const events: ClusterEvents = {
    up: noop,
    down(member, _life, _time, expected, reason) {
      if (!expected) failure ??= new Error(`${member} went down: ${reason}`);
    },
    reply: noop,
    observe(member, _life, _channel, observation, time) {
      if (observation.kind !== 'status' || observation.status !== 'dead') return;
      const { subject } = observation;
      if (!slowed.has(subject)) {
        falsePositives++;
        if (!slowed.has(member)) falseAtHealthy++;
        return;
      }
      const sinceMs = time / NS_PER_MS - warmUpMs;
      if (sinceMs >= 0 && sinceMs <= blockMs && !slowed.has(member) && !firstDetections.has(subject))
        firstDetections.set(subject, sinceMs);
    },
    view: noop,
    traffic(line: TrafficLine) {
      if (line.since < warmUpMs * NS_PER_MS) return;
      for (const [count, size] of Object.values(line.sent)) {
        messages += count;
        bytes += size;
      }
    },
    paused: noop,
    failed(error) {
      failure ??= error;
    },
  };
  const protocols = new Map<string, AnyProtocol>([[PROTOCOL, consul]]);
  const cluster = createOpenSim(protocols)({ plan, events, directory: undefined });
  for (const { name } of plan.members) cluster.start(name, 1, 1, false);
  cluster.at(warmUpMs * NS_PER_MS, () => cluster.setFaults(plan.faults));
  cluster.at((warmUpMs + timeMs) * NS_PER_MS + 1, () => cluster.finish());
  cluster.run();
  if (failure !== undefined) throw failure;
  return { falsePositives, falseAtHealthy, firstDetectionsMs: [...firstDetections.values()], messages, bytes };
}

function planOf({ members, settings, slowed, blockMs, freeMs, warmUpMs, timeMs, seed }: Experiment): Plan {
  const names = Array.from({ length: members }, (_, index) => `n${index + 1}`);
  const endMs = warmUpMs + timeMs;
  return {
    format: 'hearsay-plan',
    version: 1,
    seed,
    members: names.map((name) => ({ name, startAtMs: 0 })),
    channels: [{ name: PROTOCOL, protocol: 'consul', settings: settings as { readonly [key: string]: Data } }],
    workloads: [],
    operations: [],
    faults: [
      {
        id: 'slow',
        type: 'slow',
        targets: split(seed, 'slowed').sample(names, slowed),
        atMs: warmUpMs,
        untilMs: endMs,
        blockMs,
        everyMs: blockMs + freeMs,
      },
    ],
    operationTimeoutMs: 1000,
    closing: { healAtMs: endMs, pollEveryMs: 1000, deadlineMs: 1000 },
    network: NETWORK,
  };
}
