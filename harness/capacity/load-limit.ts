/** Whether a run's steady state carried its load, and if not, what was the limit. */

import { FULL_UPLINK } from '../../domain/model/plans/uplink-queue.ts';
import { describeLag } from '../../domain/model/results/lag.ts';
import type { InjectorLimit, SloInput } from '../../domain/model/verdict.ts';
import { describeInjectorLimit } from '../../nemesis/contract/injector.ts';
import { formatNumber, percent } from '../../util/format.ts';
import { rateText } from './load.ts';
import type { LoadLimit } from './rows.ts';
import type { WithSharedCores } from './shared-cores.ts';
import type { SteadyLoad } from './steady-state.ts';

/** A service that sheds its excess load has no backlog. */
export const MIN_CARRIED = 0.95;
/** In a run with few requests, a single failure is no evidence of a limit. */
const MIN_REFUSED = 3;
/** Buffers hide a slight overload for longer than a run lasts, so from this utilization on no backlog is needed. */
const MAX_UTILIZATION = 0.97;

export interface LoadEvidence extends SloInput, Partial<SteadyLoad>, Pick<WithSharedCores, 'sharedCores'> {
  readonly isOverloaded?: true | undefined;
  readonly injectorLimit?: InjectorLimit | undefined;
}

export const HOST_LIMIT = { by: 'host', reason: 'this machine could not keep up' } as const;

/** Such a limit says nothing about the service. */
export const isHostLimit = (limit: LoadLimit | undefined): boolean => limit?.by === 'host' || limit?.by === 'hearsay';

export const megabitsText = (bitsPerSecond: number): string => `${formatNumber(bitsPerSecond / 1e6)} Mbit/s`;

function uplinkLimit({ uplink }: LoadEvidence, from: number): LoadLimit | undefined {
  if (uplink === undefined || uplink.utilization < from) return undefined;
  return { by: 'uplink', reason: `the uplink of ${uplink.member} (${megabitsText(uplink.bitsPerSecond)}) was full` };
}

/** Returns what explains a failure of this run, other than the service. */
export function outsideLimit(run: LoadEvidence): LoadLimit | undefined {
  const { backlog, fromPlan, isOverloaded, injectorLimit } = run;
  if (injectorLimit !== undefined) return { by: 'hearsay', reason: describeInjectorLimit(injectorLimit) };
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
  // What the injector dropped was never forwarded, so the traffic is too low even if every request succeeded.
  const hasFailed = shortfall !== undefined || (run.injectorLimit?.dropped ?? 0) > 0;
  const explained = outsideLimit(run) ?? uplinkLimit(run, run.backlog?.fullUplinks ? 0 : FULL_UPLINK);
  const cause = uplinkLimit(run, MAX_UTILIZATION) ?? (hasFailed ? explained : undefined);
  if (cause === undefined || shortfall?.carriedPerSecond === undefined) return cause ?? shortfall;
  const { carriedPerSecond } = shortfall;
  return {
    ...cause,
    carriedPerSecond,
    reason: `${cause.reason}, and the cluster carried ${rateText(carriedPerSecond)}`,
  };
}
