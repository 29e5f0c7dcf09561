/** The zod schema of the verdict in `--json` and report.json. Used to generate the JSON schema, and in tests. */

import type * as Zod from 'zod';
import { VERDICT_FORMAT, VERDICT_VERSION } from '../verdict.ts';
import { EXEMPTION_CAUSES } from './exemption.ts';
import { RECOVERY_PARTS } from './recoveries.ts';

/** Creates the verdict schema, which rejects unknown keys. The keys are released and are explained in verdict.ts. */
export function createVerdictSchema(z: typeof Zod) {
  const data = z.unknown();
  const count = z.int().min(0);

  const witness = z.strictObject({ summary: z.string(), lines: z.array(data).max(10), stall: z.string().optional() });
  const exemption = z.strictObject({
    cause: z.enum(EXEMPTION_CAUSES),
    why: z.string(),
    members: z.array(z.string()).optional(),
    key: z.string().optional(),
    fromMs: z.number().min(0),
    untilMs: z.number().optional(),
  });
  const label = { step: z.string(), text: z.string() };
  const counts = z.record(z.string(), z.number());
  const stepTotal = z.strictObject({
    ...label,
    planned: count,
    begun: count,
    completed: count,
    timeouts: count,
    withoutEffect: count,
    totalMs: z.number(),
    maxMs: z.number(),
    victims: counts,
    seen: counts,
    affected: counts,
  });
  const stop = z.strictObject({ ...label, repetition: z.array(count).optional(), reason: z.string() });
  const steps = z.strictObject({ loadMs: z.number(), totals: z.array(stepTotal), stop: stop.optional() });
  const property = z.strictObject({
    name: z.string(),
    channel: z.string().optional(),
    verdict: z.enum(['valid', 'invalid', 'unknown', 'not-applicable']),
    reason: z.string(),
    judged: count,
    violations: count,
    isLate: z.literal(true).optional(),
    isOpen: z.literal(true).optional(),
    beyondClaims: z.string().optional(),
    exemptions: z.array(exemption).optional(),
    isPromised: z.literal(true).optional(),
    judgedShare: z.number().min(0).max(1).optional(),
    witness: witness.optional(),
    forms: z.array(z.strictObject({ form: z.string(), count, witness })).optional(),
    missing: z.string().optional(),
    details: z.record(z.string(), data).optional(),
  });

  const slo = z.strictObject({
    metric: z.string(),
    threshold: z.string(),
    measured: z.number().nullable(),
    met: z.boolean(),
    status: z.enum(['met', 'missed', 'unknown']).optional(),
    reason: z.string().optional(),
    bounds: z.tuple([z.number(), z.number().nullable()]).optional(),
    recoveries: z.strictObject({ met: count, missed: count, clusters: count, furtherClusters: count }).optional(),
    isDeferred: z.literal(true).optional(),
    count: count.optional(),
    never: count.optional(),
    scope: z.string().optional(),
  });

  const distribution = z.strictObject({
    unit: z.string(),
    count,
    mean: z.number(),
    min: z.number(),
    p50: z.number(),
    p90: z.number(),
    p95: z.number(),
    p99: z.number(),
    p999: z.number(),
    max: z.number(),
    never: count.optional(),
  });

  const outage = z.strictObject({
    outageMs: z.number().min(0),
    boundsMs: z.tuple([z.number(), z.number().nullable()]).readonly().optional(),
    untilMs: z.number().optional(),
    lasts: z.literal(true).optional(),
  });
  const impact = outage.extend({
    what: z.string(),
    workload: z.string(),
    isRead: z.literal(true).optional(),
    operations: count,
    failed: count,
  });
  const failures = z.strictObject({
    operations: count,
    failed: count,
    fromMs: z.number().optional(),
    untilMs: z.number().optional(),
    sentUntilMs: z.number().optional(),
    errors: z.array(z.strictObject({ text: z.string(), count })),
    asked: z.array(impact).optional(),
    reads: outage.optional(),
    writes: outage.optional(),
  });
  const faultImpact = failures.extend({
    fault: z.string(),
    kind: z.string(),
    together: z.array(z.string()).optional(),
    event: z.string(),
    atMs: z.number(),
  });

  const unserved = z.strictObject({
    part: z.string(),
    forMs: z.number(),
    totalMs: z.number().optional(),
    parts: count.optional(),
  });
  const unavailableInterval = z.strictObject({ members: z.array(z.string()), fromMs: z.number(), untilMs: z.number() });
  const processOutcome = z.strictObject({
    name: z.string(),
    sent: count,
    acknowledged: count,
    lost: count.optional(),
    upAtMs: z.number().optional(),
    exit: z.strictObject({ atMs: z.number(), reason: z.string() }).optional(),
  });
  const serving = z.strictObject({
    system: z.string(),
    answers: count,
    members: count,
    refusals: count,
    refused: z.array(unavailableInterval),
    silent: z.array(z.strictObject({ member: z.string(), forMs: z.number() })),
    unserved: unserved.extend({ others: unserved.optional() }).optional(),
    notAgain: z.strictObject({ fromMs: z.number(), forMs: z.number() }).optional(),
  });

  const falsePositive = z.strictObject({
    channel: z.string(),
    subject: z.string(),
    observer: z.string(),
    forMs: z.number(),
    lasts: z.literal(true).optional(),
  });
  const undetectedCrash = z.strictObject({
    channel: z.string(),
    member: z.string(),
    forMs: z.number(),
    downMs: z.number().optional(),
    observers: count,
    missed: count,
    suspecting: count,
    others: count.optional(),
  });
  const members = z.strictObject({
    wronglyDead: falsePositive.optional(),
    undeclared: undetectedCrash.optional(),
    falseDeaths: count.optional(),
    falsePositives: count.optional(),
    connectedDeaths: count.optional(),
    separatedDeaths: count.optional(),
    returnedDeaths: count.optional(),
    apartDeaths: count.optional(),
    pausedDeaths: count.optional(),
    pausedMembers: z.array(z.string()).optional(),
    stopped: count.optional(),
    of: count.optional(),
  });

  const clients = failures.extend({
    onDownMembers: count,
    withoutEffect: count,
    membershipReads: count.optional(),
    onByzantineMembers: count.optional(),
    probes: z.strictObject({ members: count, of: count, addsTraffic: z.boolean() }).optional(),
    faults: z.array(faultImpact),
  });
  const backlog = z.strictObject({
    limit: z.enum(['service', 'host', 'hearsay']),
    fullUplinks: z.array(z.string()).optional(),
    isInjector: z.literal(true).optional(),
    stage: z.enum(['send', 'response', 'propagation']),
    workload: z.string(),
    members: z.array(z.string()).optional(),
    faults: z.array(z.string()).optional(),
    fromMs: z.number(),
    untilMs: z.number(),
    firstMs: z.number(),
    lastMs: z.number(),
    isCapped: z.literal(true).optional(),
    offeredPerSecond: z.number(),
    carriedPerSecond: z.number(),
  });
  const metrics = z.record(z.string(), z.union([z.number(), distribution]));
  const times = z.record(z.string(), z.tuple([z.number(), z.number().nullable()]));
  const metricBounds = times.optional();
  const recovery = z.strictObject({
    atMs: z.number(),
    checkedAtMs: z.number().optional(),
    shape: z.string().optional(),
    variant: count.optional(),
    victims: z.array(z.string()),
    leaders: z.array(z.strictObject({ role: z.string(), elections: count, hasChanged: z.boolean() })).optional(),
    times,
    unobserved: z.array(z.enum(RECOVERY_PARTS)).optional(),
    missingBroadcasts: count.optional(),
    isRepairedByReads: z.literal(true).optional(),
  });
  const lag = z.strictObject({ by: z.enum(['adapter', 'host', 'hearsay']), call: z.string().optional() });
  return z.strictObject({
    format: z.literal(VERDICT_FORMAT),
    version: z.literal(VERDICT_VERSION),
    hearsay: z.string().optional(),
    verdict: z.enum(['valid', 'invalid', 'unknown']),
    exitCode: z.int().min(0).max(255),
    seed: z.string(),
    cluster: z.string(),
    runDir: z.string().nullable(),
    historyHash: z.string(),
    overrun: z.string().optional(),
    isInterrupted: z.literal(true).optional(),
    isOverloaded: z.literal(true).optional(),
    contention: z.object({ cores: z.number(), usedCores: z.number(), wait: z.number() }).optional(),
    steps: steps.optional(),
    lateFaults: z.string().optional(),
    injectorLimit: z
      .object({
        packets: count,
        late: count,
        dropped: count,
        maxLateMs: z.number(),
        behindMs: z.number(),
        packetsPerSecond: z.number(),
      })
      .optional(),
    cpuWait: z.object({ fraction: z.number().min(0), maxMs: z.number().min(0) }).optional(),
    stall: z.string().optional(),
    stalledMs: z.number().min(0).optional(),
    backlog: backlog.optional(),
    properties: z.array(property),
    slos: z.array(slo),
    slosLeftOut: z.array(z.strictObject({ metric: z.string(), threshold: z.string(), reason: z.string() })).optional(),
    metrics,
    amounts: z.record(z.string(), z.tuple([count, count])).optional(),
    metricBounds,
    withoutStalls: z.record(z.string(), z.number()).optional(),
    fromPlan: z.strictObject({ lag, metrics, metricBounds }).optional(),
    recoveries: z.array(recovery).optional(),
    countsSharedOnce: z.literal(true).optional(),
    notDue: z.record(z.string(), z.string()).optional(),
    clients: clients.optional(),
    serving: serving.optional(),
    members: members.optional(),
    byzantine: z.strictObject({ tolerated: count, processes: z.array(processOutcome) }).optional(),
    unpromised: z.array(z.string()).optional(),
    exemptions: z.array(exemption.extend({ property: z.string(), channel: z.string().optional() })).optional(),
    caveats: z.array(z.string()).optional(),
    configReadBack: z
      .object({ members: z.int(), equal: z.int(), unreported: z.array(z.string()), differences: z.array(z.string()) })
      .optional(),
    product: z.string().optional(),
    congestionControl: z.string().optional(),
    multicastCause: z.string().optional(),
  });
}

/** Returns the JSON schema of the `--json` object. */
export function verdictJsonSchema(z: typeof Zod): object {
  const title = { title: 'hearsay verdict', description: 'What `hearsay nemesis --json` prints.' };
  return { ...z.toJSONSchema(createVerdictSchema(z)), ...title };
}
