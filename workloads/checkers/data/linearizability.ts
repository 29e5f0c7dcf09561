/**
 * Checks each key for linearizability (Herlihy and Wing 1990): one total order explains all reads, and each operation
 * takes effect between its invocation and completion. A key that was never read after an update proves nothing.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { CompletionLine, HistoryLine, InvokeLine } from '../../../domain/model/history.ts';
import { HostClocks } from '../../../domain/model/recorded/host-clocks.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { linksOf } from '../../../nemesis/contract/fault.ts';
import { byzantineOn } from '../../../nemesis/registry.ts';
import { formatTimestamp, names, plural, truncate } from '../../../util/format.ts';
import { claimOf, concludeInModel, declaredClaim, type Findings, operationsPlanned } from '../common/claims.ts';
import { Exemptions } from '../common/exemptions.ts';
import { firstEndingAfter, type Intervals } from '../common/fault-free-intervals.ts';
import { sentNoMessages } from '../injection/fault-effect.ts';
import { withRecovery } from './data-exemptions.ts';
import { findOrderViolation, findOtherForms, formOfViolation, type OrderViolation } from './key-linearizability.ts';
import type { KeyOperation } from './key-operation.ts';

const PROPERTY = 'linearizability';

interface RegisterOperation extends KeyOperation {
  readonly id: number;
  readonly member: string;
  value: Data;
  end: number;
  outcome: CompletionLine['type'];
}

export function createLinearizabilityChecker(context: CheckContext): Checker {
  const checkers = new Map(
    context.channels
      .filter((channel) => declaredClaim(channel, PROPERTY) !== undefined)
      .map((channel) => [channel.name, new LinearizabilityChecker(context, channel)]),
  );
  const clocks = new HostClocks();
  return {
    lineKinds: checkers.size === 0 ? [] : ['invoke', 'ok', 'fail', 'info', 'clocks'],
    line(line: HistoryLine) {
      if (line.type === 'invoke') checkers.get(line.channel)?.invoke(line);
      else if (line.type === 'clocks') clocks.line(line);
      else if (line.type === 'ok' || line.type === 'fail' || line.type === 'info') {
        for (const checker of checkers.values()) checker.complete(line);
      }
    },
    end: () => [...checkers.values()].flatMap((checker) => checker.check(clocks)),
  };
}

class LinearizabilityChecker {
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #byzantine: ReadonlySet<string>;
  /** Each key's operations, in invocation order. */
  readonly #byKey = new Map<string, RegisterOperation[]>();
  /** Open operations by id. A compare-and-set has two micro-operations, a read and a write. */
  readonly #open = new Map<number, readonly RegisterOperation[]>();

  constructor(context: CheckContext, channel: CheckedChannel) {
    this.#context = context;
    this.#channel = channel;
    this.#byzantine = byzantineOn(context.plan.faults, channel.name);
  }

  invoke({ op: id, member, f, value: input, time: start }: InvokeLine): void {
    const { key, value = null, from, to } = fieldsOf(input);
    if (typeof key !== 'string') return;
    const operation = { id, member, start, end: Infinity, outcome: 'info' } as const;
    if (f === 'read' || f === 'write' || f === 'delete') this.#add(key, [{ ...operation, f, value }]);
    // A successful compare-and-set has read one value and written the other.
    else if (f === 'cas' && from !== undefined && to !== undefined) {
      this.#add(key, [
        { ...operation, f: 'read', value: from, isCas: true },
        { ...operation, f: 'write', value: to, replaces: this.#byzantine.has(member) ? undefined : from },
      ]);
    }
  }

  #add(key: string, microOps: readonly [RegisterOperation, ...RegisterOperation[]]): void {
    this.#open.set(microOps[0].id, microOps);
    this.#byKey.getOrInsertComputed(key, () => []).push(...microOps);
  }

  complete({ op, type, time, value }: CompletionLine): void {
    const microOps = this.#open.get(op) ?? [];
    this.#open.delete(op);
    for (const microOp of microOps) {
      // A Byzantine member's response proves nothing, so the operation stays indeterminate.
      if (this.#byzantine.has(microOp.member)) continue;
      microOp.outcome = type;
      if (type !== 'ok') continue;
      microOp.end = time;
      if (microOp.f === 'read' && microOp.isCas !== true) microOp.value = fieldsOf(value).value ?? null;
    }
  }

  check(clocks: HostClocks): readonly PropertyResult[] {
    const claimed = claimOf(this.#context, this.#channel, PROPERTY);
    const planned = operationsPlanned(this.#context, this.#channel.name);
    // The protocol may serve a workload without keys.
    if (claimed === undefined || !['read', 'write', 'delete'].some((f) => planned.has(f))) return [];
    return concludeInModel(this.#context, withRecovery(claimed, this.#channel), ({ list, ofAny }) => {
      const losses = new Exemptions(list.filter(({ cause }) => cause === 'state-loss')).ofAny;
      const ofLostKeys = new Set([...this.#byKey.values()].flatMap((all) => readsAfterLoss(all, losses)));
      return this.#findViolations(clocks, ({ id, f, start, end }) => {
        const isExempt = (ofAny[firstEndingAfter(ofAny, start)]?.[0] ?? Infinity) < end || ofLostKeys.has(id);
        return f !== 'read' || !isExempt;
      });
    });
  }

  /**
   * Finds non-linearizable keys. `isIncluded` filters out exempt reads, which is sound: dropping a read cannot create a
   * violation.
   */
  #findViolations(clocks: HostClocks, isIncluded: (operation: RegisterOperation) => boolean): Findings {
    const planned = operationsPlanned(this.#context, this.#channel.name);
    const found: {
      key: string;
      violation: OrderViolation<RegisterOperation>;
      all: RegisterOperation[];
      effective: RegisterOperation[];
    }[] = [];
    let checked = 0;
    let reads = 0;
    let repeated = 0;
    for (const [key, all] of this.#byKey) {
      // Extend each end time by the member's clock error: a timestamp from another host may be too early.
      const effective = all
        .filter((operation) => operation.outcome === 'ok' || (operation.outcome === 'info' && operation.f !== 'read'))
        .filter(isIncluded)
        // The comparison of a compare-and-set is a read, and exempt like one.
        .map((operation) =>
          operation.replaces === undefined || isIncluded({ ...operation, f: 'read' })
            ? operation
            : { ...operation, replaces: undefined },
        )
        .map((operation) => ({ ...operation, end: operation.end + clocks.boundMs(operation.member) * 1e6 }));
      const written = effective.filter(({ f }) => f === 'write').map(({ value }) => value);
      if (new Set(written).size < written.length) {
        repeated++;
        continue;
      }
      const informativeReads = readsAfterChange(effective);
      const violation = findOrderViolation(effective);
      if (informativeReads > 0 || violation !== undefined) checked++;
      reads += informativeReads;
      if (violation !== undefined) found.push({ key, violation, all, effective });
    }
    const violations = new Violations();
    // Prefer the smallest witness, then the earliest.
    const endOf = ({ witness }: OrderViolation<RegisterOperation>): number => witness.at(-1)?.start ?? 0;
    found.sort(
      (a, b) => a.violation.witness.length - b.violation.witness.length || endOf(a.violation) - endOf(b.violation),
    );
    for (const { key, violation, all, effective } of found) {
      const describe = (each: OrderViolation<RegisterOperation>) =>
        [
          formOfViolation(each),
          () => describeViolation(key, each, all) + this.#describeActiveFaults(each.witness.at(-1)),
          () => each.witness.map((operation) => lineOf(key, operation)),
        ] as const;
      violations.add(...describe(violation));
      for (const other of findOtherForms(effective, violation)) violations.addForm(...describe(other));
    }
    return {
      checked,
      ...violations.findings,
      inapplicable: !planned.has('read')
        ? 'the plan has no reads for this protocol'
        : planned.has('write')
          ? undefined
          : 'the plan has no writes for this protocol',
      missing:
        repeated > 0
          ? `${plural(repeated, 'key')} had the same value written twice, which cannot be checked`
          : checked === 0
            ? 'no key was read after an acknowledged write'
            : undefined,
      validReason: `${plural(checked, 'key')} linearizable (${plural(reads, 'read')} after a write)`,
      invalidReason: `${violations.count} of ${plural(checked, 'key')} not linearizable`,
      details: { reads },
    };
  }

  #describeActiveFaults(operation: RegisterOperation | undefined): string {
    const { facts, plan } = this.#context;
    // A link fault cannot be the cause if members sent each other no messages.
    const irrelevant = sentNoMessages(facts) ? plan.faults.filter((fault) => linksOf(fault) !== undefined) : [];
    const kinds = operation === undefined ? [] : facts.operations.faultsDuring(operation.id);
    const faults = kinds.filter((kind) => !irrelevant.some(({ type }) => type === kind));
    return faults.length === 0 ? '' : ` Active faults: ${faults.join(', ')}.`;
  }
}

/** Returns the IDs of a key's reads between a loss of state and the next update. They may find any older value. */
function readsAfterLoss(operations: readonly RegisterOperation[], losses: Intervals): number[] {
  /** By the number of earlier losses. */
  const updatedAt = new Map([[0, -Infinity]]);
  return operations.flatMap(({ id, f, start, end }) => {
    const earlier = firstEndingAfter(losses, start);
    const since = updatedAt.get(earlier) ?? Infinity;
    if (f !== 'read') updatedAt.set(earlier, Math.min(since, end));
    return f === 'read' && start <= since ? id : [];
  });
}

/** Counts the reads that began after some update had been acknowledged. */
function readsAfterChange(operations: readonly RegisterOperation[]): number {
  let since = Infinity;
  for (const { f, end } of operations) if (f !== 'read') since = Math.min(since, end);
  return operations.filter(({ f, start }) => f === 'read' && start > since).length;
}

const formatValue = (value: Data): string => truncate(String(value));

/** Describes a linearizability violation on a key. `all` also includes the key's failed operations. */
function describeViolation(
  key: string,
  { kind, witness }: OrderViolation<RegisterOperation>,
  all: readonly RegisterOperation[],
): string {
  if (kind === 'non-atomic-cas') {
    const cas = witness.findLast(({ replaces }) => replaces !== undefined) as RegisterOperation;
    return `${cas.member} replaced ${formatValue(cas.replaces ?? null)} with ${formatValue(cas.value)} in ${key} at ${formatTimestamp(cas.start)}, but no order of the operations makes that compare-and-set atomic.`;
  }
  const reads = witness.filter(({ f }) => f === 'read');
  const read = (kind === 'empty' ? reads.find(({ value }) => value === null) : reads.at(-1)) as RegisterOperation;
  const other = witness.find(({ f, value }) => f !== 'read' && value !== read.value) as RegisterOperation;
  const [found, at] = [formatValue(read.value), formatTimestamp(read.start)];
  switch (kind) {
    case 'unwritten': {
      const isRefused = all.some((op) => op.f === 'write' && op.value === read.value && op.outcome === 'fail');
      const why = isRefused ? `although the write of ${found} was reported as failed` : 'which no client wrote';
      return `${read.member} read ${found} from ${key} at ${at}, ${why}.`;
    }
    case 'early':
      return `${read.member} read ${found} from ${key} by ${formatTimestamp(read.end)}, before its write began.`;
    case 'double-cas':
      return `${names(reads.map(({ member }) => member))} each replaced ${found} in ${key}, although it was written only once.`;
    case 'reappeared':
      return other.f === 'delete'
        ? `${key} reappeared: it was deleted by ${formatTimestamp(other.end)}, and ${read.member} read ${found} again at ${at}.`
        : `${key} reverted: ${read.member} read ${found} at ${at}, but ${formatValue(other.value)} had replaced it by ${formatTimestamp(other.end)} at the latest.`;
    case 'alternation':
      return `${key} changed between ${formatValue(other.value)} and ${found} more than once, but each was written only once.`;
    case 'empty': {
      const since = Math.min(...witness.filter((operation) => operation !== read).map(({ end }) => end));
      return `${key} was empty for ${read.member} at ${at}, but it contained ${formatValue(other.value)} by ${formatTimestamp(since)}, and no deletion explains that.`;
    }
    case 'empty-again':
      return `${key} was empty more often than its deletions explain, for ${names(reads.filter(({ value }) => value === null).map(({ member }) => member))}.`;
  }
}

function lineOf(key: string, { id, member, f, value, start, end, outcome }: RegisterOperation): Data {
  return { type: outcome, op: id, member, f, key, value, began: start, ...(end === Infinity ? {} : { time: end }) };
}
