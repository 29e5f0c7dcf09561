/** Computes property results and metrics from history lines, for a live run or a stored history. */

import {
  type CheckContext,
  type Checker,
  type LineKind,
  lineKindOf,
  type NamedChecker,
} from '../../domain/facts/checker.ts';
import { clientsOf } from '../../domain/facts/clients.ts';
import { byzantineOutcome } from '../../domain/facts/copies.ts';
import { Facts } from '../../domain/facts/facts.ts';
import { membershipAnomalies } from '../../domain/facts/membership-anomalies.ts';
import { measureLoad } from '../../domain/facts/metrics/load.ts';
import { MetricRecorder, withAmounts } from '../../domain/facts/metrics/recorder.ts';
import { resourceCaveats } from '../../domain/facts/metrics/resources.ts';
import { withStalledCounts } from '../../domain/facts/metrics/stalled-counts.ts';
import { multicastLossOf } from '../../domain/facts/multicast.ts';
import { discountFullTable } from '../../domain/facts/neighbour-table.ts';
import { optOutsOf } from '../../domain/facts/opt-outs.ts';
import { loadOf } from '../../domain/facts/saturation.ts';
import { stepTotalsOf } from '../../domain/facts/step-totals.ts';
import { uplinkCaveats } from '../../domain/facts/uplink-caveats.ts';
import { withStep } from '../../domain/facts/violation-step.ts';
import { discountStalls } from '../../domain/facts/violations.ts';
import {
  checkedChannels,
  type Declarations,
  explicitGuarantees,
  hasDefaultClaims,
} from '../../domain/model/claims/channel-claims.ts';
import { conditionsOf, plannedKinds } from '../../domain/model/claims/conditions.ts';
import { propertiesTestedBy } from '../../domain/model/claims/tested-properties.ts';
import { configuredOf, defencesOf, propertiesLost } from '../../domain/model/claims/tolerance.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { uncheckedName } from '../../domain/model/properties/catalogue.ts';
import type { ScopedExpectation } from '../../domain/model/results/expectation.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import { READ_REPAIR } from '../../domain/model/results/recoveries.ts';
import { isExempt, isUnchecked } from '../../domain/model/results/verdict-display.ts';
import { configCaveats } from '../../domain/model/systems/omitted-keys.ts';
import type {
  Backlog,
  ClientSummary,
  MembershipAnomalies,
  PropertyResult,
  RunVerdict,
  Serving,
} from '../../domain/model/verdict.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { MAX_DATAGRAM_BYTES } from '../../impl/wire/frame.ts';
import { byzantineOn } from '../../nemesis/registry.ts';
import { type Computation, computeNow } from '../../util/computation.ts';
import { listed, plural } from '../../util/format.ts';
import { mask } from '../../util/mask.ts';

/** The protocols and checkers that the analysis needs, injected by the caller. */
export interface AnalyzerDependencies {
  readonly protocols: Declarations;
  readonly checkers: readonly NamedChecker[];
  /** Revises the results that rest on unread settings. Only real systems can have those. */
  readonly discountAssumptions?: (
    context: CheckContext,
    protocols: Declarations,
    results: readonly PropertyResult[],
  ) => Pick<Analysis, 'properties' | 'caveats'>;
  /** Whether to compute metrics. Defaults to true; a search trial needs only verdicts. */
  readonly measures?: boolean;
}

/** The part of a verdict that follows from the history alone. */
export type Analysis = Omit<RunVerdict, RunIdentity | 'verdict' | 'exitCode' | 'slos' | 'slosLeftOut'>;
type RunIdentity = 'format' | 'version' | 'hearsay' | 'seed' | 'cluster' | 'runDir' | 'historyHash';

export interface Analyzer {
  readonly context: CheckContext;
  line(line: HistoryLine): void;
  end(): Analysis;
  /** Like `end`, for a caller that shares its thread with running clusters. */
  conclude(): Computation<Analysis>;
}

/** Wraps a checker so that an exception gives `unknown`, never a pass, and does not end the run. */
interface GuardedChecker {
  readonly name: string;
  readonly checker: Checker | undefined;
  error: string | undefined;
}

export function createAnalyzer(plan: Plan, cluster: string, dependencies: AnalyzerDependencies): Analyzer {
  const conditions = conditionsOf(plan, cluster);
  const { operations, ...planWithoutOps } = plan;
  const channels = checkedChannels(plan, conditions, dependencies.protocols);
  const recorder = dependencies.measures === false ? undefined : new MetricRecorder();
  const planned = plannedKinds(operations);
  const facts = new Facts({ plan: planWithoutOps, planned, channels, conditions, sink: recorder, cluster });
  const { timeline } = facts;
  const context: CheckContext = { plan: planWithoutOps, planned, cluster, channels, conditions, facts, timeline };
  const guarded = dependencies.checkers.map((entry) => createGuarded(entry, context));
  /**
   * Set if updating the facts (state derived from the history, shared by all checkers) threw. No property may be valid
   * after that.
   */
  let factsError: string | undefined;
  const subscribers = new Map<LineKind, GuardedChecker[]>();
  for (const entry of guarded) {
    for (const kind of entry.checker?.lineKinds ?? []) subscribers.getOrInsertComputed(kind, () => []).push(entry);
  }
  let systemVersion: string | undefined;
  const analyzer: Analyzer = {
    context,
    line(line) {
      if (line.type === 'environment') systemVersion = line.product;
      if (factsError !== undefined) return;
      try {
        facts.line(line);
      } catch (error) {
        factsError = describe(error);
      }
      const entries = subscribers.get(lineKindOf(line));
      if (entries === undefined) return;
      for (const entry of entries) {
        if (entry.error !== undefined) continue;
        try {
          entry.checker?.line?.(line);
        } catch (error) {
          entry.error = describe(error);
        }
      }
    },
    end: () => computeNow(analyzer.conclude()),
    *conclude() {
      let measurements: Measurements = { metrics: {} };
      let clients: ClientSummary | undefined;
      let serving: Serving | undefined;
      let members: MembershipAnomalies | undefined;
      let backlog: Backlog | undefined;
      let metricsError = factsError;
      // The metrics of such a run would describe a network that the plan does not have.
      const wasTableFull = Boolean(facts.hosts?.neighbourTableFulls);
      try {
        if (factsError === undefined && recorder !== undefined && !wasTableFull) {
          clients = clientsOf(context);
          yield;
          const reported = facts.serving.end(timeline);
          serving = reported && { ...reported, unserved: facts.ownership.gaps(timeline, reported.refused) };
          members = membershipAnomalies(context);
          const load = loadOf(context);
          backlog = load.backlog;
          measureLoad(recorder, context, load.rates);
          const counted = guarded.flatMap(({ checker, error }) => (error ? [] : [...(checker?.amounts?.() ?? [])]));
          measurements = withStalledCounts(withAmounts(yield* recorder.conclude(context, clients), counted), context);
        }
      } catch (error) {
        metricsError = describe(error);
      }
      const results: PropertyResult[] = [];
      for (const entry of guarded) {
        yield;
        // Incomplete derived state cannot support any verdict.
        if (factsError !== undefined) entry.error ??= `analysis of the history crashed: ${factsError}`;
        results.push(...finish(entry));
      }
      const metricsFailure =
        metricsError === undefined ? [] : [crashed('metrics', `computing metrics: ${metricsError}`)];
      const { stalls } = timeline;
      const { overload, contention, cpuWait, injectorLimit, lateFaults } = timeline.host.load();
      const isSaturated = overload !== undefined || backlog?.limit === 'host';
      const extraGuarantees = new Map(channels.map((channel) => [channel.name, explicitGuarantees(channel)]));
      const tested = new Set(planWithoutOps.faults.flatMap(propertiesTestedBy));
      const assumed = dependencies.discountAssumptions?.(context, dependencies.protocols, results) ?? {
        properties: results,
      };
      const multicast = multicastLossOf(facts);
      const supported = wasTableFull ? assumed.properties.map(discountFullTable) : assumed.properties;
      const explained = supported.map((result) => withStep(context, multicast?.discount(result) ?? result));
      const properties = [...explained, ...metricsFailure].map((result) => {
        const property = tested.has(result.name) ? openIfExempt(result) : result;
        const isGuaranteed = extraGuarantees.get(property.channel ?? '')?.has(property.name) === true;
        return discountBacklog(discountStalls(isGuaranteed ? { ...property, isPromised: true } : property), backlog);
      });
      const withoutGuarantees = channels.filter(hasDefaultClaims).map(({ name }) => name);
      const caveats = [
        ...channels.flatMap(({ caveat }) => caveat ?? []),
        ...planWithoutOps.channels.flatMap(configCaveats),
        ...facts.config.caveats,
        ...(planWithoutOps.caveats ?? []),
        ...(assumed.caveats ?? []),
        ...defenceCaveats(context),
        ...datagramCaveats(context),
        ...uplinkCaveats(context),
        ...(facts.recovery.isRepairedByReads ? [READ_REPAIR] : []),
        ...(multicast ? [multicast.caveat] : []),
        ...resourceCaveats(facts.usage),
        ...stalls.blocking.caveats(stalls),
      ];
      const configReadBack = facts.config.readBack;
      const overrun = properties
        .flatMap(({ verdict, witness }) => (verdict === 'unknown' && witness?.stall) || [])
        .find((explanation) => !stalls.blocking.gave(explanation) && !timeline.uplinks.gave(explanation));
      const stalledMs = stalls.long.reduce((sum, [from, to]) => sum + Math.min(to, timeline.lastTime) - from, 0) / 1e6;
      return {
        properties,
        ...measurements,
        ...(clients === undefined ? {} : { clients }),
        ...(serving === undefined ? {} : { serving }),
        ...(facts.copies && { byzantine: byzantineOutcome(facts.copies, context, properties) }),
        ...(members === undefined ? {} : { members }),
        ...(plan.steps && { steps: stepTotalsOf(context, properties) }),
        ...(withoutGuarantees.length === 0 ? {} : { unpromised: withoutGuarantees }),
        ...optOutsOf(context),
        ...(caveats.length === 0 ? {} : { caveats }),
        ...(facts.hosts?.congestionControl && { congestionControl: facts.hosts.congestionControl }),
        ...(multicast?.cause && { multicastCause: multicast.cause }),
        ...(configReadBack && { configReadBack }),
        ...(systemVersion === undefined ? {} : { product: systemVersion }),
        ...(timeline.end === 'interrupted' && { isInterrupted: true as const }),
        ...(overrun === undefined ? {} : { overrun }),
        ...(((isSaturated && contention === undefined) || overrun !== undefined) && { isOverloaded: true as const }),
        ...((isSaturated || overrun !== undefined) && contention && { contention }),
        ...(injectorLimit && { injectorLimit }),
        ...(lateFaults && { lateFaults }),
        ...(backlog && { backlog }),
        ...(cpuWait === undefined ? {} : { cpuWait }),
        ...(stalls.isEmpty ? {} : { stall: stalls.text }),
        ...(stalledMs === 0 ? {} : { stalledMs }),
      };
    },
  };
  return analyzer;
}

/**
 * Marks a property that a fault is meant to test as open if the run is exempt from it. Excused violations are shown
 * anyway.
 */
function openIfExempt(property: PropertyResult): PropertyResult {
  return isUnchecked(property) && isExempt(property) && property.judged > 0 ? { ...property, isOpen: true } : property;
}

/** If hearsay cannot keep up, it also sees late what members do, so a missed bound proves nothing. */
function discountBacklog(property: PropertyResult, backlog: Backlog | undefined): PropertyResult {
  // The injector's limit is among the stalls, which explain only what they overlap.
  if (backlog?.isInjector) return property;
  if (backlog?.limit !== 'hearsay' || property.verdict !== 'invalid' || !property.isLate) return property;
  return { ...property, verdict: 'unknown', reason: `hearsay could not keep up with the load; ${property.reason}` };
}

function createGuarded({ name, create }: NamedChecker, context: CheckContext): GuardedChecker {
  try {
    return { name, checker: create(context), error: undefined };
  } catch (error) {
    return { name, checker: undefined, error: describe(error) };
  }
}

function finish(entry: GuardedChecker): readonly PropertyResult[] {
  if (entry.error === undefined && entry.checker !== undefined) {
    try {
      return entry.checker.end();
    } catch (error) {
      entry.error = describe(error);
    }
  }
  return [crashed(entry.name, entry.error)];
}

/** The result has the name of the checker, which may report several properties. */
function crashed(name: string, error: string | undefined): PropertyResult {
  return {
    name: uncheckedName(name),
    verdict: 'unknown',
    reason: `the checker crashed: ${error}`,
    judged: 0,
    violations: 0,
  };
}

function describe(error: unknown): string {
  return mask(error instanceof Error ? `${error.name}: ${error.message}` : String(error));
}

export type TrialDependencies = Pick<AnalyzerDependencies, 'checkers'> & {
  readonly protocols: ReadonlyMap<string, AnyProtocol>;
  readonly expect?: readonly ScopedExpectation[] | undefined;
};

/**
 * Describes, for a run with Byzantine members, which defences were on or off, and which protocols were spared that lack
 * one.
 */
function defenceCaveats(context: CheckContext): string[] {
  const count = context.conditions.byzantine.length;
  if (count === 0) return [];
  const all = context.channels.map((channel) => configuredOf(channel, context.conditions.n));
  const defences = all.flatMap((one) =>
    defencesOf(one).map((key) => `${one.protocol.name}.${key}=${one.settings[key]}`),
  );
  const limits = all.flatMap((one) => {
    const { name, tolerates = [] } = one.protocol;
    if (byzantineOn(context.plan.faults, name).size > 0 || defencesOf(one).length > 0) return [];
    const losses = tolerates.flatMap(({ behaviours }) => behaviours).map((each) => propertiesLost(one, each, count));
    const [lost = []] = losses.sort((a, b) => a.length - b.length);
    const limit = `it cannot guarantee ${listed(lost)} with ${plural(count, 'Byzantine member')}`;
    return lost.length === 0 ? [] : [`no member attacked ${name}: ${limit}`];
  });
  return [...(defences.length === 0 ? [] : [`defences against Byzantine members: ${defences.join(', ')}`]), ...limits];
}

/** Explains the losses of a custom protocol that sends the values of `--message-size` in datagrams. */
function datagramCaveats({ plan, facts }: CheckContext): string[] {
  const count = facts.traffic.dropped.get('oversized');
  if (count === undefined || plan.channels.every(({ messageBytes }) => messageBytes === undefined)) return [];
  return [`${plural(count, 'message')} exceeded a datagram of ${MAX_DATAGRAM_BYTES} bytes: use ctx.stream`];
}
