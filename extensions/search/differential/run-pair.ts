/** Runs one plan and schedule with both builds. */
import { createHash } from 'node:crypto';
import { declarationOf } from '../../../harness/model/declarations.ts';
import type { HistoryLine } from '../../../harness/model/history.ts';
import type { Plan } from '../../../harness/model/plan.ts';
import { startsNewVersion } from '../../../harness/model/upgrade.ts';
import { sampledKindOf } from '../../../harness/slo/fault-kinds.ts';
import { rerunIfStalled } from '../../../harness/subjects/watchdog/watchdog.ts';
import { split } from '../../../harness/util/rng.ts';
import { type Data, settingsOf } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { rollout } from '../../../nemesis/rollout.ts';
import type { TrialSpace } from '../generate/trial-space.ts';
import { withSeed } from '../shrink/regenerate-plan.ts';
import { addTrial, emptyTally, type SearchTally } from '../tally.ts';
import { claimCountsOf } from '../tested-claims.ts';
import { type AnyTrialDependencies, attemptTrialOrUnknown, type TrialResult } from '../trial.ts';
import { leaksAgainst } from './leaks.ts';
import { MemberLogs } from './member-logs.ts';
import type { Pair, PairTask, RunOutcome, Sides } from './pair.ts';
import { RunFailures, violationsOf } from './run-failures.ts';
import { RunMeasures } from './run-measures.ts';
import { simplified } from './simplifications.ts';

export interface PairDependencies extends Sides<AnyTrialDependencies> {
  /** The old build, with the new one as the target of an upgrade. */
  readonly mixed: AnyTrialDependencies;
  /** The protocols whose builds differ. */
  readonly changed: readonly string[];
}

export interface TalliedPair extends Pair {
  /** What the new side tested and covered. */
  readonly tally: SearchTally;
}

export function runPair(
  generated: Plan,
  { trial, schedule, simplification }: PairTask,
  space: TrialSpace,
  deps: PairDependencies,
): TalliedPair {
  const plan = simplified(generated, simplification);
  const mixed = withMixedVersions(plan, trial, deps.changed);
  const isMixed = mixed !== undefined;
  const scheduled = (each: Plan): Plan => (schedule === 0 ? each : withSeed(each, `${each.seed}~${schedule}`));
  const plans = { old: scheduled(plan), new: scheduled(mixed ?? withOwnSettings(plan, space, deps)) };
  const { expect } = space;
  const before = observe(plans.old, { ...deps.old, expect });
  const after = observe(plans.new, { ...(isMixed ? deps.mixed : deps.new), expect });
  const tally = emptyTally();
  const claims = claimCountsOf(space, plans.new, deps.new.protocols, after.result.properties);
  addTrial(tally, trial, plans.new, { ...after.result, metrics: {} }, claims);
  const strata = [...strataOf(plan), ...(isMixed ? ['mixed versions'] : [])];
  return {
    trial,
    schedule,
    old: withLeaks(before, after),
    new: withLeaks(after, before),
    plans,
    isMixed,
    strata,
    tally,
  };
}

interface ObservedRun {
  readonly result: TrialResult;
  readonly outcome: RunOutcome;
}

/** Each side is compared with the other, so that chance differences cancel out. */
function withLeaks({ result, outcome }: ObservedRun, other: ObservedRun): RunOutcome {
  const leaks = leaksAgainst(result.properties, other.result.properties).flatMap(violationsOf);
  return { ...outcome, failures: new Map([...leaks, ...outcome.failures]) };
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

function observe(plan: Plan, deps: AnyTrialDependencies): ObservedRun {
  return rerunIfStalled(() => {
    const [hash, logs] = [createHash('sha1'), new MemberLogs()];
    const [failures, measures] = [new RunFailures(logs), new RunMeasures(logs)];
    let cost = START_COST;
    const record = (line: HistoryLine): void => {
      hash.update(JSON.stringify(line.type === 'member' ? { ...line, version: undefined } : line));
      cost += costOfLine(line);
      failures.line(line);
      measures.line(line);
    };
    const result = attemptTrialOrUnknown(plan, deps, { measures: true, record, log: logs.write.bind(logs) });
    const historyHash = hash.digest('hex');
    return {
      result,
      outcome: { historyHash, cost, failures: failures.end(result.properties), measures: measures.end(result) },
    };
  });
}

// Lets some plans run both builds side by side. The plan without versions, on the old build, is the control.

/** The probability that a plan's rollout is an upgrade. */
const UPGRADE_P = 0.6;
/** The second of this many trials is mixed from the start. An incompatibility shows under almost any plan. */
const MIXED_EVERY = 7;

/** `changed` names the protocols whose builds differ. Returns undefined if all members of this trial are to run one build. */
export function withMixedVersions(plan: Plan, trial: number, changed: readonly string[]): Plan | undefined {
  if (changed.length === 0 || plan.members.length < 2 || startsNewVersion(plan)) return undefined;
  const random = split(plan.seed, 'mixed versions');
  const upgrade = { settings: {}, needsBuild: true } as const;
  const channels = plan.channels.map((each) => (changed.includes(each.protocol) ? { ...each, upgrade } : each));
  const upgraded = { ...plan, channels, faults: asUpgrade(plan.faults) };
  if (startsNewVersion(upgraded) && random.next() < UPGRADE_P) return upgraded;
  if (trial % MIXED_EVERY !== 1) return undefined;
  const parity = random.int(2);
  const members = plan.members.map((each, index) =>
    index % 2 === parity ? { ...each, version: 'new' as const } : each,
  );
  return { ...plan, channels, members };
}

/** A rollout upgrades the members that it starts, and rolls back those that it restarts again. */
function asUpgrade(faults: readonly PlannedFault[]): PlannedFault[] {
  const upgraded = new Set<string>();
  return faults.map((fault) => {
    if (sampledKindOf(fault) !== rollout.type || (fault.type !== 'restart' && fault.type !== 'add')) return fault;
    const version = fault.targets.some((member) => upgraded.has(member)) ? 'old' : 'new';
    for (const member of fault.targets) upgraded.add(member);
    return { ...fault, version };
  });
}
