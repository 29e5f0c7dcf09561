/**
 * Plans that aim at a weakness or a claim in a membership protocol's declaration that sampled plans miss. They need faults in a certain
 * order, alone, or far longer or larger than sampled ones. Other protocols get none of them.
 */
import type { AnyDeclaration, Random, Setting } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { MAX_TOLERATED_LOSS } from '../../facts/link-outages.ts';
import { MAX_RETENTION_MS, retentionOf } from '../../model/channel-claims.ts';
import { conditionsOf } from '../../model/conditions.ts';
import { isProgram } from '../../model/declarations.ts';
import type { Plan } from '../../model/plan.ts';
import type { PlanCatalog } from '../../plan/check-plan.ts';
import { makePlan } from '../../plan/make-plan.ts';
import type { SettingOverride } from '../../plan/plan-request.ts';
import { split } from '../../util/rng.ts';
import { bothDirections } from './link-subsets.ts';
import type { PartitionSpace } from './long-partition.ts';

/** The probability of each kind of plan. They last longer than others. */
const PROBABILITY = 0.03;
/** Each kind needs two members with a part to play, and a third that watches. */
const MIN_MEMBERS = 3;
/** By this time every member has joined. */
const EARLIEST_MS = 3000;
/** Each step of a plan comes one to two times this long after the one before, so that a few rounds of gossip lie between. */
const STEP_MS = 3000;
const HOUR_MS = 3_600_000;
const MAX_LOSS_MS = 300_000;

interface Target {
  readonly protocol: AnyDeclaration;
  readonly settings: unknown;
  /** The plan without faults. */
  readonly plan: Plan;
  /** The members, in random order. */
  readonly members: readonly [string, string, ...string[]];
  readonly random: Random;
}

const stepAfter = (atMs: number, random: Random): number => atMs + STEP_MS + random.int(STEP_MS);

/**
 * One member is paused or isolated while another leaves, and returns when the others have forgotten the leave. It matters for a protocol
 * that keeps crashed members forever: nothing removes the stale entry that comes back.
 */
function absenceBeyondRetention({ protocol, settings, plan, members, random }: Target): PlannedFault[] | undefined {
  const retention = (hasLeft: boolean): number =>
    retentionOf(protocol, settings, { status: 'dead', hasLeft }, conditionsOf(plan, 'sim'));
  if (protocol.cannotLeave || retention(false) < Infinity || retention(true) > MAX_RETENTION_MS) return undefined;
  const [absent, ...others] = members;
  const leaveAtMs = stepAfter(EARLIEST_MS, random);
  // One step for the leave to take effect, and one for the others to clean up.
  const untilMs = stepAfter(stepAfter(leaveAtMs, random) + Math.ceil(retention(true)), random);
  const window = { id: 'long-absence', atMs: EARLIEST_MS, untilMs };
  const absence: PlannedFault =
    random.int(2) === 0
      ? { type: 'pause', ...window, targets: [absent] }
      : { type: 'partition', ...window, shape: 'one', cuts: bothDirections([absent], others) };
  return [absence, { type: 'leave', id: 'leave-1', targets: [others[0]], rejoin: false, atMs: leaveAtMs, untilMs }];
}

/**
 * A member's clock is far ahead and is corrected, and then the member crashes. It matters for a protocol whose detection relies on wall
 * clocks: the member's old timestamps are still in the future.
 */
function crashAfterClockAhead({ protocol, settings, plan, members, random }: Target): PlannedFault[] | undefined {
  const claim = protocol.claims.find(({ property }) => property === 'detection');
  const holdsWith = (wallErrorMs: number): boolean =>
    claim?.beyond?.(settings, { ...conditionsOf(plan, 'sim'), wallErrorMs }) === undefined;
  if (!holdsWith(0) || holdsWith(HOUR_MS)) return undefined;
  const targets = [members[0]];
  const correctedAtMs = stepAfter(EARLIEST_MS, random);
  const atMs = stepAfter(correctedAtMs, random);
  return [
    { type: 'clock-skew', id: 'clock-ahead', targets, skewMs: HOUR_MS, atMs: EARLIEST_MS, untilMs: correctedAtMs },
    { type: 'kill', id: 'kill-1', targets, restart: 'never', atMs, untilMs: atMs + STEP_MS },
  ];
}

const claims = (protocol: AnyDeclaration, name: string): boolean =>
  protocol.claims.some(({ property }) => property === name);

/** A member leaves, and nothing else happens. Any overlapping fault would exempt the leave from `graceful-leave`. */
function undisturbedLeave({ protocol, members, random }: Target): PlannedFault[] | undefined {
  if (protocol.hasFixedMembers || !claims(protocol, 'graceful-leave')) return undefined;
  const atMs = stepAfter(EARLIEST_MS, random);
  return [{ type: 'leave', id: 'lone-leave', targets: [members[0]], rejoin: false, atMs, untilMs: atMs + STEP_MS }];
}

/** Packet loss alone, for as long as a suspicion can last. `accuracy` needs that, and a service's suspicions outlast sampled plans. */
function steadyLoss({ protocol, settings, plan, random }: Target): PlannedFault[] | undefined {
  if (!isProgram(protocol) || !claims(protocol, 'accuracy')) return undefined;
  const loss = {
    type: 'loss',
    id: 'steady-loss',
    links: 'all',
    probability: MAX_TOLERATED_LOSS,
    atMs: EARLIEST_MS,
  } as const;
  const conditions = conditionsOf({ ...plan, faults: [{ ...loss, untilMs: 2 * EARLIEST_MS }] }, 'sim');
  const { refutationMs = Infinity } = protocol.bounds(settings, conditions);
  if (refutationMs > MAX_LOSS_MS) return undefined;
  return [{ ...loss, untilMs: stepAfter(EARLIEST_MS + Math.ceil(refutationMs), random) }];
}

/** Returns the choice of a setting, such as Akka's downing, without which the protocol does not claim to detect crashes. */
function enablingDetection({ protocol, settings, plan }: Target): SettingOverride | undefined {
  const claim = protocol.claims.find(({ property }) => property === 'detection');
  const holdsWith = (changed: object): boolean =>
    claim?.beyond?.({ ...(settings as object), ...changed }, conditionsOf(plan, 'sim')) === undefined;
  if (holdsWith({})) return undefined;
  for (const [key, { values, variedIn }] of Object.entries<Setting<unknown>>(protocol.settings)) {
    const value = variedIn === 'none' ? undefined : values?.find((one) => holdsWith({ [key]: one }));
    if (value !== undefined) return { protocol: protocol.name, key, text: String(value), isSampled: true };
  }
  return undefined;
}

/** A member loses its state, and nothing else happens. Sampled plans rarely have both that and the setting that enables detection. */
function undisturbedCrash({ members, random }: Target): PlannedFault[] {
  const atMs = stepAfter(EARLIEST_MS, random);
  const window = { id: 'lone-crash', atMs, untilMs: atMs + 5 * STEP_MS };
  return [{ type: 'kill', ...window, targets: [members[0]], restart: 'without-state' }];
}

const KINDS = [absenceBeyondRetention, crashAfterClockAhead, undisturbedLeave, steadyLoss, undisturbedCrash] as const;

/** Returns such a plan for some seeds. It has its own random stream, so the plans of other seeds are unaffected. */
export function targetedPlan(
  space: PartitionSpace,
  seed: string,
  catalog: PlanCatalog,
  variesSettings = false,
): Plan | undefined {
  const { protocols, ratePerSecond } = space;
  const random = split(seed, 'targeted');
  const planFaults = KINDS[Math.floor(random.next() / PROBABILITY)];
  const protocol = catalog.protocols.find(({ name, role }) => role === 'membership' && protocols.includes(name));
  const nodes = Math.max(MIN_MEMBERS, space.nodes[0]);
  if (planFaults === undefined || protocol === undefined || nodes > space.nodes[1]) return undefined;
  const request = { seed, protocols, ratePerSecond, nodes, overrides: [], faults: [], profile: 'quick' } as const;
  const plan = makePlan({ ...request, timeMs: EARLIEST_MS }, catalog);
  const settings = plan.channels.find((channel) => channel.protocol === protocol.name)?.settings;
  const members = random.shuffle(plan.members.map(({ name }) => name)) as [string, string, ...string[]];
  const target = { protocol, settings, plan, members, random };
  const needsSetting = planFaults === undisturbedCrash;
  const override = needsSetting && variesSettings ? enablingDetection(target) : undefined;
  if (needsSetting && override === undefined) return undefined;
  const plannedFaults = planFaults(target);
  if (plannedFaults === undefined) return undefined;
  const timeMs = Math.max(...plannedFaults.map(({ untilMs }) => untilMs));
  return makePlan({ ...request, timeMs, plannedFaults, overrides: override === undefined ? [] : [override] }, catalog);
}
