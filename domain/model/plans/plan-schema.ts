/**
 * The format of a plan file, from which its types are inferred. Import the types from plan.ts, and this file only with
 * `await import`, because zod takes about 200 ms to load. An unknown key is an error. harness/plan/check-plan.ts
 * validates the rest, such as that names are known.
 */

import * as z from 'zod';
import type { Data } from '../../../impl/protocol.ts';
import { TRANSPORTS } from '../../../nemesis/contract/fault.ts';
import {
  CONGESTION_CONTROL_NAME,
  MAX_MESSAGE_BYTES,
  MAX_PRELOAD_KEYS,
  MIN_MESSAGE_BYTES,
  NAME_PATTERN,
  PLAN_LIMITS,
  PLAN_SEED_PATTERN,
  PROTOCOL_PATTERN,
} from '../../../nemesis/contract/plan-limits.ts';
import { dependency, FAULT_KINDS } from '../../../nemesis/registry.ts';
import type { Inferred } from '../inferred.ts';
import { stepsSchema } from './steps-schema.ts';

const name = z
  .string()
  .regex(NAME_PATTERN, { error: 'a name of up to 32 characters from a-z, 0-9 and -, starting with a letter' });
const protocol = z.string().regex(PROTOCOL_PATTERN, { error: 'a name, or textbook/ and a name' });
const timeMs = z.number().min(0).max(PLAN_LIMITS.timeMs);
const linkMs = z.number().min(0).max(60_000);
const flag = z.literal(true).optional();
const printable = z.string().regex(/^\P{Cc}*$/u);
/** A non-empty list with at most one entry per member. */
const perMember = <Item extends z.ZodType>(item: Item) => z.array(item).min(1).max(PLAN_LIMITS.members);
const names = perMember(name);
const howMany = z
  .string()
  .regex(/^(\d+|\d+(\.\d+)?%|one|minority|majority)$/, { error: 'one, minority, majority, 2 or 30%' });
// Any JSON. Unsafe keys are checked later, because a recursive schema is ten times slower on many operations.
const data = z.unknown() as z.ZodType<Data>;
const settings = z.record(z.string(), data);
const configLine = z.string().max(PLAN_LIMITS.configLine);

/** Each kind of fault declares its own fields and type. */
function faultSchema(): z.ZodType {
  const side = z.array(name).max(PLAN_LIMITS.members);
  const blocks = perMember(z.strictObject({ from: side, to: side }));
  const links = z.union([z.literal('all'), blocks]);
  const window = {
    id: name,
    origin: name.optional(),
    atMs: timeMs,
    untilMs: timeMs,
    after: name.optional(),
    gate: z.literal('started').optional(),
    minReadyMs: timeMs.optional(),
    role: name.optional(),
    howMany: howMany.optional(),
    extendMs: timeMs.optional(),
  };
  const shapes = { z, probability: z.number().gt(0).max(1), name, channel: protocol, links, blocks, targets: names };
  const ports = z.array(z.int().min(1).max(65_535)).min(1).max(PLAN_LIMITS.ports);
  const onLinks = { transport: z.enum(TRANSPORTS).optional(), ports: ports.optional() };
  const [first, ...others] = FAULT_KINDS.map((kind) =>
    z.strictObject({
      type: z.literal(kind.type),
      ...window,
      ...((kind.link || kind === dependency) && onLinks),
      ...kind.fields(shapes),
    }),
  );
  return z.discriminatedUnion('type', [first as NonNullable<typeof first>, ...others]);
}

export type PlannedMember = Inferred<typeof member>;
const member = z.strictObject({
  name,
  /** When the member first starts. If a fault adds it, that fault decides. */
  startAtMs: timeMs,
  /** Its name in the plan's `groups`, if there are any. */
  group: name.optional(),
  /** Its first process runs the new version of an upgrade. */
  version: z.literal('new').optional(),
  /**
   * Ed25519 key in hex, present if any protocol has the setting `signed`. Together these keys form the run's key
   * directory.
   */
  publicKey: z
    .string()
    .regex(/^[0-9a-f]{64}$/, { error: 'an Ed25519 key of 64 hexadecimal digits' })
    .optional(),
});

/** One kind of member of a real system. Read it with the functions of groups.ts. */
export type PlannedGroup = Inferred<typeof group>;
const group = z.strictObject({
  name,
  /** The groups whose members its views must list. */
  lists: z.array(name).max(PLAN_LIMITS.groups),
  servesClients: z.boolean(),
});

/**
 * The content of a system's configuration file, without secrets, so that the plan also runs where the file does not
 * exist.
 */
export type PlannedConfig = Inferred<typeof config>;
const config = z.strictObject({
  /** The file's name, for display only. */
  file: z.string().max(PLAN_LIMITS.configName),
  /** The protocol's settings according to the file. They may have been overridden since. */
  settings,
  /** Lines that are passed to the system unchanged. */
  lines: z.array(configLine).max(PLAN_LIMITS.configLines),
  /** The keys that are not applied, each with the reason (omitted-keys.ts). */
  left: z.record(z.string(), z.string()).optional(),
});

/** What is known about the configuration of members that hearsay did not start, besides the channel's `settings`. */
export type AttachedSettings = Inferred<typeof attached>;
const attached = z.strictObject({
  /** The values of the system's `directives`. */
  directives: z.record(z.string(), configLine),
  /** The settings and directives whose value in the plan is only assumed. `values` are those of members that differ. */
  unread: z.record(z.string(), z.strictObject({ reason: z.string(), values: z.array(data).optional() })),
});

export type PlannedUpgrade = Inferred<typeof upgrade>;
const upgrade = z.strictObject({
  /** Only the settings that change. */
  settings,
  /** Replaces the channel's `config`. */
  config: config.optional(),
  /** The new version is another binary, image or module. A plan never names one, so `--upgrade-to` must. */
  needsBuild: flag,
  /** That build declares its settings itself, so it may have others than the channel. */
  hasOwnSettings: flag,
});

/** One protocol instance that every member runs. Its messages are kept apart from those of the others. */
export type PlannedChannel = Inferred<typeof channel>;
const channel = z.strictObject({
  /** Unique in the plan; the protocol's name unless it runs twice. */
  name: protocol,
  protocol,
  /** `protocol` names a real system, as in `--system`. */
  system: flag,
  /** Every setting with its value, so that a changed default cannot change an old plan. */
  settings,
  /** The options of the subject's glue or adapter that do not have their usual value (api.ts). */
  options: settings.optional(),
  /** What clients broadcast and write is expanded to this size on its way to the member (sized-values.ts). */
  messageBytes: z.int().min(MIN_MESSAGE_BYTES).max(MAX_MESSAGE_BYTES).optional(),
  /** Present if the system under test runs with the user's configuration file. */
  config: config.optional(),
  /** Present if the members were already running. */
  attached: attached.optional(),
  /** How members differ once a fault has given them `version: new`. */
  upgrade: upgrade.optional(),
});

export type PlannedWorkload = Inferred<typeof workload>;
const workload = z.strictObject({
  name,
  channel: protocol,
  /** Operations per second across all members. Informational, since the operations are already planned. */
  ratePerSecond: z.number().min(0).max(1e6),
  /** After the heal, clients read back everything that was acknowledged. */
  hasFinalRead: flag,
});

/** A client operation. Open-loop: it is sent at its time, even if earlier operations have not ended. */
export type PlannedOperation = Inferred<typeof operation>;
const operation = z.strictObject({
  /** Unique. Does not change if other operations are removed from the plan. */
  id: z
    .int()
    .min(0)
    .max(PLAN_LIMITS.operations - 1),
  atMs: timeMs,
  member: name,
  workload: name,
  channel: protocol,
  f: name,
  value: data,
});

const closing = z.strictObject({
  /** End of load: all faults end, and members that should restart do so. */
  healAtMs: timeMs,
  /** The heal waits up to this much longer for chained faults, such as the steps of a rollout. */
  extendMs: timeMs.optional(),
  /** Interval between view polls after the heal. */
  pollEveryMs: z.number().min(10).max(60_000),
  /** Polling stops when all views are equal, or this long after the heal. */
  deadlineMs: z.number().min(1).max(PLAN_LIMITS.timeMs),
  /**
   * While a broadcast is missing, a run whose views have converged continues until this long after the heal, also past
   * the deadline.
   */
  watchMs: timeMs.optional(),
  /**
   * After a permanent failure the run waits out the detection bound, or only this long after both the heal and the last
   * detection.
   */
  afterDetectionMs: timeMs.optional(),
  /** After the final reads, protocols that claim `coverage` get more broadcasts, which no fault affects. */
  hasFinalBroadcasts: flag,
  /**
   * The liveness core: only faults on these members, or on links between them, end at the heal. All other members are
   * permanently isolated from them by then (liveness-core.ts). If undefined, everything heals.
   */
  core: names.optional(),
});

/**
 * Extra latency on a block of links for the whole run, on every cluster. It is not a fault, so the heal does not remove
 * it. The latencies of overlapping blocks add up.
 */
export type BaseLink = Inferred<typeof baseLink>;
const baseLink = z.strictObject({
  from: names,
  to: names,
  /** One-way. */
  latencyMs: linkMs,
  /** Uniform extra latency in [0, jitterMs), sampled for each datagram. */
  jitterMs: linkMs,
});

export type PlannedRegion = Inferred<typeof region>;
const region = z.strictObject({ name, members: names });

/** Caps all that each of these members sends to its peers, headers included. Traffic to clients is exempt. */
export type PlannedUplink = Inferred<typeof uplink>;
const uplink = z.strictObject({
  members: names,
  bitsPerSecond: z.number().min(1000).max(1e12),
  /** Descriptive only: the targets as the user wrote them, such as `30%`. */
  at: z
    .string()
    .regex(/^[\w%.,-]+$/, { error: 'targets, such as 30% or n1,n3' })
    .optional(),
});

/** Holds from before the first packet to the last read. Faults add to it. */
export type PlannedNetwork = Inferred<typeof network>;
const network = z.strictObject({
  /** Fault-free latency of each link in `sim`. Real clusters have their own. */
  latencyMs: linkMs,
  /** Uniform extra latency in [0, jitterMs), on `sim`. */
  jitterMs: linkMs,
  /** Undefined if all links are equal. */
  links: perMember(baseLink).optional(),
  /** Read it with `regionsOf`, because it is undefined if the members are named after their regions. */
  regions: perMember(region).optional(),
  /** A member is in at most one. */
  uplinks: perMember(uplink).optional(),
  /** The members' TCP congestion control, if the user chose one. */
  congestionControl: z.string().regex(CONGESTION_CONTROL_NAME, { error: 'a name such as cubic' }).optional(),
});

/** When the idle level is measured, and when the final one. */
export type IdleBaseline = Inferred<typeof idleBaseline>;
const idleBaseline = z.strictObject({
  /** Traffic is measured in this interval, before the first fault. */
  fromMs: timeMs,
  untilMs: timeMs,
  /**
   * No operation precedes `untilMs`, when Go processes report their resources. Otherwise the traffic is an upper bound
   * of the idle level.
   */
  isQuiet: flag,
  /** The final levels are measured no sooner than this after the heal. */
  retentionMs: timeMs,
  /** The size of all that the operations write, which members may still store at the end. */
  dataBytes: z.number().min(0).optional(),
});

const idleCheck = z.strictObject({
  /** After the final read, the run waits up to this long for levels to fall and for locks to be released. */
  timeoutMs: timeMs,
  /** If undefined, only locks are checked. */
  baseline: idleBaseline.optional(),
});

/**
 * A fixed partial view: the members that a member may choose as peers. A chosen peer may respond even if it does not
 * know the sender.
 */
const view = z.strictObject({
  member: name,
  /** Its neighbours: at least one, never itself. */
  knows: names,
});

/** How far the faults of one of several runs were delayed, and its load lengthened (harness/plan/fault-shift.ts). */
export type FaultShift = Inferred<typeof shift>;
const shift = z.strictObject({
  byMs: timeMs,
  /** The shifts of all the runs lie in [0, windowMs). */
  windowMs: timeMs,
});

/** Which of the variants of repeated runs a plan is (harness/plan/variants.ts). */
const variant = z.strictObject({
  /** Counted from 1. */
  number: z.int().min(1),
  /** These members are probed only with reads. */
  idle: names.optional(),
});

/** Availability probes: reads and writes of keys at a fixed interval, apart from the load, until the run ends. */
export type PlannedProbes = Inferred<typeof probes>;
const probes = z.strictObject({
  everyMs: z.number().min(10).max(200),
  /** How many members are probed, evenly spaced over the plan's. */
  members: z.int().min(1).max(1000),
  /** Probes begin this long before the first fault. Undefined: at the start of the run. */
  leadMs: timeMs.optional(),
  channels: z
    .array(
      z.strictObject({
        channel: protocol,
        /** How many keys are probed at each member. */
        keys: z.int().min(1).max(1000),
        /** There is one key for each shard. Otherwise the keys are a sample. */
        coversShards: flag,
        /** The probes cause traffic between members, which the byte counters cannot tell from the rest. */
        addsTraffic: flag,
        /** Probes wait for the responses to earlier ones. */
        isPaced: flag,
        /** Only the first key of each member is probed in every round; see run/probe-density.ts. */
        isSparse: flag,
      }),
    )
    .max(PLAN_LIMITS.channels),
});

/** How the keys and the set of a real system are read, apart from the load. */
export type PlannedSystemData = Inferred<typeof systemData>;
const systemData = z.strictObject({
  /** Polls after the heal compare the data that members return. */
  isCompared: z.boolean(),
  /**
   * Acknowledged writes are read back at every member, at up to this rate in the whole cluster. If undefined, they are
   * not.
   */
  readsPerSecond: z.number().min(1).max(2000).optional(),
  /** Writes before this time are not read back, so that the reads add nothing to what is measured until then. */
  readsFromMs: z.number().min(0).optional(),
  /** A member that starts without its state is read until it returns the preloaded keys. */
  timesCatchUp: flag,
  /** A few more keys are written under faults, and read only afterwards, to tell whether reads repair the data. */
  testsReadRepair: flag,
  /** Reads cause no traffic between members. */
  hasLocalReads: flag,
  /**
   * So many keys are written before the run. If it is set, even to 0, the final reads include them and those of
   * `preload`.
   */
  writeOnceKeys: z.int().min(0).max(10_000).optional(),
});

const preload = z.strictObject({
  /** Each has a value of PRELOAD_VALUE_BYTES. */
  keys: z.int().min(1).max(MAX_PRELOAD_KEYS),
  channels: z.array(protocol).min(1).max(PLAN_LIMITS.channels),
});

/** Without the types of faults and steps, which `Plan` adds. */
export type StoredPlan = Omit<Inferred<typeof planSchema>, 'faults' | 'steps'>;
export const planSchema = z.strictObject({
  format: z.literal('hearsay-plan'),
  version: z.literal(1),
  /** Determines every random choice of the run. */
  seed: z.string().regex(PLAN_SEED_PATTERN, { error: '1 to 128 printable characters' }),
  members: perMember(member),
  /** In the order in which they start and are upgraded. Undefined if all members are alike. */
  groups: z.array(group).min(1).max(PLAN_LIMITS.groups).optional(),
  channels: z.array(channel).min(1).max(PLAN_LIMITS.channels),
  workloads: z.array(workload).max(PLAN_LIMITS.workloads),
  operations: z.array(operation).max(PLAN_LIMITS.operations),
  faults: z.array(faultSchema()).max(PLAN_LIMITS.faults),
  steps: stepsSchema({ name, names, timeMs, howMany }).optional(),
  /** The steps as they were written, in one line that does not depend on the seed. */
  outline: printable.optional(),
  /** An operation without a response after this long is recorded as `info`. */
  operationTimeoutMs: z.number().min(1).max(PLAN_LIMITS.timeMs),
  /** The final phase: heal all faults, then poll the views until quiescence or the deadline. */
  closing,
  network,
  /** If undefined, `return-to-idle` is not checked. */
  idle: idleCheck.optional(),
  /** The cluster starts pre-formed: all members know each other when they first start. Otherwise they have to join. */
  hasFormed: flag,
  /** Where the faults treat attached members otherwise than their platform would. */
  caveats: z.array(printable).optional(),
  /** Set for a real system with a data workload. */
  systemData: systemData.optional(),
  /** If undefined, each member may choose any other as a peer. */
  overlay: perMember(view).optional(),
  /** The shared state is filled with these keys before the first fault. */
  preload: preload.optional(),
  /** If undefined, nothing is probed, and outages are bounded by the operations alone. */
  probes: probes.optional(),
  /**
   * The interval at which each member of a real system is asked for its view, below `closing.pollEveryMs`. Defaults to
   * 100 ms.
   */
  viewEveryMs: z.number().min(10).max(1000).optional(),
  /**
   * The load may exceed what the system can carry, as in `capacity`. It then need not recover between faults, and
   * clears false suspicions only if it claims to.
   */
  mayOverload: flag,
  /** The interval at which views are recorded during the load. Defaults to 1 s, or more in very large clusters. */
  loadPollEveryMs: z.number().min(1000).max(60_000).optional(),
  /** Informational, since the plan's times already include it. Undefined if the faults have their nominal times. */
  shift: shift.optional(),
  variant: variant.optional(),
});

/**
 * Returns a fast predicate for operations that certainly match the schema, with exactly its 7 fields. There may be a
 * million, and zod is ten times slower.
 */
export function createFastOperationCheck(): (operation: unknown) => boolean {
  const names = new Set<unknown>();
  const isName = (text: unknown): boolean => {
    if (names.has(text)) return true;
    const isValid = typeof text === 'string' && NAME_PATTERN.test(text);
    if (isValid) names.add(text);
    return isValid;
  };
  const isWithin = (value: unknown, max: number): boolean => typeof value === 'number' && value >= 0 && value <= max;
  return (operation) => {
    if (typeof operation !== 'object' || operation === null || Object.keys(operation).length !== 7) return false;
    const { id, atMs, member, workload, channel, f, value } = operation as Readonly<Record<string, unknown>>;
    const isValid =
      Number.isInteger(id) && isWithin(id, PLAN_LIMITS.operations - 1) && isWithin(atMs, PLAN_LIMITS.timeMs);
    return isValid && isName(member) && isName(workload) && isName(channel) && isName(f) && value !== undefined;
  };
}

/** Returns the JSON schema of plan files. */
export function planJsonSchema(): object {
  const title = { title: 'hearsay plan', description: 'Everything a run will do. Times are ms since the start.' };
  return { ...z.toJSONSchema(planSchema), ...title };
}
