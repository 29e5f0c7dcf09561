/** The parts of a verdict whose types belong to the code that computes with them, which explains their fields. */

import * as z from 'zod';
import type { Bounds, Measurements } from './measurements.ts';
import { RECOVERY_PARTS, type Recovery } from './recoveries.ts';
import type { StepTotals } from './step-totals.ts';

const count = z.int().min(0);
const numbers = z.record(z.string(), z.number());

export const bounds: z.ZodType<Bounds> = z.tuple([z.number(), z.number().nullable()]);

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
const metrics = z.record(z.string(), z.union([z.number(), distribution]));
const boundsByName = z.record(z.string(), bounds);
const lag = z.strictObject({ by: z.enum(['adapter', 'host', 'hearsay']), call: z.string().optional() });

const recovery: z.ZodType<Recovery> = z.strictObject({
  atMs: z.number(),
  checkedAtMs: z.number().optional(),
  shape: z.string().optional(),
  variant: count.optional(),
  victims: z.array(z.string()),
  leaders: z.array(z.strictObject({ role: z.string(), elections: count, hasChanged: z.boolean() })).optional(),
  times: boundsByName,
  unobserved: z.array(z.enum(RECOVERY_PARTS)).optional(),
  missingBroadcasts: count.optional(),
  isRepairedByReads: z.literal(true).optional(),
});

export const measurements = z.strictObject({
  metrics,
  amounts: z.record(z.string(), z.tuple([count, count])).optional(),
  metricBounds: boundsByName.optional(),
  withoutStalls: numbers.optional(),
  fromPlan: z.strictObject({ lag, metrics, metricBounds: boundsByName.optional() }).optional(),
  recoveries: z.array(recovery).optional(),
  countsSharedOnce: z.literal(true).optional(),
  notDue: z.record(z.string(), z.string()).optional(),
} satisfies { [Key in keyof Measurements]-?: z.ZodType<Measurements[Key]> });

const label = { step: z.string(), text: z.string() };
const stepTotal = z.strictObject({
  ...label,
  planned: count,
  begun: count,
  completed: count,
  timeouts: count,
  withoutEffect: count,
  totalMs: z.number(),
  maxMs: z.number(),
  victims: numbers,
  seen: numbers,
  affected: numbers,
});

export const stepTotals: z.ZodType<StepTotals> = z.strictObject({
  loadMs: z.number(),
  totals: z.array(stepTotal),
  stop: z.strictObject({ ...label, repetition: z.array(count).optional(), reason: z.string() }).optional(),
});
