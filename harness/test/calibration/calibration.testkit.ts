/** Runs a reference protocol whose behaviour is known exactly, and compares the metrics with that truth. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { metricSpec } from '../../../domain/facts/metrics/catalogue.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { notDueReason, readMetric, splitStatistic } from '../../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { retryIfOverloaded } from '../e2e/overload.testkit.ts';

/**
 * A true value; a range, where it depends on message latency (0.5 to 1 ms in `sim`); `neverWithin`, for an event that
 * never completed, with how long it was watched; or `not due`.
 */
export type Truth = Value | { readonly neverWithin: Value } | 'not due';
type Value = number | readonly [low: number, high: number];

export interface Calibration {
  /** The seeded flaw and its size. */
  readonly name: string;
  /** A file `NAME.mjs` in this directory. */
  readonly protocol: string;
  readonly settings?: Readonly<Record<string, number>>;
  /** Further flags of `nemesis`. Five members and the seed are fixed. */
  readonly flags?: readonly string[];
  /**
   * By key and statistic, such as `detection_ms.p50`. `detection_ms.never` is the number of samples that never
   * completed, and `lost_keys.of` is a denominator.
   */
  readonly truths: Readonly<Record<string, Truth | ((plan: Plan) => Truth)>>;
  /** Also run on `local` and `netns`, in real time. */
  readonly isAlsoReal?: true;
}

export const protocolFile = (name: string): string => fileURLToPath(new URL(`${name}.mjs`, import.meta.url));

/** Returns the flags of `nemesis` that run a reference protocol. */
export function flagsOf(
  { protocol, settings = {}, flags = [] }: Omit<Calibration, 'name' | 'truths'>,
  cluster = 'sim',
): string[] {
  const overrides = Object.entries(settings).map(([key, value]) => `--set=${protocol}.${key}=${value}`);
  return [
    '--cluster',
    cluster,
    '--members',
    '5',
    '--seed',
    'x',
    '--protocol',
    protocolFile(protocol),
    ...overrides,
    ...flags,
  ];
}

/** Returns the metric of a key of `truths`, without scope and statistic. */
export const metricOf = (name: string): string => name.slice(name.lastIndexOf('/') + 1).split('.')[0] ?? '';

/** Returns the truths, including those that depend on the plan, without running it. */
export async function truthsOf(calibration: Calibration): Promise<Record<string, Truth>> {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-calibration-'));
  try {
    await callCli('nemesis', ...flagsOf(calibration), '--plan-only', '--out', join(root, 'run'));
    const plan: Plan = JSON.parse(readFileSync(join(root, 'run', 'plan.json'), 'utf8'));
    const truths = Object.entries(calibration.truths);
    return Object.fromEntries(truths.map(([name, truth]) => [name, typeof truth === 'function' ? truth(plan) : truth]));
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

export async function expectCalibrated(calibration: Calibration, cluster: string): Promise<void> {
  const attempt = async () => {
    const { verdict, plan } = await measure(calibration, cluster);
    const errors = Object.entries(calibration.truths).flatMap(([name, truth]) => {
      const expected = typeof truth === 'function' ? truth(plan) : truth;
      if (isTrue(verdict, name, expected)) return [];
      return [`${name}: expected ${JSON.stringify(expected)}, measured ${JSON.stringify(read(verdict, name))}`];
    });
    // Even a short stall of the host exceeds the metrics' resolution.
    return { ...verdict, ...(verdict.stall !== undefined && { isOverloaded: true as const }), errors };
  };
  const { errors } = await retryIfOverloaded(attempt, (result) => result.errors.length === 0);
  expect(errors).toEqual([]);
}

async function measure(calibration: Calibration, cluster: string): Promise<{ verdict: RunVerdict; plan: Plan }> {
  const root = mkdtempSync(join(tmpdir(), 'hearsay-calibration-'));
  try {
    const out = join(root, 'run');
    const { stdout, stderr } = await callCli('nemesis', ...flagsOf(calibration, cluster), '--json', '--out', out);
    expect(stdout, stderr).not.toBe('');
    return { verdict: JSON.parse(stdout), plan: JSON.parse(readFileSync(join(out, 'plan.json'), 'utf8')) };
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

function read(verdict: RunVerdict, name: string): { readonly value: number; readonly high: number } | undefined {
  if (name.endsWith('.of')) {
    const [, of] = verdict.amounts?.[metricOf(name)] ?? [];
    return of === undefined ? undefined : { value: of, high: of };
  }
  if (!name.endsWith('.never')) return readMetric(verdict, name);
  const never = readMetric(verdict, name.replace(/never$/, 'count'))?.never;
  return never === undefined ? undefined : { value: never, high: never };
}

function isTrue(verdict: RunVerdict, name: string, truth: Truth): boolean {
  if (truth === 'not due') return notDueReason(verdict, name) !== undefined;
  const reading = read(verdict, name);
  const isNever = typeof truth === 'object' && 'neverWithin' in truth;
  if (reading === undefined || Number.isFinite(reading.high) === isNever) return false;
  const value = isNever ? truth.neverWithin : truth;
  const [low, high] = typeof value === 'number' ? [value, value] : value;
  const margin = marginOf(name, high, verdict.cluster);
  return reading.value >= low - margin && reading.value <= high + margin;
}

/**
 * Samples are rounded to a thousandth. Real clusters also get the declared resolution, except for counts of samples.
 */
function marginOf(name: string, value: number, cluster: string): number {
  const isCount = splitStatistic(name).statistic === 'count' || name.endsWith('.never');
  if (cluster === 'sim' || isCount) return 0.001;
  const { absolute = 0, relative = 0 } = metricSpec(metricOf(name))?.resolution ?? {};
  return 0.001 + absolute + relative * value;
}
