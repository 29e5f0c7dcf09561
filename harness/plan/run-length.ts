/** The length of a run that has no `--time`, and the `--time` that would be long enough. */

import { faultFreeConditions } from '../../domain/model/claims/conditions.ts';
import { type AnyDeclaration, type Data, type Setting, settingsOf } from '../../impl/protocol.ts';
import { UserError } from '../../util/errors.ts';
import type { PlanCatalog } from './check-plan.ts';
import { type ShortWindow, shortWindows } from './check-windows.ts';
import { makePlan } from './make-plan.ts';
import type { PlanRequest, Profile } from './plan-request.ts';

/** Neither a profile nor a checker changes the usual length by more than this factor. */
const MAX_FACTOR = 5;
/** A shorter load has too few operations in each fault. */
const MIN_TIME_MS = 20_000;
const GROWTH = 1.15;

const roundUp = (ms: number, stepMs = ms > 180_000 ? 60_000 : 5000): number => Math.ceil(ms / stepMs) * stepMs;

/** Returns by how much the quick profile shortens a typical timeout, or 1. */
function timeoutRatio(protocols: readonly AnyDeclaration[]): number {
  const ratios = protocols
    .flatMap(({ settings }) => Object.values<Setting<unknown>>(settings))
    .flatMap((setting) => (setting.unit === 'ms' ? Number(setting.default) / Number(setting.quick) : []))
    .filter((ratio) => ratio > 1)
    .sort((a, b) => a - b);
  return ratios[Math.floor(ratios.length / 2)] ?? 1;
}

/** Returns the longest bound without faults, or 0 if it depends on more than settings and size. */
function longestBoundMs(protocol: AnyDeclaration, profile: Profile, members: number): number {
  const settings = settingsOf<Record<string, Data>>(protocol.settings, profile);
  try {
    const { detectionMs = 0, convergenceMs = 0 } = protocol.bounds(settings, faultFreeConditions(members));
    return Math.max(detectionMs, convergenceMs);
  } catch {
    // If it also fails with the plan's conditions, planning reports that.
    return 0;
  }
}

/** Returns by how much the quick profile shortens the bounds, through settings of any unit, or 1. */
function boundRatio(protocols: readonly AnyDeclaration[], members: number): number {
  const longestIn = (profile: Profile) => Math.max(...protocols.map((one) => longestBoundMs(one, profile, members)));
  const [real, quick] = [longestIn('default'), longestIn('quick')];
  return quick > 0 && real > quick ? real / quick : 1;
}

/**
 * Scales the length that suits a subject's usual profile to the other one. Bounds may shrink less than the timeouts,
 * since they allow for the worst case.
 */
export function timeInProfile(
  usualMs: number,
  profile: Profile,
  protocols: readonly AnyDeclaration[],
  members: number,
  startMs = 0,
): number {
  const factor = Math.min(MAX_FACTOR, Math.max(timeoutRatio(protocols), boundRatio(protocols, members)));
  if (factor === 1) return usualMs;
  if (profile === 'default') return roundUp(usualMs * factor);
  return Math.min(usualMs, roundUp(Math.max(MIN_TIME_MS + startMs, usualMs / factor)));
}

/**
 * Returns the shortest round length, from the request's up to `maxMs`, that leaves the property enough time. Undefined
 * if none does.
 */
export function sufficientTimeMs(
  request: PlanRequest,
  catalog: PlanCatalog,
  property: ShortWindow['property'],
  maxMs: number,
  cluster?: string,
): number | undefined {
  const isEnough = (timeMs: number): boolean => {
    const plan = makePlan({ ...request, timeMs, ratePerSecond: 0, stratum: undefined }, catalog);
    return !shortWindows(plan, catalog.protocols, cluster).some((short) => short.property === property);
  };
  try {
    for (let timeMs = request.timeMs; timeMs <= maxMs; timeMs = roundUp(timeMs * GROWTH))
      if (isEnough(timeMs)) return timeMs;
  } catch (error) {
    // A plan of that length exceeds a limit.
    if (!(error instanceof UserError)) throw error;
  }
  return undefined;
}

/**
 * Lengthens a run until accuracy can be checked, which no early event decides. The result depends on neither the seed
 * nor `--set`, so that runs stay comparable.
 */
export function timeForAccuracyMs(request: PlanRequest, catalog: PlanCatalog): number {
  const isClaimed = catalog.protocols.some(
    ({ name, claims }) => request.protocols.includes(name) && claims.some(({ property }) => property === 'accuracy'),
  );
  if (!isClaimed || request.faults.length === 0) return request.timeMs;
  const nominal = { ...request, seed: 'length', overrides: [] };
  return sufficientTimeMs(nominal, catalog, 'accuracy', MAX_FACTOR * request.timeMs) ?? request.timeMs;
}
