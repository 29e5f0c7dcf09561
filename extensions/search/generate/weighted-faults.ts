/**
 * Samples faults by weight. Weights and intensities favour what has broken real systems before: wall-clock jumps,
 * partial partitions, sub-second restarts, leave and rejoin, and partitions that heal just as a member is marked dead.
 */

import { backendSupport } from '../../../harness/clusters/capabilities.ts';
import type { PlannedWindow } from '../../../harness/plan/fault-windows.ts';
import type { AnyDeclaration, Random } from '../../../impl/protocol.ts';
import { churn } from '../../../nemesis/churn.ts';
import { clockSkew } from '../../../nemesis/clock-skew.ts';
import type { FaultBase } from '../../../nemesis/contract/fault.ts';
import type { FaultWithoutId, Nemesis, RequestedNemesis } from '../../../nemesis/contract/nemesis.ts';
import { hostFailure } from '../../../nemesis/host-failure.ts';
import { type KillFault, kill } from '../../../nemesis/kill.ts';
import { loss } from '../../../nemesis/loss.ts';
import { type PartitionShape, partition, supportsShape } from '../../../nemesis/partition.ts';
import { pause } from '../../../nemesis/pause.ts';
import { preempt } from '../../../nemesis/preempt.ts';
import { DEPLOYMENT_KINDS, type PlannedFault, SEARCHED_NEMESES } from '../../../nemesis/registry.ts';
import { replace } from '../../../nemesis/replace.ts';
import { resolveTargets } from '../../../nemesis/targets.ts';
import { UserError } from '../../../util/errors.ts';
import { split } from '../../../util/rng.ts';
import { DEPLOYMENT_FLAGS } from './deployment.ts';
import { pickOne } from './pick.ts';

export interface FaultSamplingContext {
  readonly members: readonly string[];
  /** All members that ever run. One that a partition left out would connect its sides. Defaults to `members`. */
  readonly planned?: readonly string[];
  readonly roles: readonly string[];
  /** The operator actions that the system supports. */
  readonly steps: NonNullable<AnyDeclaration['operatorSteps']>;
  /** Faults start after `fromMs` and end by `untilMs`, except clock skew, which may last until `endMs`. */
  readonly fromMs: number;
  readonly untilMs: number;
  readonly endMs: number;
  /** The system's failure detection bound. */
  readonly detectionMs: number;
}

/** A fault without an id, which is assigned when the plan is built. */
export type SampledFault = FaultWithoutId<PlannedFault>;

type WindowSampler = (random: Random, context: FaultSamplingContext) => PlannedWindow;

interface FaultGenerator {
  /** The fault's `type` in a plan. */
  readonly type: string;
  readonly weight: number;
  sample(random: Random, context: FaultSamplingContext): readonly SampledFault[];
}

const MIN_DURATION_MS = 50;
/** Unless a system has longer timeouts, most of its reactions to a fault happen within this time. */
const REACTION_MS = 8000;
/** Duration range, as fractions of the detection bound, of a fault meant to end just as a member is marked dead. */
const DETECTION_FRACTIONS = [0.4, 1.1] as const;

/** Time allowed for members to apply an operator action. */
const OPERATOR_STEP_MS = 5000;
/** A member is removed within this final fraction of its downtime, when the others have marked it dead. */
const REMOVAL_FRACTION = 0.4;

/** Samples a window with a log-uniform duration. */
function anyWindow(random: Random, { fromMs, untilMs, detectionMs }: FaultSamplingContext): PlannedWindow {
  const max = Math.min(Math.max(REACTION_MS, detectionMs), untilMs - fromMs);
  return randomWindow(random, MIN_DURATION_MS * (max / MIN_DURATION_MS) ** random.next(), fromMs, untilMs);
}

function untilDetected(random: Random, { fromMs, untilMs, detectionMs }: FaultSamplingContext): PlannedWindow {
  const [min, max] = DETECTION_FRACTIONS;
  return randomWindow(random, detectionMs * (min + (max - min) * random.next()), fromMs, untilMs);
}

const withinASecond = (random: Random, { fromMs, untilMs }: FaultSamplingContext): PlannedWindow =>
  randomWindow(random, 100 + random.int(900), fromMs, untilMs);

const operatorWindow = (random: Random, { fromMs, untilMs }: FaultSamplingContext): PlannedWindow =>
  randomWindow(random, OPERATOR_STEP_MS, fromMs, untilMs);

/** Samples a window for clock skew: half of them last to the end of the run, the others end before the final crash. */
function clockWindow(random: Random, context: FaultSamplingContext): PlannedWindow {
  const { fromMs, untilMs, endMs } = context;
  return random.next() < 0.5
    ? anyWindow(random, context)
    : { atMs: fromMs + random.int(untilMs - fromMs), untilMs: endMs };
}

function randomWindow(random: Random, durationMs: number, fromMs: number, untilMs: number): PlannedWindow {
  const length = Math.max(1, Math.min(Math.round(durationMs), untilMs - fromMs));
  const atMs = fromMs + random.int(untilMs - fromMs - length + 1);
  return { atMs, untilMs: atMs + length };
}

/** Plans a fault in the given window, the same way its CLI flag would. */
function planFault<Fault extends FaultBase, Argument>(
  nemesis: RequestedNemesis<Fault, Argument>,
  argument: Argument,
  window: PlannedWindow,
  random: Random,
  {
    members,
    planned = members,
    roles,
    steps,
    endMs,
  }: Pick<FaultSamplingContext, 'members' | 'planned' | 'roles' | 'steps' | 'endMs'>,
): readonly SampledFault[] {
  return nemesis.plan(argument, {
    members: nemesis.family === 'partition' || nemesis.family === 'link' ? planned : members,
    roles,
    operatorSteps: steps,
    random,
    timeMs: endMs,
    windows: [window],
    withoutState: false,
    haveAddresses: true,
    behaviours: new Map(),
    tolerated: () => ({ all: 0, some: 0 }),
  }) as readonly unknown[] as readonly SampledFault[];
}

/** Returns a generator that plans the fault from one of `flagValues`, chosen at random. */
function fromFlag<Fault extends FaultBase, Argument>(
  weight: number,
  nemesis: Nemesis<Fault, Argument>,
  flagValues: readonly string[],
  window: WindowSampler,
): FaultGenerator {
  return {
    type: nemesis.type,
    weight,
    sample: (random, context) =>
      planFault(nemesis, nemesis.parse(pickOne(random, flagValues)), window(random, context), random, context),
  };
}

/** Returns a generator of a partition with one of the `shapes` that the cluster is large enough for. */
function fromShapes(weight: number, shapes: readonly PartitionShape[], window: WindowSampler): FaultGenerator {
  return {
    type: partition.type,
    weight,
    sample: (random, context) => {
      const supported = shapes.filter((shape) => supportsShape(shape, context.members.length));
      return planFault(partition, pickOne(random, supported), window(random, context), random, context);
    },
  };
}

/** Plans an operator's removal of a member that has crashed, or that looks dead because it is partitioned. */
function removal(
  random: Random,
  context: FaultSamplingContext,
  step: string,
  restart: KillFault['restart'] | undefined,
): readonly SampledFault[] {
  const targets = random.sample(context.members, 1);
  const downtime = untilDetected(random, context);
  const atMs = downtime.untilMs - Math.ceil(random.next() * REMOVAL_FRACTION * (downtime.untilMs - downtime.atMs));
  const untilMs = Math.min(atMs + OPERATOR_STEP_MS, context.untilMs);
  const removed: SampledFault = { type: 'operator', step, targets, atMs, untilMs };
  if (restart === undefined && random.next() < 0.5) {
    return [...planFault(partition, { type: 'names', names: targets }, downtime, random, context), removed];
  }
  return [{ type: 'kill', targets, restart: restart ?? 'with-state', ...downtime }, removed];
}

/** Whether the nemesis can be planned in a window of any length, and without regard to the protocols. */
export const fitsAnyWindow = (nemesis: Nemesis): boolean => nemesis !== churn && nemesis.family !== 'behaviour';

/** Samples a nemesis' faults in one window. Empty if the cluster is too small for the sample. */
export function sampleNemesis(
  nemesis: Nemesis,
  window: PlannedWindow,
  random: Random,
  members: readonly string[],
): readonly SampledFault[] {
  const context = { members, roles: [], steps: {}, endMs: window.untilMs };
  try {
    return planFault(nemesis, nemesis.sample(random, members), window, random, context);
  } catch (error) {
    if (error instanceof UserError) return [];
    throw error;
  }
}

/** Support is known for faults and not for nemeses, so this tries a sample. */
export const supportsNemesis = ({ supports }: FaultChoice, nemesis: Nemesis): boolean =>
  sampleNemesis(nemesis, { atMs: 0, untilMs: REACTION_MS }, split('support'), ['n1', 'n2', 'n3', 'n4', 'n5']).some(
    supports,
  );

/** The nemeses that searches sample for a system: those that the simulator can inject into one. */
const OF_SYSTEMS = SEARCHED_NEMESES.filter(
  (nemesis) => fitsAnyWindow(nemesis) && !nemesis.needs.some(backendSupport('sim', 'system')),
);

/** Real processes run too few plans for faults that rarely have an effect under their light load. */
export const OF_REAL_PROCESSES = OF_SYSTEMS.filter(
  ({ needs, needsLoad }) => needsLoad !== true && !needs.some(backendSupport('netns', 'system')),
);

const CLOCK_JUMPS = ['+5s', '-5s', '+1m', '-1m', '+1h', '-1h'].flatMap((step) => [step, `${step},one`]);

const GENERATORS: readonly FaultGenerator[] = [
  fromFlag(4, clockSkew, CLOCK_JUMPS, clockWindow),
  fromShapes(3, ['few', 'bridge', 'one-way', 'random'], anyWindow),
  fromShapes(2, ['one', 'halves', 'all'], untilDetected),
  fromFlag(2, kill, ['one', '2'], withinASecond),
  fromFlag(1, kill, ['one'], untilDetected),
  {
    // A member without state replaces a crashed one.
    type: kill.type,
    weight: 1,
    sample: (random, context) => {
      const targets = random.sample(context.members, 1);
      return [{ type: 'kill', targets, restart: 'without-state', ...untilDetected(random, context) }];
    },
  },
  fromFlag(1, pause, ['one'], untilDetected),
  {
    type: 'leave',
    weight: 2,
    sample: (random, context) => {
      const targets = random.sample(context.members, 1);
      return [{ type: 'leave', targets, rejoin: random.next() < 0.5, ...anyWindow(random, context) }];
    },
  },
  {
    type: 'operator',
    weight: 3,
    sample: (random, context) => {
      const steps = Object.entries(context.steps).filter(
        ([, { isGenerated, timing }]) => isGenerated !== false && timing === undefined,
      );
      if (steps.length === 0) return [];
      const [step, { role, whileDown }] = pickOne(random, steps);
      if (role === undefined) return removal(random, context, step, whileDown);
      const target = resolveTargets({ type: 'role', role, howMany: 'one' }, { ...context, random }, step);
      return [{ type: 'operator', step, ...target, ...operatorWindow(random, context) }];
    },
  },
  {
    type: loss.type,
    weight: 2,
    // One-way loss: only messages from one half to the other.
    sample: (random, context) => {
      const half = random.sample(context.members, Math.max(1, Math.floor(context.members.length / 2)));
      const links = [{ from: half, to: context.members.filter((name) => !half.includes(name)) }];
      return [{ type: 'loss', links, probability: pickOne(random, [0.3, 0.6, 0.9]), ...anyWindow(random, context) }];
    },
  },
];

/** Every supported nemesis also has a low weight, with its own samples. */
const fromNemesis = (nemesis: Nemesis): FaultGenerator => ({
  type: nemesis.type,
  weight: 0.2,
  sample: (random, context) =>
    planFault(nemesis, nemesis.sample(random, context.members), anyWindow(random, context), random, context),
});

export interface FaultChoice {
  /** Fault kinds to generate. Defaults to all. */
  readonly kinds?: readonly string[] | undefined;
  /** Fault kinds that are never generated. */
  readonly excluded?: readonly string[] | undefined;
  /** Whether the system supports the fault on this backend. */
  supports(fault: SampledFault): boolean;
}

/**
 * Samples `count` generators and returns the faults of each; fewer if the system supports none of the requested kinds.
 */
export function sampleFaults(
  random: Random,
  context: FaultSamplingContext,
  count: number,
  choice: FaultChoice & { readonly nemeses: readonly Nemesis[] },
): SampledFault[][] {
  const { kinds, excluded = [], supports } = choice;
  const others = choice.nemeses.filter((nemesis) => fitsAnyWindow(nemesis) && supportsNemesis(choice, nemesis));
  const sampled: SampledFault[][] = [];
  let generators = [...GENERATORS, ...others.map(fromNemesis)].filter(
    ({ type }) => kinds === undefined || kinds.includes(type),
  );
  while (sampled.length < count && generators.length > 0) {
    const generator = pickWeighted(random, generators);
    const faults = generator.sample(random, context);
    // An operator's removal of a member comes with a kill or a partition.
    const isAllowed = faults.every((fault) => supports(fault) && !excluded.includes(fault.type));
    if (faults.length > 0 && isAllowed) sampled.push([...faults]);
    else generators = generators.filter((other) => other !== generator);
  }
  return sampled;
}

function pickWeighted(random: Random, generators: readonly FaultGenerator[]): FaultGenerator {
  let remaining = random.next() * generators.reduce((sum, { weight }) => sum + weight, 0);
  const at = generators.findIndex(({ weight }) => {
    remaining -= weight;
    return remaining < 0;
  });
  return generators.at(at) as FaultGenerator;
}

/** Fraction of plans that replace members. */
const REPLACEMENT_FRACTION = 1 / 6;

/**
 * May generate a fault that restarts one member at a new address, or all of them as in a careless upgrade. Pass a
 * separate `random` stream, so that plans without this fault are unaffected.
 */
export function sampleReplacement(
  random: Random,
  context: FaultSamplingContext,
  { kinds, excluded = [], supports }: FaultChoice,
): SampledFault[] {
  const isSelected = kinds === undefined ? random.next() < REPLACEMENT_FRACTION : kinds.includes(replace.type);
  if (!isSelected || excluded.includes(replace.type)) return [];
  const argument = replace.parse(pickOne(random, ['one', 'all']));
  // The members are killed at once. Graceful restarts are left to rollouts.
  return planFault(replace, argument, anyWindow(random, context), random, context)
    .map((fault) => (fault.type === 'replace' ? { ...fault, graceMs: undefined } : fault))
    .filter(supports);
}

/** The types that faults have in a system's plans. */
export const PLANNED_TYPES: readonly string[] = [
  ...new Set(
    [...GENERATORS, ...OF_SYSTEMS, hostFailure, preempt, replace, ...DEPLOYMENT_KINDS].map(({ type }) => type),
  ),
];

const kindsWith = (nemeses: readonly Nemesis[]): readonly string[] => [
  ...new Set([...GENERATORS, ...nemeses, hostFailure, replace].map(({ type }) => type).concat(DEPLOYMENT_FLAGS)),
];

/** The fault kinds that a search of a system can generate in the simulator. */
export const SIMULATED_SYSTEM_KINDS = kindsWith([...OF_SYSTEMS, preempt]);
/** Those that it can generate on real processes. */
export const SAMPLED_KINDS = kindsWith(OF_REAL_PROCESSES);
