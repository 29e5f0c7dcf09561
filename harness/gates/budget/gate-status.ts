/** Where a running gate stands. It only reads what the scheduler has already decided. */
import { PRIORITIES } from '../../../domain/slo/decision/levels.ts';
import { SIDES } from '../../../domain/slo/decision/signal.ts';
import { sumOf } from '../../../util/statistics.ts';
import type { Track, Want } from './track.ts';

export interface GateStatus {
  readonly elapsedMs: number;
  /** An upper bound with a time limit. Otherwise it is an estimate for the runs that are wanted so far, once one has ended. */
  readonly leftMs: number | undefined;
  readonly hasTimeLimit: boolean;
  readonly scenarios: number;
  /** The scenarios that have run on the new build. */
  readonly covered: number;
  /** The scenarios with runs under way, the most valuable first. */
  readonly running: readonly { readonly scenario: string; readonly question: string | undefined }[];
  /** Regressions, missed SLOs and failed upgrades. Runs that are under way can still change them. */
  readonly failures: readonly { readonly scenario: string; readonly reason: string }[];
}

export function gateStatus(
  scenarioOf: ReadonlyMap<Track, string>,
  served: ReadonlyMap<Track, Want>,
  elapsedMs: number,
  limitMs: number | undefined,
): GateStatus {
  const all = [...scenarioOf].map(([track, scenario]) => ({ track, scenario, want: served.get(track) }));
  const count = (some: typeof all): number => new Set(some.map(({ scenario }) => scenario)).size;
  const rankOf = ({ want }: (typeof all)[number]): number => PRIORITIES.indexOf(want?.priority ?? 'spare');
  return {
    elapsedMs,
    leftMs:
      limitMs === undefined ? estimateLeftMs([...scenarioOf.keys()], elapsedMs) : Math.max(0, limitMs - elapsedMs),
    hasTimeLimit: limitMs !== undefined,
    scenarios: count(all),
    covered: count(all) - count(all.filter(({ track }) => track.runs.finished.after === 0)),
    running: all
      .filter(({ track }) => track.runs.isBusy)
      .sort((a, b) => rankOf(a) - rankOf(b))
      .map(({ scenario, want }) => ({ scenario, question: want?.question })),
    failures: all.flatMap(({ track, scenario }) => {
      const reason = track.runs.isClosed ? undefined : track.whyFailed();
      return reason === undefined ? [] : { scenario, reason };
    }),
  };
}

/** Assumes that the remaining runs overlap as much as the finished ones did. */
function estimateLeftMs(tracks: readonly Track[], elapsedMs: number): number | undefined {
  const workMs = (runsOf: (track: Track, side: (typeof SIDES)[number]) => number): number =>
    sumOf(tracks.flatMap((track) => SIDES.map((side) => runsOf(track, side) * track.runs.expectedMs())));
  const doneMs = workMs(({ runs }, side) => runs.finished[side]);
  const allMs = workMs((track, side) =>
    Math.max(track.runs.started[side], ...(track.runs.isClosed ? [] : track.wants()).map((want) => want[side])),
  );
  return doneMs === 0 ? undefined : (elapsedMs * (allMs - doneMs)) / doneMs;
}
