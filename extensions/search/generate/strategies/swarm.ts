/**
 * Swarm testing: a random subset of the nemeses, with random windows, load and settings, and at times a restart storm
 * or liveness mode.
 */

import { hasAddresses } from '../../../../domain/model/claims/declarations.ts';
import type { Plan } from '../../../../domain/model/plan.ts';
import { subjectSupport } from '../../../../domain/model/support/subject-support.ts';
import { hasNoneOf } from '../../../../domain/slo/fault-kinds.ts';
import { withExtendedSteps } from '../../../../harness/plan/check-windows.ts';
import { deploymentTimeMs } from '../../../../harness/plan/deployment-time.ts';
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import { generateRequest } from '../../../../harness/plan/random-request.ts';
import type { AnyDeclaration } from '../../../../impl/protocol.ts';
import { isByzantineBehaviour, needsLoad } from '../../../../nemesis/registry.ts';
import { split } from '../../../../util/rng.ts';
import { withClockBehind } from '../clock-behind.ts';
import { sampleDeployments, sampleGraceMs } from '../deployment.ts';
import { withIsolation } from '../isolation.ts';
import { withLinkSubsets } from '../link-subsets.ts';
import { withLivenessMode } from '../liveness-mode.ts';
import { withLoadBursts } from '../load-bursts.ts';
import { mayLoseNodes, nemesesFor, programRequest, withAllNeighbours } from '../program-space.ts';
import { withRestartStorm } from '../restart-storm.ts';
import { sampleSettings } from '../sample-settings.ts';
import { DEFAULT_TIME_MS, type Draw, hasFreeSize, type Strategy, type Target } from '../target.ts';
import { planWithNewBuild, planWithUpgrade } from '../upgrade.ts';

/** Probability of liveness mode, in which only a subset of the members (the core) is healed at the end. */
const LIVENESS_MODE_P = 0.25;
/**
 * Probability of a light load with very few operations. Most bugs need only one, and messages dominate a trial's run
 * time.
 */
const LIGHT_LOAD_P = 0.5;
const CONSENSUS_LIGHT_LOAD_P = 0.25;
const LIGHT_RATE = 1;
/**
 * Preferred cluster size. Two majorities of five members may overlap in only one, which exposes state that a protocol
 * forgets or counts twice.
 */
const PREFERRED_SIZE = 5;
const PREFERRED_SIZE_P = 0.4;
/** Probability of replacing the workloads' default rates, and the replacements in operations per second. */
const OTHER_RATE_P = 0.5;
const RATES = [1, 3, 10, 20] as const;
/**
 * Probability of a restart storm. It is higher for consensus protocols, because nothing else exposes a forgotten vote.
 */
const STORM_P = 0.35;
const CONSENSUS_STORM_P = 0.8;
/**
 * Operations per second during restart storms and resource faults, which have an effect only while operations are in
 * flight. The rest of the run is thinned to the normal rate (load-bursts.ts).
 */
const BUSY_RATES = [20, 40] as const;

/** Probability that a member restarts with its clock set back, if the plan has a restart that keeps state. */
const CLOCK_BEHIND_P = 0.3;

/**
 * Probabilities that a fault kind is enabled. Few kinds leave fault-free periods long enough to check time bounds; many
 * kinds produce rare combinations.
 */
const FAULT_PROBABILITIES = [0.08, 0.2, 0.3, 0.5] as const;
/** Minimum probability of Byzantine members. No other fault exercises a protocol's defences against them. */
const MIN_BYZANTINE_P = 0.5;
/** Minimum probability of Byzantine members for protocols that tolerate any behaviour, which is most of their logic. */
const MIN_BYZANTINE_P_IF_TOLERANT = 0.85;

/** The time allowed for each step of a deployment. With the quick settings, members are ready well within it. */
const DEPLOYMENT_STEP = { restartMs: 1800 };
/**
 * A library's members start within a second, and a deployment after a tenth of the load. Nobody detects the crash of
 * one that never joined.
 */
const MIN_LIBRARY_DEPLOYMENT_MS = 15_000;

/**
 * Samples the load's duration: mostly short, because short trials are cheap, but sometimes long enough for slow
 * protocols.
 */
function sampleDuration([min, max]: readonly [number, number], roll: number): number {
  return min + Math.floor((max - min) * roll * roll * roll);
}

/**
 * Samples the cluster size: the preferred size, or else the smaller of two samples, because cost grows faster than
 * size.
 */
function sampleNodes([min, max]: readonly [number, number], seed: string): readonly [number, number] {
  const random = split(seed, 'members');
  const range = max - min + 1;
  const smaller = min + Math.min(random.int(range), random.int(range));
  const nodes =
    random.next() < PREFERRED_SIZE_P && min <= PREFERRED_SIZE && PREFERRED_SIZE <= max ? PREFERRED_SIZE : smaller;
  return [nodes, nodes];
}

const toleratesAll = ({ tolerates = [] }: AnyDeclaration): boolean =>
  tolerates.some(({ behaviours }) => behaviours === 'all');

function minByzantineP(protocol: AnyDeclaration): number {
  // One Byzantine member voids every estimate of an aggregation.
  if (protocol.role === 'aggregation') return 0;
  return toleratesAll(protocol) ? MIN_BYZANTINE_P_IF_TOLERANT : MIN_BYZANTINE_P;
}

function swarmPlan(target: Target, { seed, isEarly }: Draw): Plan {
  const { subjects: protocols, space, catalog, nemeses, excluded } = target;
  const { program } = space;
  const kinds = target.kinds ?? program?.faults;
  /** Faults that are built apart from the nemeses may be of an excluded kind. The trial then does without them. */
  const ifAllowed = (plan: Plan | undefined) => (plan !== undefined && hasNoneOf(plan, excluded) ? plan : undefined);
  const { firstNumber = 1, workloads, overrides: given } = programRequest(program);
  const [nodes] = sampleNodes(isEarly && hasFreeSize(target) ? [target.nodes[0], PREFERRED_SIZE] : target.nodes, seed);
  const members = Array.from({ length: nodes }, (_, index) => `n${index + firstNumber}`);
  const mayDeploy = target.deploys || kinds !== undefined;
  const deployments = mayDeploy
    ? sampleDeployments(seed, { members, subjects: protocols, excluded }, target.isUpgrade ? ['rollout'] : kinds)
    : [];
  /** Whether the plan may have faults that are built apart from the nemeses. */
  const isUnrestricted = deployments.length === 0 && space.faults === undefined;
  const isConsensus = protocols.some(({ role }) => role === 'consensus');
  const support = subjectSupport(protocols);
  const candidates =
    program === undefined
      ? nemeses.filter(
          ({ type, needs }) => needs.every((need) => support(need) === undefined) && (kinds?.includes(type) ?? true),
        )
      : nemesesFor(program, nemeses);
  const random = split(seed, 'trial');
  const isLight = random.next() < (isConsensus ? CONSENSUS_LIGHT_LOAD_P : LIGHT_LOAD_P);
  const timeMs = Math.max(
    sampleDuration(target.timeMs ?? DEFAULT_TIME_MS, random.next()),
    deploymentTimeMs(deployments, nodes, DEPLOYMENT_STEP),
    deployments.length > 0 && protocols.some(hasAddresses) ? MIN_LIBRARY_DEPLOYMENT_MS : 0,
  );
  const faultP = FAULT_PROBABILITIES[random.int(FAULT_PROBABILITIES.length)] ?? 0;
  const byzantineP = Math.max(...protocols.map(minByzantineP));
  const generated = generateRequest({
    seed,
    firstNumber,
    protocols: target.protocols,
    nemeses: candidates,
    nodes: [nodes, nodes],
    timeMs: [timeMs, timeMs],
    probability: (type) => (isByzantineBehaviour(type) ? Math.max(faultP, byzantineP) : faultP),
    includesLoadFaults: true,
  });
  // A repeated deployment would not fit into its short windows.
  const deployed =
    deployments.length === 0 ? {} : { faultEveryMs: undefined, faultForMs: undefined, graceMs: sampleGraceMs(seed) };
  const request = { ...generated, ...deployed, faults: [...generated.faults, ...deployments] };
  const sampledRate = random.next() < OTHER_RATE_P ? RATES[random.int(RATES.length)] : undefined;
  const otherRate = isLight ? LIGHT_RATE : sampledRate;
  const hasStorm =
    isUnrestricted && !isLight && program === undefined && random.next() < (isConsensus ? CONSENSUS_STORM_P : STORM_P);
  const isBusy = hasStorm || (!isLight && request.faults.some(({ nemesis }) => needsLoad(nemesis.type)));
  const busyRate = isBusy ? BUSY_RATES[random.int(BUSY_RATES.length)] : undefined;
  const ratePerSecond = space.ratePerSecond ?? busyRate ?? otherRate;
  const isByzantine = request.faults.some(({ nemesis }) => isByzantineBehaviour(nemesis.type));
  const trial = { seed, nodes, isByzantine, hasDeployment: deployments.length > 0 };
  const chosen = space.settings === 'drawn' ? protocols.flatMap((protocol) => sampleSettings(protocol, trial)) : given;
  const hasForeign = deployments.some(({ nemesis }) => nemesis.type === 'foreign-member');
  const overrides = hasForeign ? withIsolation(protocols, chosen) : chosen;
  const planned = { ...request, workloads, overrides, ratePerSecond, targetsRunningMembers: true } as const;
  const mayUpgrade = space.settings === 'drawn' && deployments.some(({ nemesis }) => nemesis.type === 'rollout');
  const planOneBuild = mayUpgrade ? planWithUpgrade : makePlan;
  const sampled = (target.isUpgrade ? planWithNewBuild : planOneBuild)(planned, catalog);
  const plan = withLinkSubsets(withExtendedSteps(sampled), seed);
  const withStorm = hasStorm ? (ifAllowed(withRestartStorm(plan, catalog, seed)) ?? plan) : plan;
  const baseRates = new Map(
    catalog.workloads.map(({ name, defaultRate }) => [name, otherRate ?? defaultRate(request.nodes)]),
  );
  const thinned = isBusy && space.ratePerSecond === undefined ? withLoadBursts(withStorm, baseRates, seed) : withStorm;
  const isClockBehind = space.faults === undefined && split(seed, 'is behind').next() < CLOCK_BEHIND_P;
  const loaded = isClockBehind ? (ifAllowed(withClockBehind(thinned, catalog, seed)) ?? thinned) : thinned;
  if (random.next() >= LIVENESS_MODE_P || !isUnrestricted || (program !== undefined && !mayLoseNodes(program)))
    return loaded;
  const withCore = ifAllowed(withLivenessMode(loaded, catalog, seed)) ?? loaded;
  return program === undefined ? withCore : withAllNeighbours(withCore);
}

/** It has no turns of its own, and gets the trials of protocols that the other strategies leave. */
export const swarm = { name: 'swarm', weight: () => 0, plan: swarmPlan } satisfies Strategy;
