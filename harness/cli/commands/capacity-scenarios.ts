/** The scenarios in which `capacity --validate` compares a model with its real system. */

import type { OpenCluster } from '../../../domain/model/cluster.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { type Measurements, readMetric } from '../../../domain/model/results/measurements.ts';
import { akka } from '../../../impl/akka/akka.ts';
import { pushPullScale } from '../../../impl/primitives/push-pull-scale.ts';
import type { AnyProtocol, Observation } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { BatchRunOptions } from '../../app/execution/run-once.ts';
import { builtinProtocols } from '../../app/protocol-registry.ts';
import { createRegistry, type Registry } from '../../app/registry.ts';
import { PhaseTraffic, withTraffic } from '../../capacity/phase-traffic.ts';
import { createOpenSim } from '../../clusters/sim/sim.ts';
import { makePlan } from '../../plan/make-plan.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { runPlan } from '../../run/run-plan.ts';
import { BASE_REQUEST } from '../common/plan-request.ts';

interface Model {
  readonly protocol: string;
  /** Deviations from the protocol's default settings. */
  readonly overrides: readonly SettingOverride[];
  /** The system's TCP traffic is all gossip, so it can be compared with the model's. */
  readonly streamsGossip?: true;
}

/** The built-in protocol that models each real system. */
export const SYSTEM_MODELS: Readonly<Record<string, Model>> = {
  // The adapter starts Serf agents without tags.
  serf: { protocol: 'consul', overrides: [{ protocol: 'consul', key: 'stateBytes', text: '15' }], streamsGossip: true },
  consul: { protocol: 'consul', overrides: [] },
  cassandra: { protocol: 'cassandra', overrides: [] },
  pekko: { protocol: 'akka', overrides: [] },
};
/** Fault-free time for the cluster to settle before the first fault. */
const SETTLE_MS = 15_000;

/** `read` returns Infinity if the event never completed, or the run lacks the metric. */
interface ModelCheckMetric {
  readonly name: string;
  readonly label: string;
  read(run: Measurements): number;
}

const upperBound = (run: Measurements, name: string): number => readMetric(run, name)?.high ?? Number.POSITIVE_INFINITY;

const maxMetric = (name: string, label: string): ModelCheckMetric => ({
  name,
  label,
  read: (run) => upperBound(run, `${name}.max`),
});
const scalarMetric = (name: string, label: string): ModelCheckMetric => ({
  name,
  label,
  read: (run) => upperBound(run, name),
});

const BYTES = 'bytes_per_member_second';
/** Message kinds that the model sends over streams instead of datagrams. */
const STREAMED_KINDS = ['consul.sync', 'consul.stream-ping', 'consul.stream-ack'];

/** Returns bytes per member and second sent over streams, such as full state exchanges. */
function streamedBytes({ metrics }: Measurements): number {
  const systemKey = Object.keys(metrics).find((name) => name.endsWith(`.tcp/${BYTES}`));
  if (systemKey !== undefined) return Number(metrics[systemKey]);
  return STREAMED_KINDS.reduce((sum, kind) => sum + Number(metrics[`${kind}/${BYTES}`] ?? 0), 0);
}

/**
 * Returns bytes per member and second sent in datagrams. TCP may carry more than gossip, such as Consul's write log.
 */
function datagramBytes({ metrics }: Measurements): number {
  const rate = (scope: string): number => Number(metrics[`${scope}${BYTES}`] ?? 0);
  const systemKey = Object.keys(metrics).find((name) => name.endsWith(`.udp/${BYTES}`));
  if (systemKey !== undefined) return Number(metrics[systemKey]);
  return rate('') - STREAMED_KINDS.reduce((sum, kind) => sum + rate(`${kind}/`), 0);
}

export interface CheckScenario {
  readonly untilMs: number;
  readonly metrics: readonly ModelCheckMetric[];
  faults(members: readonly string[], untilMs: number, run: number): readonly PlannedFault[];
}

const DETECTION = maxMetric('detection_ms', 'failure detection');

export const CRASH: CheckScenario = {
  untilMs: SETTLE_MS + 30_000,
  faults: (members, untilMs) => {
    const targets = members.slice(-1);
    return [{ id: 'kill-1', type: 'kill', restart: 'with-state', targets, atMs: SETTLE_MS, untilMs }];
  },
  metrics: [
    DETECTION,
    {
      name: 'detection_ms',
      label: 'failure detection, first to last',
      read: (run) => {
        const last = DETECTION.read(run);
        return Number.isFinite(last) ? last - upperBound(run, 'first_detection_ms.max') : last;
      },
    },
    { name: BYTES, label: 'UDP bandwidth per member', read: datagramBytes },
  ],
};

/**
 * Long enough for several full state exchanges in the second half of the run, where traffic is measured. They happen
 * every 30 s, less often in large clusters.
 */
export const streamScenario = (nodes: number): CheckScenario => ({
  untilMs: FULL_STATE_EXCHANGES * 30_000 * pushPullScale(nodes),
  faults: () => [],
  metrics: [{ name: BYTES, label: 'TCP bandwidth per member', read: streamedBytes }],
});
const FULL_STATE_EXCHANGES = 6;

/** The packet loss and partition scenarios. Each gets its own run on both the real system and the model. */
export const LOSS_AND_PARTITION: readonly CheckScenario[] = [
  {
    untilMs: SETTLE_MS + 60_000,
    faults: (_, untilMs) => [{ id: 'loss-1', type: 'loss', links: 'all', probability: 0.3, atMs: SETTLE_MS, untilMs }],
    metrics: [scalarMetric('false_deaths_per_member_hour', 'false positives/h, 30 % loss')],
  },
  {
    untilMs: SETTLE_MS + 120_000,
    faults: (members, _, run) => {
      const half = members.length >> 1;
      const cuts = [
        { from: members.slice(0, half), to: members.slice(half) },
        { from: members.slice(half), to: members.slice(0, half) },
      ];
      // By then each side has marked the other dead. Members contact dead peers every 30 s, so heal at three phases of
      // that period.
      const untilMs = SETTLE_MS + 40_000 + 10_000 * (run % 3);
      return [{ id: 'partition-1', type: 'partition', shape: 'halves', cuts, atMs: SETTLE_MS, untilMs }];
    },
    metrics: [maxMetric('merge_ms', 'partition recovery')],
  },
];

/**
 * The built-in models, with statuses as the real systems' adapters report them. The Akka model marks an unreachable
 * member suspect until it is downed, but users of the real system already treat it as dead.
 */
const models = () => new Map(builtinProtocols().byName).set('akka', unreachableIsDead(akka));

function unreachableIsDead(model: AnyProtocol): AnyProtocol {
  const convert = (observation: Observation): Observation =>
    observation.kind === 'status' && observation.status === 'suspect'
      ? { ...observation, status: 'dead' }
      : observation;
  return {
    ...model,
    handle: (state, event, ctx) => model.handle(state, event, { ...ctx, emit: (each) => ctx.emit(convert(each)) }),
  };
}

/** One side of the comparison: the real system or its model. The two may have the same name. */
export interface ModelCheckSide extends Registry, Pick<Model, 'protocol' | 'overrides'> {
  readonly cluster: string;
  readonly open: OpenCluster;
}

export const simulatedSide = (model: Model): ModelCheckSide => ({
  ...createRegistry(),
  ...model,
  cluster: 'sim',
  open: createOpenSim(models()),
});

export function scenarioPlan(
  scenario: CheckScenario,
  side: ModelCheckSide,
  nodes: number,
  seed: string,
  run: number,
): Plan {
  const { protocol, overrides, catalog } = side;
  const load = { protocols: [protocol], overrides, workloads: [], timeMs: scenario.untilMs };
  const faultFree = makePlan({ ...BASE_REQUEST, ...load, nodes, seed: `${seed}-${run}` }, catalog);
  const names = faultFree.members.map((member) => member.name);
  return { ...faultFree, faults: scenario.faults(names, scenario.untilMs, run) };
}

/** Runs a scenario's plan. Its traffic is that of the second half. */
export async function runScenario(
  scenario: CheckScenario,
  { cluster, open, analyzerDeps }: ModelCheckSide,
  plan: Plan,
  { signal, onLine }: Partial<BatchRunOptions> = {},
) {
  const traffic = new PhaseTraffic({ steady: [scenario.untilMs / 2, scenario.untilMs] });
  const result = await runPlan({
    plan,
    cluster,
    open,
    deps: analyzerDeps,
    watch: traffic.watch,
    signal,
    record: onLine,
  });
  return withTraffic(result, traffic.phases());
}
