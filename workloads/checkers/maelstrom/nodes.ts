/**
 * Checks Maelstrom programs, and real systems that replicate a set of numbers. Every node's final read must contain all
 * acknowledged values, all that an earlier read returned, and nothing that was never sent, and each response must be
 * correct on its own. A failed operation never took effect; an indeterminate one may have.
 */

import type { CheckContext, Checker, CountedAmount, MaybeResult } from '../../../domain/facts/checker.ts';
import { lostByProcess } from '../../../domain/facts/copies.ts';
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel, FallbackClaim } from '../../../domain/model/claims/channel-claims.ts';
import { MAELSTROM_PROTOCOL } from '../../../domain/model/claims/declarations.ts';
import type { CompletionLine, HistoryLine, InvokeLine, ObserveLine, ViewLine } from '../../../domain/model/history.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { byzantineOn, endsProcesses } from '../../../nemesis/registry.ts';
import { formatDuration, formatTimestamp, names, plural } from '../../../util/format.ts';
import { elementOf } from '../../node-workloads.ts';
import { claimOf, conclude, type Findings, operationsPlanned, whyIncomplete } from '../common/claims.ts';
import { excessImpairments } from '../common/excess-copies.ts';
import { formByTime } from '../common/forms.ts';
import { type ClientOperation, linesOf } from './client-operation.ts';
import { DurabilityObligation } from './durability-obligation.ts';
import { checkResponses, checkResponsiveness } from './node-responses.ts';

type NodeView = { readonly values?: readonly number[]; readonly twice?: readonly number[]; readonly value?: number };

const OTHER_WORKLOADS = ['membership', 'register', 'broadcast'];
const COUNTER_WORKLOADS = ['g-counter', 'pn-counter'];
/** Workloads whose responses are checked directly, without a final read. */
const STATELESS_WORKLOADS = ['echo', 'unique-ids'];

export function createNodesChecker(context: CheckContext): Checker {
  const checkers = new Map(
    context.channels
      .filter(
        (channel) =>
          isMaelstromChannel(channel) ||
          ['add', 'echo', 'generate'].some((f) => operationsPlanned(context, channel.name).has(f)),
      )
      .map((channel) => [channel.name, new NodesChecker(context, channel)]),
  );
  const hasProgram = context.channels.some(isMaelstromChannel);
  return {
    lineKinds:
      checkers.size === 0 ? [] : ['invoke', 'ok', 'fail', 'info', 'view', ...(hasProgram ? ['deliver' as const] : [])],
    line(line: HistoryLine) {
      // A real system runs its other workloads on the same protocol.
      if (line.type === 'invoke') {
        if (hasProgram ? line.f !== 'members' : !OTHER_WORKLOADS.includes(line.workload))
          checkers.get(line.channel)?.operations.set(line.op, { invoked: line });
      } else if (line.type === 'view') checkers.get(line.channel)?.view(line);
      else if (line.type === 'observe') {
        if (line.kind === 'deliver') checkers.get(line.channel)?.read(line.sequence, line);
      } else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') {
        for (const { operations } of checkers.values()) {
          const operation = operations.get(line.op);
          if (operation !== undefined) operation.ended = line;
        }
      }
    },
    end: () => [...checkers.values()].flatMap((checker) => checker.check(context)),
    amounts: () => [...checkers.values()].flatMap((checker) => checker.amounts(context)),
  };
}

/** An adapter may have that name too. */
const isMaelstromChannel = ({ plan, claims }: CheckedChannel): boolean =>
  plan.protocol === MAELSTROM_PROTOCOL &&
  claims.some(({ property, isImplied }: FallbackClaim) => property === 'answers' && !isImplied);

class NodesChecker {
  readonly operations = new Map<number, ClientOperation>();
  readonly #channel: CheckedChannel;
  /** The last full view of each member. */
  readonly #finalViews = new Map<string, ViewLine>();
  /** By value, the first read of an honest member that returned it. */
  readonly #firstReads = new Map<number, ObserveLine>();
  readonly #byzantine: ReadonlySet<string>;
  /** Undefined if no acknowledged value may be lost: the program is durable, or the plan takes no node down. */
  readonly durability: DurabilityObligation | undefined;

  constructor(context: CheckContext, channel: CheckedChannel) {
    this.#channel = channel;
    this.#byzantine = byzantineOn(context.plan.faults, channel.name);
    const { durable } = channel.plan.settings as { readonly durable?: boolean };
    const takesNodesDown = context.plan.faults.some(endsProcesses) || context.plan.closing.core !== undefined;
    if (isMaelstromChannel(channel) && durable !== true && takesNodesDown)
      this.durability = new DurabilityObligation(context, channel);
  }

  /**
   * Splits acknowledged operations into those that must survive, and those exempt because every node that had them went
   * down.
   */
  #splitAcknowledged(operations: readonly ClientOperation[], finalViews: readonly ViewLine[] = []) {
    const acknowledged = operations.filter(({ ended }) => ended?.type === 'ok');
    const { durability } = this;
    if (durability === undefined) return { required: acknowledged, exempt: [] };
    for (const { member, time, view } of finalViews) {
      for (const value of (view as NodeView).values ?? []) durability.recordHolder(value, { member, time });
    }
    const required: ClientOperation[] = [];
    const exempt: ClientOperation[] = [];
    for (const operation of acknowledged) {
      const { invoked, ended } = operation;
      const writer = { member: invoked.member, time: ended?.time ?? invoked.time };
      const isRequired = durability.mustSurvive(writer, elementOf(invoked.workload, invoked.op, invoked.value));
      (isRequired ? required : exempt).push(operation);
    }
    return { required, exempt };
  }

  view(line: ViewLine): void {
    if (line.view === undefined) return;
    // If a real system has keys too, they are its `values`.
    const { values, numbers } = fieldsOf(line.view);
    const hasKeys = values !== undefined && !Array.isArray(values);
    this.#finalViews.set(line.member, hasKeys ? { ...line, view: { values: numbers } } : line);
  }

  read(element: number, line: ObserveLine): void {
    this.durability?.recordHolder(element, line);
    if (!this.#firstReads.has(element) && !this.#byzantine.has(line.member)) this.#firstReads.set(element, line);
  }

  /** Clients of a real system that does not tolerate its Byzantine members rely on their acknowledgements too. */
  #honest(context: CheckContext): ClientOperation[] {
    const trustsAll = excessImpairments(context).length > 0;
    return [...this.operations.values()].filter(({ invoked }) => trustsAll || !this.#byzantine.has(invoked.member));
  }

  #correctViews({ facts }: CheckContext): ViewLine[] {
    const correct = facts.correctAtEnd(this.#channel.name);
    return [...this.#finalViews.values()].filter(({ member, life }) => correct.get(member) === life);
  }

  /** Each acknowledged element of a set counts as a key. */
  amounts(context: CheckContext): CountedAmount[] {
    const added = this.#honest(context).flatMap(({ invoked: { workload, op, value, f }, ended }) => {
      const element = f === 'add' ? elementOf(workload, op, value) : undefined;
      return element === undefined ? [] : { element, isAcknowledged: ended?.type === 'ok' };
    });
    if (added.length === 0) return [];
    const sets = this.#correctViews(context).flatMap(({ view }) => {
      const { values } = view as NodeView;
      return values === undefined || whyIncomplete(context) !== undefined ? [] : new Set(values);
    });
    const holders = added
      .filter(({ isAcknowledged }) => isAcknowledged && sets.length > 0)
      .map(({ element }) => sets.filter((set) => set.has(element)).length);
    const diverged = holders.filter((count) => count > 0 && count < sets.length).length;
    return [
      ['lost_keys', holders.filter((count) => count === 0).length, holders.length],
      ...(sets.length === 1 ? [] : [['diverged_keys', diverged, holders.length] as const]),
    ];
  }

  check(context: CheckContext): PropertyResult[] {
    const honest = this.#honest(context);
    if (this.operations.size === 0) return [];
    const finalViews = this.#correctViews(context);
    const workloads = new Set([...this.operations.values()].map(({ invoked }) => invoked.workload));
    const ofWorkloads = <T>(isWanted: (workload: string) => boolean, check: (own: ClientOperation[]) => T[]): T[] =>
      [...workloads].some(isWanted) ? check(honest.filter(({ invoked }) => isWanted(invoked.workload))) : [];
    const results = [
      ...ofWorkloads(
        (name) => COUNTER_WORKLOADS.includes(name),
        (own) => this.#checkCounter(context, own, finalViews),
      ),
      ...ofWorkloads(
        (name) => elementOf(name, 0, 0) !== undefined,
        (own) => this.#checkSet(context, own, finalViews),
      ),
      ...ofWorkloads(
        (name) => STATELESS_WORKLOADS.includes(name),
        (own) => [checkResponses(context, this.#channel, own)],
      ),
    ];
    return [...results, checkResponsiveness(context, this.#channel, honest)].filter((result) => result !== undefined);
  }

  #checkSet(context: CheckContext, honest: readonly ClientOperation[], finalViews: readonly ViewLine[]) {
    const lost = new Violations();
    const phantoms = new Violations();
    const { required: acknowledged, exempt } = this.#splitAcknowledged(honest, finalViews);
    const finalSets = finalViews.map((line) => ({ line, values: new Set((line.view as NodeView).values) }));
    const missing: number[] = [];
    const lostAdds: InvokeLine[] = [];
    for (const { invoked, ended } of acknowledged) {
      const element = elementOf(invoked.workload, invoked.op, invoked.value) ?? -1;
      const missingFrom = finalSets.filter(({ values }) => !values.has(element));
      if (missingFrom.length === 0) continue;
      missing.push(element);
      lostAdds.push(invoked);
      lost.add(
        missingFrom.length < finalSets.length ? 'unreplicated' : formByTime(context, (ended ?? invoked).time),
        () => {
          const without = missingFrom.map(({ line }) => line.member);
          const acknowledged = `the value ${element}, which ${invoked.member} acknowledged at ${formatTimestamp(ended?.time ?? 0)}`;
          if (!without.some((member) => everHad(context, this.#channel, member, ended))) {
            return `${names(without)} never received ${acknowledged}.`;
          }
          const verb = without.length === 1 ? 'does' : 'do';
          const where = without.length === finalSets.length ? 'no member has' : `${names(without)} ${verb} not have`;
          return `At the end ${where} ${acknowledged}.`;
        },
        () => [
          ...linesOf({ invoked, ended }),
          ...missingFrom.map(({ line }) => viewSummaryOf(line, { missing: element })),
        ],
      );
    }
    const missingAcknowledged = missing.length;
    // A read proves that an operation took effect, whatever its outcome.
    for (const operation of honest.filter(({ ended }) => ended?.type !== 'ok')) {
      const element = elementOf(operation.invoked.workload, operation.invoked.op, operation.invoked.value) ?? -1;
      const read = this.#firstReads.get(element);
      const without = finalSets.filter(({ values }) => !values.has(element)).map(({ line }) => line);
      if (read === undefined || without.length === 0 || this.durability?.mustSurvive(read, element) === false) continue;
      missing.push(element);
      lost.add(
        without.length < finalSets.length ? 'unreplicated' : formByTime(context, operation.invoked.time),
        () =>
          `${read.member} read the value ${element} at ${formatTimestamp(read.time)}, but it is missing from ${names(without.map(({ member }) => member))} at the end.`,
        () => [...linesOf(operation), ...without.map((line) => viewSummaryOf(line, { missing: element }))],
      );
    }
    const expected =
      missing.length === missingAcknowledged
        ? plural(acknowledged.length, 'acknowledged value')
        : 'the values that were acknowledged or read';
    const sent = new Set(
      [...this.operations.values()]
        .filter(({ ended }) => ended?.type !== 'fail')
        .map(({ invoked }) => elementOf(invoked.workload, invoked.op, invoked.value)),
    );
    for (const line of finalViews) {
      const { values = [], twice: duplicates = [] } = line.view as NodeView;
      for (const element of values.filter((value) => !sent.has(value))) {
        phantoms.add(
          'unwritten',
          () => `${line.member} had ${element} at the end, which no client sent, or which was rejected.`,
          () => [viewSummaryOf(line, { invented: element })],
        );
      }
      for (const element of duplicates) {
        phantoms.add(
          'duplicate',
          () => `${line.member} listed ${element} more than once at the end.`,
          () => [viewSummaryOf(line)],
        );
      }
    }
    const examples = missing.slice(0, 5).join(', ');
    return [
      this.#conclude(context, 'lost-writes', lost, finalViews, acknowledged.length, {
        validReason: `every member had all ${plural(acknowledged.length, 'acknowledged value')} at the end${describeExemptLosses(exempt)}`,
        invalidReason: `${missing.length} of ${expected} were missing from at least one member: ${examples}${missing.length > 5 ? ', ...' : ''}${describeExemptLosses(exempt)}`,
        exempt,
        details: lostByProcess(context.plan, lostAdds),
      }),
      this.#conclude(context, 'phantom-values', phantoms, finalViews, finalViews.length, {
        validReason: `the final reads of ${plural(finalViews.length, 'member')} contain only values that clients sent, each once`,
        invalidReason: `${plural(phantoms.count, 'value')} in the final reads duplicated or never sent`,
      }),
    ];
  }

  /**
   * Checks that each final counter value is the sum of all acknowledged additions and some of the indeterminate ones.
   */
  #checkCounter(context: CheckContext, honest: readonly ClientOperation[], finalViews: readonly ViewLine[]) {
    const tooLow = new Violations();
    const phantoms = new Violations();
    const sum = (operations: readonly ClientOperation[]): number =>
      operations.reduce((total, { invoked }) => total + (invoked.value as number), 0);
    const { required: acknowledged, exempt } = this.#splitAcknowledged(honest);
    // An addition that was lost with its node may or may not count, like an indeterminate one.
    const indeterminate = [...exempt, ...honest.filter(({ ended }) => ended?.type !== 'ok' && ended?.type !== 'fail')];
    const sums = possibleSums(
      sum(acknowledged),
      indeterminate.map(({ invoked }) => invoked.value as number),
    );
    const [min = 0, max = 0] = [sums[0]?.[0], sums.at(-1)?.[1]];
    const possible = min === max ? `${min}` : `${min} to ${max}`;
    let hasGapValue = false;
    for (const line of finalViews) {
      const { value } = line.view as NodeView;
      if (value === undefined) continue;
      if (isPossibleSum(sums, value)) continue;
      const isInGap = min < value && value < max;
      hasGapValue ||= isInGap;
      const why = isInGap
        ? `no combination of the clients' additions totals that`
        : `the clients' additions total ${possible}`;
      (value < min ? tooLow : phantoms).add(
        value < min ? 'low-count' : 'unwritten',
        () => `${line.member} read ${value} at the end, but ${why}.`,
        () => [viewSummaryOf(line, { read: value })],
      );
    }
    const validReason = `the final reads of ${plural(finalViews.length, 'member')} match the total that clients added (${possible})${describeExemptLosses(exempt, 'may be')}`;
    return [
      this.#conclude(context, 'lost-writes', tooLow, finalViews, acknowledged.length, {
        validReason,
        invalidReason: `${plural(tooLow.count, 'member')} read less at the end than clients had added (${possible})${describeExemptLosses(exempt, 'may be')}`,
        exempt,
      }),
      this.#conclude(context, 'phantom-values', phantoms, finalViews, finalViews.length, {
        validReason,
        invalidReason: hasGapValue
          ? `${plural(phantoms.count, 'member')} read a value at the end that is no sum of the clients' additions`
          : `${plural(phantoms.count, 'member')} read more at the end than clients had added (${possible})`,
      }),
    ];
  }

  #conclude(
    context: CheckContext,
    property: PropertyName,
    violations: Violations,
    finalViews: readonly ViewLine[],
    checked: number,
    {
      exempt = [],
      ...reasons
    }: Pick<Findings, 'validReason' | 'invalidReason' | 'details'> & { exempt?: ClientOperation[] },
  ): MaybeResult {
    const claimed = claimOf(context, this.#channel, property);
    if (claimed === undefined) return undefined;
    const { convergenceMs = 0 } = this.#channel.bounds;
    const { healedAt = 0, finalAt = 0 } = context.timeline;
    // If the final reads came before the convergence bound, missing values may still arrive.
    const isEarly =
      finalAt - healedAt < convergenceMs * 1e6 && context.facts.convergenceOf(this.#channel.name).equalAt === undefined;
    return conclude(claimed, {
      ...reasons,
      checked,
      violations: isEarly ? 0 : violations.count,
      // While views still differ, a missing value may be in flight, so it counts as late rather than lost.
      isLate: property === 'lost-writes' && context.facts.convergenceOf(this.#channel.name).equalAt === undefined,
      stall: context.timeline.delays.explainDelay(healedAt, finalAt, convergenceMs),
      witness: violations.witness,
      forms: violations.forms,
      details: exempt.length === 0 ? reasons.details : { goneWithNodes: exempt.length },
      missing:
        whyIncomplete(context) ??
        (finalViews.length === 0 ? 'no member responded to the final read' : undefined) ??
        (checked === 0 ? describeExemptLosses(exempt).slice(2) || 'no member acknowledged a value' : undefined) ??
        (isEarly
          ? `the run ended before the convergence bound (${formatDuration(convergenceMs)} after the heal)`
          : undefined),
    });
  }
}

/** Returns a suffix that reports the acknowledged values lost with their nodes. Empty if there are none. */
function describeExemptLosses(exempt: readonly ClientOperation[], verb = exempt.length === 1 ? 'was' : 'were'): string {
  const writers = [...new Set(exempt.map(({ invoked }) => invoked.member))].sort();
  if (exempt.length === 0) return '';
  return `; ${plural(exempt.length, 'acknowledged value')} ${verb} lost with ${names(writers)}, which went down before replicating ${exempt.length === 1 ? 'it' : 'them'}`;
}

/** Returns whether a node ever had a value: it acknowledged the value, or a read returned it. */
function everHad({ facts }: CheckContext, channel: CheckedChannel, member: string, ended?: CompletionLine): boolean {
  if (ended?.member === member) return true;
  const log = facts.broadcasts.get(channel.name);
  const { origin, life, sequence } = (ended?.value ?? {}) as { readonly [field: string]: Data | undefined };
  const index = log?.memberIndex.get(member);
  return index !== undefined && log?.hasDelivered(index, String(origin), Number(life), Number(sequence)) === true;
}

function viewSummaryOf({ member, time, round }: ViewLine, fields: { readonly [what: string]: number } = {}): Data {
  return { type: 'view', member, time, round, ...fields };
}

// Computes the values that a counter may have, given that each indeterminate addition took effect either fully or not
// at all.

/** Inclusive bounds. */
type SumRange = readonly [min: number, max: number];

/**
 * A plan with large additions can have exponentially many sums. Beyond this many ranges, the gaps between them are
 * allowed too.
 */
const MAX_RANGES = 10_000;

/** Returns the possible sums as sorted ranges with gaps between them. */
function possibleSums(certain: number, indeterminate: readonly number[]): readonly SumRange[] {
  let ranges: SumRange[] = [[certain, certain]];
  for (const delta of indeterminate) {
    const shifted = ranges.map(([min, max]): SumRange => [min + delta, max + delta]);
    const allowedGap = ranges.length > MAX_RANGES ? Number.POSITIVE_INFINITY : 1;
    const sorted = [...ranges, ...shifted].sort(([a], [b]) => a - b);
    ranges = [];
    for (const [min, max] of sorted) {
      const last = ranges.at(-1);
      if (last === undefined || min > last[1] + allowedGap) ranges.push([min, max]);
      else ranges[ranges.length - 1] = [last[0], Math.max(last[1], max)];
    }
  }
  return ranges;
}

function isPossibleSum(ranges: readonly SumRange[], value: number): boolean {
  return ranges.some(([min, max]) => min <= value && value <= max && Number.isInteger(value - min));
}
