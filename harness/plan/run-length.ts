/** The length of a run that has no `--time`, and the `--time` that would be long enough. */
import type { AnyDeclaration, Setting } from '../../impl/protocol.ts';
import { UserError } from '../model/errors.ts';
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

/** Scales the length that suits a subject's usual profile to the other one, by the median ratio of its timeouts. */
export function timeInProfile(
  usualMs: number,
  profile: Profile,
  protocols: readonly AnyDeclaration[],
  startMs = 0,
): number {
  const ratios = protocols
    .flatMap(({ settings }) => Object.values<Setting<unknown>>(settings))
    .flatMap((setting) => (setting.unit === 'ms' ? Number(setting.default) / Number(setting.quick) : []))
    .filter((ratio) => ratio > 1)
    .sort((a, b) => a - b);
  const median = ratios[Math.floor(ratios.length / 2)];
  if (median === undefined) return usualMs;
  const factor = Math.min(MAX_FACTOR, median);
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
