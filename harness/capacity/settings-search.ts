/**
 * `capacity --max-detection 10s --max-bandwidth 1kB/s`: searches for the settings that meet both thresholds, or come
 * closest.
 */

import type { MetricSpec } from '../../domain/facts/metrics/declaration.ts';
import { formatMetric } from '../../domain/facts/metrics/format-metric.ts';
import { meetsThreshold, parseThreshold, type Threshold } from '../../domain/slo/threshold.ts';
import { type AnyDeclaration, settingsOf } from '../../impl/protocol.ts';
import { UserError } from '../../util/errors.ts';
import { formatDuration } from '../../util/format.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import { parseSetting } from '../plan/check-settings.ts';
import type { SettingOverride } from '../plan/plan-request.ts';
import { DETECTION, type Estimates, MEAN } from './estimates.ts';
import type { CapacityRequest } from './request.ts';

export interface Goal {
  readonly detect: Threshold | undefined;
  readonly budget: Threshold | undefined;
}

/** Parses an upper threshold. A bare value such as `10s` means `<= 10s`. */
export function parseUpperThreshold(text: string, flag: string, unit: MetricSpec['unit']): Threshold {
  const defaultUnit = unit === 'ms' ? 's' : 'B/s';
  if (/^[\s<>=]*\d[\d.]*\s*$/.test(text))
    throw new UserError(`${flag} has no unit`, text, `write ${flag} '${text.trim()}${defaultUnit}'`);
  const example = `write ${flag} '< ${unit === 'ms' ? '10s' : '1kB/s'}'`;
  const parsed = parseThreshold(/^\s*[<>]/.test(text) ? text : `<= ${text}`, unit);
  if (!('operator' in parsed)) throw new UserError(`${flag} is not a threshold`, text, example);
  if (parsed.operator.startsWith('>') || parsed.value <= 0) {
    throw new UserError(`${flag} must be an upper threshold above 0`, text, example);
  }
  return parsed;
}

/**
 * The range of the factor applied to probe and gossip intervals: larger is slower and cheaper. The search starts at 1.
 */
const FACTORS = { min: 1 / 16, max: 16 } as const;
/** The bisection stops once the passing and failing factors are within this ratio. */
const BISECTION_TOLERANCE = 1.1;
/** Matches the intervals and timeouts that set a failure detector's speed. */
const TIMING_SETTING = /^(probe|gossip|phi)\w*(Interval|Timeout)Ms$/;

/** Detection time and bandwidth at one scale factor. */
export interface SettingsTrial {
  readonly factor: number;
  readonly settings: string;
  readonly detectionMs: number;
  /** Bytes that a member sends per second, with headers, as `capacity` prints them. */
  readonly bytes: number;
  readonly meetsDetection: boolean;
  readonly meetsBudget: boolean;
}

export interface SettingsSearchResult {
  readonly members: number;
  readonly trials: readonly SettingsTrial[];
  /** The cheapest settings that meet the goal, or the fastest if there is only a budget. Undefined if none meet it. */
  readonly best: SettingsTrial | undefined;
}

/** Searches for settings that meet the goal at the largest requested size. `measure` evaluates one set of overrides. */
export async function findSettings(
  request: CapacityRequest,
  { byName }: ProtocolSet,
  { detect, budget }: Goal,
  measure: (overrides: readonly SettingOverride[]) => Promise<Estimates>,
  log: (line: string) => void,
): Promise<SettingsSearchResult> {
  const protocol = request.protocols.map((name) => byName.get(name)).find((found) => found?.role === 'membership');
  if (protocol === undefined) {
    const hint = 'use --protocol consul';
    throw new UserError(
      '--max-detection and --max-bandwidth need a failure detector',
      request.protocols.join(','),
      hint,
    );
  }
  const members = request.asked.at(-1) ?? 0;
  const tried: SettingsTrial[] = [];
  const attempt = async (factor: number): Promise<SettingsTrial> => {
    const overrides = scaledSettings(protocol, request, factor);
    const estimates = await measure(overrides);
    const valueFor = (metric: string): number => {
      const estimate = estimates.valueAt(members, metric);
      return estimate === undefined || estimate.isCensored ? Number.NaN : estimate.value;
    };
    const [detectionMs, bytes] = [valueFor(DETECTION), valueFor(MEAN.sent)];
    const flags = overrides.map(({ protocol: name, key, text }) => `--set ${name}.${key}=${text}`).join(' ');
    const trial = {
      factor,
      settings: factor === 1 && request.overrides.length === 0 ? 'default settings' : flags,
      detectionMs,
      bytes,
      meetsDetection: detect === undefined || meetsThreshold(detect, detectionMs),
      meetsBudget: budget === undefined || meetsThreshold(budget, bytes),
    };
    tried.push(trial);
    log(trialText(trial));
    return trial;
  };
  // Slower is cheaper, so find the slowest factor that meets the detection goal or, with only a budget, the fastest
  // within it.
  if (detect === undefined) await bracket(async (factor) => (await attempt(factor)).meetsBudget, 0.5);
  else await bracket(async (factor) => (await attempt(factor)).meetsDetection, 2);
  const [best] = tried.filter(meetsGoal).sort(detect === undefined ? fastestFirst : cheapestFirst);
  if (best !== undefined) log(`\nfound for ${members} members: ${trialText(best)}`);
  else {
    const ratio = (value: number, goal: Threshold | undefined): number => (goal ? orWorst(value) / goal.value : 0);
    const goalRatio = ({ detectionMs, bytes }: SettingsTrial): number =>
      Math.max(ratio(detectionMs, detect), ratio(bytes, budget));
    const nearest = tried.reduce((a, b) => (goalRatio(b) < goalRatio(a) ? b : a));
    log(`\nno settings found for ${members} members; closest: ${trialText(nearest)}`);
  }
  return { members, trials: tried, best };
}

/** A value that could not be measured ranks last. */
const orWorst = (value: number): number => (Number.isNaN(value) ? Number.MAX_VALUE : value);

/** By the timers, since the detection times of close factors differ mostly by chance. */
const fastestFirst = (a: SettingsTrial, b: SettingsTrial): number =>
  Number(Number.isNaN(a.detectionMs)) - Number(Number.isNaN(b.detectionMs)) || a.factor - b.factor;

const cheapestFirst = (a: SettingsTrial, b: SettingsTrial): number =>
  orWorst(a.bytes) - orWorst(b.bytes) || b.factor - a.factor;

export const meetsGoal = (trial: SettingsTrial): boolean => trial.meetsDetection && trial.meetsBudget;

function detectionText(detectionMs: number): string {
  if (Number.isNaN(detectionMs)) return 'failure detection incomplete or not extrapolated';
  return `failure detection ${formatDuration(detectionMs)}`;
}

export function trialText({ settings, detectionMs, bytes }: SettingsTrial): string {
  const rate = Number.isNaN(bytes) ? 'not extrapolated' : `${formatMetric(MEAN.sent, bytes)}/s`;
  return `${settings}: ${detectionText(detectionMs)}; bandwidth ${rate} per member`;
}

/** Doubles or halves the factor, starting at 1, until one passes and the next fails. Then bisects between the two. */
async function bracket(passes: (factor: number) => Promise<boolean>, stepFactor: number): Promise<void> {
  let [passing, failing]: (number | undefined)[] = [];
  for (let factor = 1; factor >= FACTORS.min && factor <= FACTORS.max;) {
    if (await passes(factor)) passing = factor;
    else failing = factor;
    if (passing !== undefined && failing !== undefined) break;
    factor *= passing === undefined ? 1 / stepFactor : stepFactor;
  }
  if (passing === undefined || failing === undefined) return;
  while (Math.max(passing / failing, failing / passing) > BISECTION_TOLERANCE) {
    const midpoint: number = Math.sqrt(passing * failing);
    if (await passes(midpoint)) passing = midpoint;
    else failing = midpoint;
  }
}

/** Scales the timers that the run would have, from its profile or from `--set`. */
function scaledSettings(protocol: AnyDeclaration, request: CapacityRequest, factor: number): SettingOverride[] {
  const defaults = settingsOf<Record<string, unknown>>(protocol.settings, request.profile);
  return Object.entries(protocol.settings).flatMap(([key, setting]) => {
    if (!TIMING_SETTING.test(key)) return [];
    const given = request.overrides.findLast((one) => one.protocol === protocol.name && one.key === key);
    const value =
      given === undefined ? defaults[key] : parseSetting(setting, given.text, `--set ${protocol.name}.${key}`);
    return typeof value === 'number'
      ? [{ protocol: protocol.name, key, text: String(Math.round(factor * value)) }]
      : [];
  });
}
