import type { CheckContext } from '../../../domain/facts/checker.ts';
import { finalViewsOf } from '../../../domain/facts/membership/final-views.ts';
import { upAtEnd } from '../../../domain/facts/timeline/uptimes.ts';
import { readMetric } from '../../../domain/model/results/measurements.ts';
import { lostWithReplicas } from '../../../domain/model/results/verdict-display.ts';
import type { Outage, RunVerdict } from '../../../domain/model/verdict.ts';
import { type SummarizedRun, summarize } from '../../../domain/slo/summary.ts';
import { targetsOf } from '../../../nemesis/contract/fault.ts';
import { isMaintenance } from '../../../nemesis/registry.ts';
import { NS_PER_MS, NS_PER_SECOND } from '../../../util/time-units.ts';

export const FIGURES = {
  falsePositives: 'false_positives',
  markedDead: 'marked_dead',
  viewEntries: 'view_entries',
  aliveEntries: 'alive_view_entries',
  lastAliveMs: 'last_alive_ms',
  watchedMs: 'recovery_watched_ms',
  checkedWrites: 'checked_writes',
  lostWrites: 'lost_writes',
  /** Every run has it, so it also tells whether a stored run has these values at all. */
  probedMembers: 'probed_members',
  outage: 'during/write_outage_ms',
  idle: 'idle/wire_bytes_per_member_second',
  rolloutMs: 'rollout_ms',
  load: 'load/wire_bytes_per_member_second',
} as const;

/** The times of a scenario that bound its idle period. */
interface IdleTimes {
  readonly seconds: number;
  readonly idleSeconds?: number | undefined;
  readonly warmupSeconds?: number | undefined;
}

type Figures = Record<string, number | undefined>;

export function summarizeForBenchmark(verdict: RunVerdict, context: CheckContext, scenario: IdleTimes): SummarizedRun {
  const run = summarize(verdict);
  const outage = longestOutage(verdict);
  const rollout = rolloutOf(context);
  const added = Object.entries({
    [FIGURES.probedMembers]: verdict.clients?.probes?.members ?? 0,
    ...membershipFigures(context),
    ...writeFigures(verdict),
    [FIGURES.outage]: outage?.outageMs,
    [FIGURES.rolloutMs]: rollout?.ms,
    [FIGURES.idle]: idleBandwidth(verdict, context, scenario),
    [FIGURES.load]: readMetric(verdict, FIGURES.load)?.value,
  }).flatMap(([name, value]) => (value === undefined ? [] : [[name, value] as const]));
  const censored = {
    ...(outage?.lasts && { [FIGURES.outage]: [outage.outageMs, null] as const }),
    ...(rollout?.isFinished === false && { [FIGURES.rolloutMs]: [rollout.ms, null] as const }),
  };
  const bounds = Object.keys(censored).length === 0 ? run.bounds : { ...run.bounds, ...censored };
  return { ...run, figures: { ...run.figures, ...Object.fromEntries(added) }, bounds };
}

/**
 * Returns how long a rollout took or, if it did not finish or lost a member, for how long it could go on. Undefined
 * without one.
 */
export function rolloutOf({ plan, timeline }: CheckContext): { ms: number; isFinished: boolean } | undefined {
  const steps = plan.faults.filter(isMaintenance);
  const first = timeline.faults.find(({ id }) => steps.some((step) => step.id === id));
  if (first === undefined) return undefined;
  const restarts = steps.flatMap(targetsOf);
  const readyAt = [...timeline.uptimes.values()].flat().flatMap((uptime) => uptime.readyAt ?? []);
  const up = upAtEnd(timeline);
  const isFinished =
    plan.skipped === undefined && readyAt.length >= restarts.length && restarts.every((name) => up.has(name));
  return {
    ms: (isFinished ? Math.max(...readyAt) / NS_PER_MS : plan.closing.healAtMs) - first.from / NS_PER_MS,
    isFinished,
  };
}

/**
 * Only outages in a fault count: a cluster may need a moment after it has formed. Without probes, the load's gaps would
 * decide.
 */
function longestOutage({ clients }: RunVerdict): Outage | undefined {
  if (clients?.probes === undefined) return undefined;
  const outages = clients.faults.flatMap(({ writes }) => writes ?? []);
  return outages.find(({ lasts }) => lasts) ?? outages.toSorted((a, b) => b.outageMs - a.outageMs)[0];
}

/** If no member reported its view, false positives are unmeasured, not zero. */
function membershipFigures({ facts }: CheckContext): Figures {
  const detector = [...facts.detectors.values()].find(({ isObserved }) => isObserved);
  if (detector === undefined) return {};
  const { falsePositives, markedDead } = detector.accuracy.episodes;
  const { entries, alive, lastAliveNs, watchedNs } = finalViewsOf(detector.source);
  // Fewer than two members run at the end, so there is nothing to count.
  if (entries === 0) return {};
  return {
    [FIGURES.falsePositives]: falsePositives.length,
    [FIGURES.markedDead]: markedDead.length,
    [FIGURES.viewEntries]: entries,
    [FIGURES.aliveEntries]: alive,
    [FIGURES.lastAliveMs]: lastAliveNs / NS_PER_MS,
    [FIGURES.watchedMs]: watchedNs / NS_PER_MS,
  };
}

/**
 * Counts losses whether or not the system's guarantees allow them. Keys that could not be read back leave the count
 * unknown.
 */
function writeFigures({ properties }: RunVerdict): Figures {
  const results = properties.filter(({ name }) => name === 'lost-writes');
  const checked = Math.max(0, ...results.map(({ judged }) => judged));
  const lost = Math.max(0, ...results.map(({ violations, details }) => violations + lostWithReplicas(details)));
  if (checked === 0 || (lost === 0 && results.some(({ verdict }) => verdict === 'unknown'))) return {};
  return { [FIGURES.checkedWrites]: checked, [FIGURES.lostWrites]: lost };
}

function idleBandwidth(
  verdict: RunVerdict,
  { facts: { traffic } }: CheckContext,
  { warmupSeconds, idleSeconds, seconds }: IdleTimes,
): number | undefined {
  const whole = readMetric(verdict, FIGURES.idle)?.value;
  if (whole === undefined || warmupSeconds === undefined) return whole;
  return traffic.wireRate(
    traffic.bucketsWithin(warmupSeconds * NS_PER_SECOND, (idleSeconds ?? seconds) * NS_PER_SECOND),
  );
}
