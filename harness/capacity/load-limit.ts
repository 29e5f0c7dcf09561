/** Whether a run's steady state carried its load, and if not, what was the limit. */
import { describeLag } from '../model/results/lag.ts';
import type { SloInput } from '../model/verdict.ts';
import { formatNumber, percent } from '../util/format.ts';
import { rateText } from './load.ts';
import type { SteadyLoad } from './steady-state.ts';

/** A service that sheds its excess load has no backlog. */
export const MIN_CARRIED = 0.95;
/** In a run with few requests, a single failure is no evidence of a limit. */
const MIN_REFUSED = 3;
/**
 * Buffers hide a slight overload for longer than a run lasts, so an uplink is judged by its utilization. A busy one
 * already has a queue for most of the time, which explains a failure.
 */
const UTILIZATION = { full: 0.97, busy: 0.85 } as const;

export interface LoadLimit {
  readonly by: 'service' | 'uplink' | 'host' | 'hearsay';
  readonly reason: string;
  readonly carriedPerSecond?: number | undefined;
}

export interface LoadEvidence extends SloInput, Partial<SteadyLoad> {
  readonly isOverloaded?: true | undefined;
}

export const HOST_LIMIT = { by: 'host', reason: 'this machine could not keep up' } as const;

export const megabitsText = (bitsPerSecond: number): string => `${formatNumber(bitsPerSecond / 1e6)} Mbit/s`;

function uplinkLimit({ uplink }: LoadEvidence, level: keyof typeof UTILIZATION): LoadLimit | undefined {
  if (uplink === undefined || uplink.utilization < UTILIZATION[level]) return undefined;
  const state = level === 'full' ? 'full' : `${percent(uplink.utilization)} full`;
  return {
    by: 'uplink',
    reason: `the uplink of ${uplink.member} (${megabitsText(uplink.bitsPerSecond)}) was ${state}`,
  };
}

/** Returns what explains a failure of this run, other than the service. */
export function outsideLimit(run: LoadEvidence): LoadLimit | undefined {
  const { backlog, fromPlan, isOverloaded } = run;
  const blocked = fromPlan?.lag.by === 'adapter' ? describeLag(fromPlan.lag).cause : undefined;
  if (backlog?.limit === 'hearsay') return { by: 'hearsay', reason: blocked ?? 'hearsay could not keep up' };
  return isOverloaded || backlog?.limit === 'host' ? HOST_LIMIT : undefined;
}

function shortfallOf({ backlog, requests }: LoadEvidence): LoadLimit | undefined {
  const limit = (what: string, carriedPerSecond: number): LoadLimit => ({
    by: 'service',
    reason: `${what} carried ${rateText(carriedPerSecond)}`,
    carriedPerSecond,
  });
  if (backlog !== undefined) return limit('a backlog grew in the service, which', backlog.carriedPerSecond);
  const shed = requests?.find(({ sent, refused }) => refused >= MIN_REFUSED && refused > (1 - MIN_CARRIED) * sent);
  if (shed === undefined) return undefined;
  const fraction = shed.refused / shed.sent;
  return limit(`${percent(fraction)} of the requests failed, so the service`, (1 - fraction) * shed.ratePerSecond);
}

/** Undefined if the load was carried. */
export function loadLimitOf(run: LoadEvidence): LoadLimit | undefined {
  const shortfall = shortfallOf(run);
  const cause = uplinkLimit(run, 'full') ?? (shortfall && (outsideLimit(run) ?? uplinkLimit(run, 'busy')));
  return cause ? { ...shortfall, ...cause } : shortfall;
}
