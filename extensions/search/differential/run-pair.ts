/** Runs one plan and schedule with both builds. */

import { MemberLogs } from '../../../domain/facts/logs/member-logs.ts';
import { declarationOf } from '../../../domain/model/claims/declarations.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { sampledKindOf } from '../../../domain/slo/fault-kinds.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import { type Data, settingsOf } from '../../../impl/protocol.ts';
import { hasPreemption } from '../../../nemesis/preempt.ts';
import { type CodeChange, FIRST_OLD_BLOCK } from '../../go/services/change/code-change.ts';
import type { CoverageCounters } from '../../go/services/coverage-counters.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { withSeed } from '../shrink/regenerate-plan.ts';
import { addTrial, emptyTally, type SearchTally } from '../tally.ts';
import { claimCountsOf } from '../tested-claims.ts';
import { type AnyTrialDependencies, attemptTrialOrUnknown, type TrialResult } from '../trial.ts';
import { leaksAgainst } from './leaks.ts';
import { needsNewBuild, withOneBuild } from './mixed-versions.ts';
import type { Pair, PairTask, RunOutcome, Sides } from './pair.ts';
import { RunFailures, violationsOf } from './run-failures.ts';
import { RunMeasures } from './run-measures.ts';
import { PREEMPTION_COST_FACTOR } from './smaller-plans.ts';

export interface PairDependencies extends Sides<AnyTrialDependencies> {
  /** The old build, with the new one as the target of an upgrade. */
  readonly mixed: AnyTrialDependencies;
  /** Undefined unless the builds are Go programs. */
  readonly go: { readonly change: CodeChange; readonly counters: Sides<CoverageCounters> } | undefined;
}

export interface TalliedPair extends Pair {
  /** What the new side tested, and the blocks that it ran. */
  readonly tally: SearchTally;
  readonly blocks: Uint8Array;
}

export function runPair(given: Plan, task: PairTask, space: TrialSpace, deps: PairDependencies): TalliedPair {
  const { trial, schedule, isProbe, isIndependent } = task;
  const [plan, isMixed] = [withOneBuild(given), needsNewBuild(given)];
  const scheduled = (each: Plan, suffix = ''): Plan =>
    schedule === 0 ? each : withSeed(each, `${each.seed}~${schedule}${suffix}`);
  const plans = {
    old: scheduled(plan, isIndependent ? '-old' : ''),
    new: scheduled(isMixed ? given : withOwnSettings(plan, space, deps)),
  };
  const { expect } = space;
  const after = observe(plans.new, { ...(isMixed ? deps.mixed : deps.new), expect }, deps.go);
  const isNewOnly = isProbe
    ? after.outcome.failures.size === 0
    : !isIndependent && isUnaffected(after, deps.go?.change);
  const before = isNewOnly ? after : observe(plans.old, { ...deps.old, expect }, deps.go);
  const tally = emptyTally();
  const claims = claimCountsOf(space, plans.new, deps.new.protocols, after.result.properties);
  addTrial(tally, trial, plans.new, { ...after.result, metrics: {} }, claims);
  return {
    trial,
    schedule,
    old: withLeaks(before, after),
    new: withLeaks(after, before),
    plans,
    isMixed,
    strata: [...strataOf(plan), ...(isMixed ? ['mixed versions'] : [])],
    isNewOnly,
    divergesAtMs: divergenceMs(before.lines, after.lines),
    reached: new Map([...before.reached, ...after.reached]),
    cost: after.cost + (isNewOnly ? 0 : before.cost),
    tally,
    blocks: after.blocks,
  };
}

interface ObservedRun extends Pick<Pair, 'reached' | 'cost'> {
  readonly result: TrialResult;
  readonly outcome: RunOutcome;
  /** Without versions and resources. */
  readonly lines: readonly HistoryLine[];
  readonly blocks: Uint8Array;
}

/** No changed code ran. A failure is rare, and is checked with the old build all the same. */
const isUnaffected = ({ blocks, outcome }: ObservedRun, change: CodeChange | undefined): boolean =>
  outcome.failures.size === 0 && change?.guards?.every((block) => blocks[block] === 0) === true;

function divergenceMs(old: readonly HistoryLine[], next: readonly HistoryLine[]): number | undefined {
  const timeOf = (line: HistoryLine | undefined): number => (line && 'time' in line ? line.time : Infinity);
  for (let at = 0; old !== next && at < Math.max(old.length, next.length); at++)
    if (JSON.stringify(old[at]) !== JSON.stringify(next[at])) return Math.min(timeOf(old[at]), timeOf(next[at])) / 1e6;
  return undefined;
}

/** Each side is compared with the other, so that chance differences cancel out. */
function withLeaks({ result, outcome }: ObservedRun, other: ObservedRun): RunOutcome {
  const failures = new Map(outcome.failures);
  for (const [name, leak] of leaksAgainst(result.properties, other.result.properties).flatMap(violationsOf))
    if (!failures.has(name)) failures.set(name, { ...leak, isRelative: true });
  return { ...outcome, failures };
}

function strataOf({ faults, channels }: Plan): string[] {
  const options = channels.flatMap((channel) => Object.entries(channel.options ?? {}));
  return [
    ...(faults.length === 0 ? ['no fault'] : new Set(faults.map(sampledKindOf))),
    ...options.map(([name, value]) => `${name}=${JSON.stringify(value)}`),
  ];
}

/** A protocol's new module may have other settings and defaults. Only the values that the plan chose carry over. */
function withOwnSettings(plan: Plan, space: TrialSpace, deps: PairDependencies): Plan {
  const profile = space.settings === 'production' ? 'default' : 'quick';
  const channels = plan.channels.map((channel) => {
    const [before = {}, after = {}] = [deps.old, deps.new].map(({ protocols }) =>
      settingsOf<Record<string, Data>>(declarationOf(channel, protocols.values())?.settings ?? {}, profile),
    );
    if (JSON.stringify(before) === JSON.stringify(after)) return channel;
    const isSet = (key: string): boolean => space.overrides?.some((each) => each.key === key) === true;
    const chosen = Object.entries(channel.settings).filter(
      ([key, value]) => key in after && (value !== before[key] || isSet(key)),
    );
    return { ...channel, settings: { ...after, ...Object.fromEntries(chosen) } };
  });
  return { ...plan, channels };
}

/** The start of a process, in messages. */
const START_COST = 200;

function costOfLine(line: HistoryLine): number {
  if (line.type === 'traffic') return Object.values(line.sent).reduce((sum, [messages]) => sum + messages, 1);
  return line.type === 'member' && line.event === 'up' ? START_COST : 1;
}

function thatRan(blocks: readonly number[], counters: Sides<CoverageCounters>): number[] {
  const deleted = blocks.filter((block) => block >= FIRST_OLD_BLOCK).map((block) => block - FIRST_OLD_BLOCK);
  return [...counters.new.thatRan(blocks), ...counters.old.thatRan(deleted).map((block) => FIRST_OLD_BLOCK + block)];
}

function observe(plan: Plan, deps: AnyTrialDependencies, go: PairDependencies['go']): ObservedRun {
  return rerunIfStalled(() => {
    const logs = new MemberLogs();
    const [failures, measures] = [new RunFailures(logs), new RunMeasures(logs)];
    const [lines, reached] = [[] as HistoryLine[], new Map<number, number>()];
    let awaited = [...(go?.change.predecessors.keys() ?? [])];
    let cost = START_COST;
    // Earlier runs of this thread, such as one that stalled, must not count.
    for (const counters of Object.values(go?.counters ?? {})) counters.take();
    const record = (line: HistoryLine): void => {
      // The heap differs after any change of an allocation.
      if (line.type !== 'resources') lines.push(line.type === 'member' ? { ...line, version: undefined } : line);
      cost += costOfLine(line);
      failures.line(line);
      measures.line(line);
      const ran = go === undefined ? [] : thatRan(awaited, go.counters);
      for (const block of ran) reached.set(block, 'time' in line ? line.time / 1e6 : 0);
      if (ran.length > 0) awaited = awaited.filter((block) => !reached.has(block));
    };
    const result = attemptTrialOrUnknown(plan, deps, { measures: true, record, log: logs.write.bind(logs) });
    const [old, { blocks = new Uint8Array(), wakeUps = 0 } = {}] = [go?.counters.old.take(), go?.counters.new.take()];
    for (const block of awaited)
      if ((blocks[block] ?? old?.blocks[block - FIRST_OLD_BLOCK]) === 1) reached.set(block, Infinity);
    return {
      result,
      outcome: { failures: failures.end(result.properties), measures: measures.end(result), calls: measures.calls },
      lines,
      blocks,
      reached,
      cost: (cost + wakeUps + (old?.wakeUps ?? 0)) * (hasPreemption(plan) ? PREEMPTION_COST_FACTOR : 1),
    };
  });
}
