/**
 * The zod schema of a plan file. The caller passes zod in, because it takes about 200 ms to load and most commands do
 * not need it. check-plan.ts validates the rest (known names, fault windows within the load phase).
 */

import type * as Zod from 'zod';
import { dependency, FAULT_KINDS } from '../../nemesis/registry.ts';
import { TRANSPORTS } from '../model/fault.ts';
import { PLAN_FORMAT, PLAN_VERSION } from '../model/plan.ts';
import { MAX_MESSAGE_BYTES, MIN_MESSAGE_BYTES } from '../model/plans/message-size.ts';
import { CONGESTION_CONTROL_NAME } from '../model/plans/network.ts';
import { NAME_PATTERN, PLAN_LIMITS, PLAN_SEED_PATTERN, PROTOCOL_PATTERN } from '../model/plans/plan-limits.ts';
import { MAX_PRELOAD_KEYS } from '../model/plans/preload.ts';
import { stepsSchema } from './steps/steps-schema.ts';

/** The schema is strict: an unknown key is an error. */
export function createPlanSchema(z: typeof Zod) {
  const name = z
    .string()
    .regex(NAME_PATTERN, { error: 'a name of up to 32 characters from a-z, 0-9 and -, starting with a letter' });
  const protocol = z.string().regex(PROTOCOL_PATTERN, { error: 'a name, or textbook/ and a name' });
  const timeMs = z.number().min(0).max(PLAN_LIMITS.timeMs);
  const linkMs = z.number().min(0).max(60_000);
  const fraction = z.number().gt(0).max(1);
  /** A non-empty list with at most one entry per member. */
  const perMember = <Item extends Zod.ZodType>(item: Item) => z.array(item).min(1).max(PLAN_LIMITS.members);
  const names = perMember(name);
  const publicKey = z.string().regex(/^[0-9a-f]{64}$/, { error: 'an Ed25519 key of 64 hexadecimal digits' });
  // Any JSON. Unsafe keys are checked later, because a recursive schema is ten times slower on many operations.
  const data = z.unknown();

  const side = z.array(name).max(PLAN_LIMITS.members);
  const blocks = perMember(z.strictObject({ from: side, to: side }));
  const links = z.union([z.literal('all'), blocks]);
  const howMany = z
    .string()
    .regex(/^(\d+|\d+(\.\d+)?%|one|minority|majority)$/, { error: 'one, minority, majority, 2 or 30%' });
  const precondition = { after: name.optional(), gate: z.literal('started').optional(), minReadyMs: timeMs.optional() };
  const window = {
    id: name,
    origin: name.optional(),
    atMs: timeMs,
    untilMs: timeMs,
    ...precondition,
    role: name.optional(),
    howMany: howMany.optional(),
    extendMs: timeMs.optional(),
  };
  const shapes = { z, probability: fraction, name, channel: protocol, links, blocks, targets: names };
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
  const fault = z.discriminatedUnion('type', [first as NonNullable<typeof first>, ...others]);

  const maxOperationId = PLAN_LIMITS.operations - 1;
  const operation = z.strictObject({
    id: z.int().min(0).max(maxOperationId),
    atMs: timeMs,
    member: name,
    workload: name,
    channel: protocol,
    f: name,
    value: data,
  });

  const line = z.string().max(PLAN_LIMITS.configLine);
  const config = z.strictObject({
    file: z.string().max(PLAN_LIMITS.configName),
    settings: z.record(z.string(), data),
    lines: z.array(line).max(PLAN_LIMITS.configLines),
    left: z.record(z.string(), z.string()).optional(),
  });
  const channel = z.strictObject({
    name: protocol,
    protocol,
    system: z.literal(true).optional(),
    options: z.record(z.string(), data).optional(),
    settings: z.record(z.string(), data),
    messageBytes: z.int().min(MIN_MESSAGE_BYTES).max(MAX_MESSAGE_BYTES).optional(),
    config: config.optional(),
    attached: z
      .strictObject({
        directives: z.record(z.string(), line),
        unread: z.record(z.string(), z.strictObject({ reason: z.string(), values: z.array(data).optional() })),
      })
      .optional(),
    upgrade: z
      .strictObject({
        settings: z.record(z.string(), data),
        config: config.optional(),
        needsBuild: z.literal(true).optional(),
        hasOwnSettings: z.literal(true).optional(),
      })
      .optional(),
  });
  const workload = z.strictObject({
    name,
    channel: protocol,
    ratePerSecond: z.number().min(0).max(1e6),
    hasFinalRead: z.literal(true).optional(),
  });
  const baseLink = z.strictObject({ from: names, to: names, latencyMs: linkMs, jitterMs: linkMs });
  const flag = z.literal(true).optional();
  const probed = z.strictObject({
    channel: protocol,
    keys: z.int().min(1).max(1000),
    coversShards: flag,
    addsTraffic: flag,
    isPaced: flag,
    isSparse: flag,
  });
  const probes = z.strictObject({
    everyMs: z.number().min(10).max(200),
    members: z.int().min(1).max(1000),
    leadMs: timeMs.optional(),
    channels: z.array(probed).max(PLAN_LIMITS.channels),
  });

  return z.strictObject({
    format: z.literal(PLAN_FORMAT),
    version: z.literal(PLAN_VERSION),
    seed: z.string().regex(PLAN_SEED_PATTERN, { error: '1 to 128 printable characters' }),
    members: perMember(
      z.strictObject({
        name,
        startAtMs: timeMs,
        group: name.optional(),
        version: z.literal('new').optional(),
        publicKey: publicKey.optional(),
      }),
    ),
    groups: z
      .array(z.strictObject({ name, lists: z.array(name).max(PLAN_LIMITS.groups), servesClients: z.boolean() }))
      .min(1)
      .max(PLAN_LIMITS.groups)
      .optional(),
    channels: z.array(channel).min(1).max(PLAN_LIMITS.channels),
    workloads: z.array(workload).max(PLAN_LIMITS.workloads),
    operations: z.array(operation).max(PLAN_LIMITS.operations),
    faults: z.array(fault).max(PLAN_LIMITS.faults),
    steps: stepsSchema(z, { name, names, timeMs, howMany }).optional(),
    outline: z
      .string()
      .regex(/^\P{Cc}*$/u)
      .optional(),
    operationTimeoutMs: z.number().min(1).max(PLAN_LIMITS.timeMs),
    closing: z.strictObject({
      healAtMs: timeMs,
      extendMs: timeMs.optional(),
      pollEveryMs: z.number().min(10).max(60_000),
      deadlineMs: z.number().min(1).max(PLAN_LIMITS.timeMs),
      core: names.optional(),
      watchMs: timeMs.optional(),
      afterDetectionMs: timeMs.optional(),
      hasFinalBroadcasts: z.literal(true).optional(),
    }),
    network: z.strictObject({
      latencyMs: linkMs,
      jitterMs: linkMs,
      links: perMember(baseLink).optional(),
      regions: perMember(z.strictObject({ name, members: names })).optional(),
      uplinks: perMember(
        z.strictObject({
          members: names,
          bitsPerSecond: z.number().min(1000).max(1e12),
          at: z
            .string()
            .regex(/^[\w%.,-]+$/, { error: 'targets, such as 30% or n1,n3' })
            .optional(),
        }),
      ).optional(),
      congestionControl: z.string().regex(CONGESTION_CONTROL_NAME, { error: 'a name such as cubic' }).optional(),
    }),
    idle: z
      .strictObject({
        timeoutMs: timeMs,
        baseline: z
          .strictObject({
            fromMs: timeMs,
            untilMs: timeMs,
            isQuiet: flag,
            isAmongLive: flag,
            retentionMs: timeMs,
            dataBytes: z.number().min(0).optional(),
          })
          .optional(),
      })
      .optional(),
    hasFormed: z.literal(true).optional(),
    caveats: z.array(z.string().regex(/^\P{Cc}*$/u)).optional(),
    systemData: z
      .strictObject({
        isCompared: z.boolean(),
        readsPerSecond: z.number().min(1).max(2000).optional(),
        timesCatchUp: z.literal(true).optional(),
        readsFromMs: z.number().min(0).optional(),
        hasLocalReads: flag,
        testsReadRepair: flag,
        writeOnceKeys: z.int().min(0).max(10_000).optional(),
      })
      .optional(),
    overlay: perMember(z.strictObject({ member: name, knows: names })).optional(),
    shift: z.strictObject({ byMs: timeMs, windowMs: timeMs }).optional(),
    variant: z.strictObject({ number: z.int().min(1), idle: names.optional() }).optional(),
    preload: z
      .strictObject({
        keys: z.int().min(1).max(MAX_PRELOAD_KEYS),
        channels: z.array(protocol).min(1).max(PLAN_LIMITS.channels),
      })
      .optional(),
    probes: probes.optional(),
    viewEveryMs: z.number().min(10).max(1000).optional(),
    mayOverload: flag,
    loadPollEveryMs: z.number().min(1000).max(60_000).optional(),
  });
}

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
export function planJsonSchema(z: typeof Zod): object {
  const title = { title: 'hearsay plan', description: 'Everything a run will do. Times are ms since the start.' };
  return { ...z.toJSONSchema(createPlanSchema(z)), ...title };
}
