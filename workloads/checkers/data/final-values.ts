/**
 * Checks the register workload on systems with unversioned keys. Values are unique, so a key's final value identifies
 * its write. If that write ended before an acknowledged write or delete of the same key began, the later one was lost.
 * Likewise, a read is stale if its value's write ended before another began that was acknowledged before the read. A
 * failed operation never took effect; an indeterminate one may take effect at any later time.
 */

import type { CheckContext, Checker, CountedAmount } from '../../../domain/facts/checker.ts';
import { lostByProcess } from '../../../domain/facts/copies.ts';
import type { DataFields } from '../../../domain/facts/data-fields.ts';
import { preferCorrect } from '../../../domain/facts/stored-keys.ts';
import { upAtEnd, uptimeAt } from '../../../domain/facts/timeline/uptimes.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { CompletionLine, HistoryLine, ViewLine } from '../../../domain/model/history.ts';
import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data, Words } from '../../../impl/protocol.ts';
import { describeKeyChange, formatNumber, formatTimestamp, names, plural, truncate } from '../../../util/format.ts';
import type { Findings } from '../common/claims.ts';
import {
  beforeExemptions,
  claimOf,
  conclude,
  concludeInModel,
  declaredClaim,
  operationsPlanned,
  whyIncomplete,
  whyNotPlanned,
} from '../common/claims.ts';
import { excessImpairments } from '../common/excess-copies.ts';
import { type Exemptions, NO_EXEMPTIONS } from '../common/exemptions.ts';
import { formByTime } from '../common/forms.ts';
import { whyNoWrite } from '../common/rejections.ts';
import { DataExemptions, withRecovery } from './data-exemptions.ts';
import { KeyHistory, type KeyRead, OPERATION_LINES } from './key-history.ts';
import { type KeyUpdate, updatesByKey } from './key-updates.ts';

interface ObservedValue {
  readonly key: string;
  readonly value: Data;
  readonly source: CompletionLine | ViewLine;
}

/** What the final reads show of one key. */
interface FinalKey {
  readonly key: string;
  /** The update that it must reflect. Undefined for a key that was stored before the run. */
  readonly last: KeyUpdate | undefined;
  /** How many members could read it, and the values that are older than that update. */
  readonly readers: number;
  readonly older: readonly ObservedValue[];
  readonly differs: boolean;
}

const hasSeveralValues = (reads: readonly { readonly value: Data }[]): boolean =>
  new Set(reads.map(({ value }) => JSON.stringify(value))).size > 1;

export function createFinalValuesChecker(context: CheckContext): Checker {
  const checkers = new Map(
    context.channels
      .filter(({ name, role }) => role === 'membership' && hasFinalKeys(context, name))
      .map((channel) => [channel.name, new FinalValuesChecker(context, channel)]),
  );
  return {
    lineKinds: checkers.size === 0 ? [] : [...OPERATION_LINES, 'view'],
    line(line: HistoryLine) {
      if (line.type === 'view') checkers.get(line.channel)?.view(line);
      else for (const { keys } of checkers.values()) keys.line(line);
    },
    end: () => [...checkers.values()].flatMap((checker) => checker.check(context)),
    amounts: () => [...checkers.values()].flatMap((checker) => checker.amounts(context)),
  };
}

/** Sets of numbers are checked in nodes.ts. Beside a set, only a plan with `systemData` reads the keys at the end. */
function hasFinalKeys(context: CheckContext, channel: string): boolean {
  const planned = operationsPlanned(context, channel);
  return !planned.has('add') || (planned.has('write') && context.plan.systemData !== undefined);
}

class FinalValuesChecker {
  readonly keys: KeyHistory;
  readonly #context: CheckContext;
  readonly #channel: CheckedChannel;
  readonly #byzantine: ReadonlySet<string>;
  /** Values in the latest round of full views. */
  #finalValues: ObservedValue[] = [];
  #finalRound = -1;

  constructor(context: CheckContext, channel: CheckedChannel) {
    this.#context = context;
    this.#byzantine = copiedMembers(context.plan);
    this.#channel = channel;
    this.keys = new KeyHistory(channel.name, this.#byzantine);
  }

  view(line: ViewLine): void {
    const values = (line.view as DataFields | undefined)?.values;
    if (typeof values !== 'object' || values === null || Array.isArray(values)) return;
    if (line.round > this.#finalRound) this.#finalValues = [];
    this.#finalRound = line.round;
    for (const [key, value = null] of Object.entries(values as DataFields))
      this.#finalValues.push({ key, value, source: line });
  }

  check(context: CheckContext): PropertyResult[] {
    return [...this.#checkLostWrites(context), ...this.#checkPhantoms(context), ...this.#checkStaleReads(context)];
  }

  amounts(context: CheckContext): CountedAmount[] {
    const amounts: CountedAmount[] = [];
    // A Maelstrom program's keys are not read at the end.
    const hasFinalReads = this.#channel.isSystem === true || this.#finalValues.length > 0;
    if (hasFinalReads && whyNotPlanned('writes', context, this.#channel.name) === undefined) {
      const keys = whyIncomplete(context) === undefined ? this.#finalKeys(context, NO_EXEMPTIONS) : [];
      const read = keys.filter(({ readers }) => readers > 0);
      const compared = read.filter(({ readers }) => readers > 1);
      amounts.push(
        ['lost_keys', read.filter(({ older, readers }) => older.length === readers).length, read.length],
        ['unreadable_keys', keys.length - read.length, keys.length],
      );
      // If each key has one reader, nothing can differ.
      if (compared.length > 0 || read.length === 0)
        amounts.push(['diverged_keys', compared.filter(({ differs }) => differs).length, compared.length]);
    }
    if (whyNotPlanned('reads', context, this.#channel.name) === undefined) {
      const { violations, checked } = this.#findStale(context, NO_EXEMPTIONS);
      amounts.push(['stale_reads', violations, checked]);
    }
    return amounts;
  }

  /** Returns the updates that did not definitely fail. */
  #notFailed(): KeyUpdate[] {
    const isTolerated = excessImpairments(this.#context).length === 0;
    return [...this.keys.updates.values()]
      .map((update) => (this.#byzantine.has(update.invoked.member) ? this.#ofByzantine(update, isTolerated) : update))
      .filter(({ ended }) => ended?.type !== 'fail');
  }

  /**
   * Clients of a system that tolerates Byzantine members trust none alone, so a write counts once a correct member has
   * returned it. Other clients rely on every acknowledgement.
   */
  #ofByzantine(update: KeyUpdate, isTolerated: boolean): KeyUpdate {
    if (!isTolerated && update.ended?.type === 'ok') return update;
    const read = this.keys.reads.find(
      ({ key, value }) => value !== null && value === update.value && key === update.key,
    );
    return { ...update, ended: read?.source };
  }

  #checkLostWrites(context: CheckContext): readonly PropertyResult[] {
    const claimed = claimOf(context, this.#channel, 'lost-writes');
    if (claimed === undefined) return [];
    return concludeInModel(context, withRecovery(claimed, this.#channel), (exemptions) =>
      this.#findLost(context, exemptions),
    );
  }

  /**
   * Returns the keys with an acknowledged update, apart from those that could be read and whose updates are all exempt.
   */
  #finalKeys({ facts, timeline }: CheckContext, exemptions: Exemptions): FinalKey[] {
    const exempt = new DataExemptions(exemptions);
    const read = Map.groupBy(this.#finalValues, ({ key }) => key);
    const running = upAtEnd(timeline);
    const ofClients = [...updatesByKey(this.#notFailed())].flatMap(([key, updates]): FinalKey | [] => {
      const [all, last] = [preferCorrect(read.get(key) ?? [], this.#byzantine), updates.lastRequired(exempt)];
      // A member's own key may go with it.
      const mayBeGone = this.#channel.hasKeyPerMember === true && !running.has(key);
      const finals = all.filter(({ value }) => !mayBeGone || value !== null);
      if (finals.length === 0 && all.length > 0) return [];
      // An exemption allows an older value, but an unreadable key is no evidence of one.
      if (updates.lastAcknowledged() === undefined || (finals.length > 0 && last === undefined)) return [];
      const older = finals.filter(({ value }) => last !== undefined && updates.isOlder(value, last));
      return { key, last, readers: finals.length, older, differs: hasSeveralValues(finals) };
    });
    const stored = facts.storedKeys.keys.flatMap(({ key, readers, wrong }): FinalKey | [] => {
      if (readers > 0 && exempt.coversWrite(key, 0, 0, Infinity)) return [];
      const differs = (wrong.length > 0 && wrong.length < readers) || hasSeveralValues(wrong);
      return { key, last: undefined, readers, older: wrong.map((one) => ({ ...one, key })), differs };
    });
    return [...ofClients, ...stored];
  }

  /**
   * A write that no other member has may be intact on the one that acknowledged it, if that no longer responds. A
   * linearizable store must return it through the others too.
   */
  #mayBeOnHungMember({ last, readers, older }: FinalKey): boolean {
    if (last === undefined || older.length < readers || declaredClaim(this.#channel, 'linearizability')) return false;
    const { timeline } = this.#context;
    const { member, time } = last.invoked;
    return (
      timeline.silences.has(member) && timeline.silences.get(member)?.life === uptimeAt(timeline, member, time)?.life
    );
  }

  /** Finds the keys whose final value is older than their last write that is not exempt. */
  #findLost(context: CheckContext, exemptions: Exemptions): Findings {
    const keys = this.#finalKeys(context, exemptions).map((one) =>
      this.#mayBeOnHungMember(one) ? { ...one, readers: 0, older: [] } : one,
    );
    const unread = keys.filter(({ readers }) => readers === 0).map(({ key }) => key);
    const checked = keys.length - unread.length;
    const lost = new Violations();
    for (const { last, readers, older } of keys) {
      const [wrong] = older;
      if (wrong === undefined) continue;
      const updates = last === undefined ? [] : [last.invoked, last.ended ?? last.invoked];
      lost.add(
        older.length < readers ? 'unreplicated' : formByTime(context, ...updates.map(({ time }) => time)),
        () => (last === undefined ? describeLostKey(wrong) : describeLostWrite(last, wrong, this.#channel.words?.data)),
        () => [...(updates as unknown as Data[]), lineOf(wrong)],
      );
    }
    const stored = keys.filter(({ last, readers }) => last === undefined && readers > 0);
    const storedLost = stored.filter(({ older }) => older.length > 0).length;
    const ofStored =
      storedLost === 0
        ? ''
        : `, including ${formatNumber(storedLost)} of the ${formatNumber(stored.length)} stored before the faults`;
    const required = exemptions.list.some(({ writes }) => writes) ? ' that is not exempt' : '';
    const terms = this.#channel.words?.data;
    const [keyNoun, change] = terms === undefined ? ['key', 'write'] : [terms.item, 'change'];
    return {
      checked,
      ...lost.findings,
      details: lostByProcess(
        context.plan,
        keys.flatMap(({ last, older }) => (older.length > 0 && last?.invoked) || []),
      ),
      inapplicable: whyNotPlanned('writes', context, this.#channel.name),
      missing:
        whyIncomplete(context) ??
        (unread.length > 0
          ? `${plural(unread.length, keyNoun)} could not be read at the end: ${names(unread)}`
          : undefined) ??
        whyNoWrite(context, this.#channel.name, checked),
      validReason: `${plural(checked, keyNoun)} had the last acknowledged ${change}${required}, or a later one, at the end`,
      invalidReason: `${formatNumber(lost.count)} of ${plural(checked, keyNoun)} lost the last acknowledged ${change}${required}${ofStored}`,
    };
  }

  #checkStaleReads(context: CheckContext): readonly PropertyResult[] {
    const claimed = claimOf(context, this.#channel, 'stale-reads');
    if (claimed === undefined) return [];
    return concludeInModel(context, withRecovery(claimed, this.#channel), (exemptions) =>
      this.#findStale(context, exemptions),
    );
  }

  /** Finds stale reads, ignoring exempt reads and writes. */
  #findStale(context: CheckContext, exemptions: Exemptions): Findings {
    const exempt = new DataExemptions(exemptions);
    const reads = this.keys.reads.filter(
      ({ key, invoked, source }) => !exempt.coversRead(key, invoked.time, source.time),
    );
    const byKey = updatesByKey(this.#notFailed());
    const stale = new Violations();
    for (const read of reads) {
      const updates = byKey.get(read.key);
      const last = updates?.lastRequired(exempt, read.invoked.time);
      if (last === undefined || updates?.isOlder(read.value, last, read.source.time) !== true) continue;
      stale.add(
        formByTime(context, last.invoked.time, read.invoked.time),
        () => describeStaleRead(read, last),
        () => [last.invoked as unknown as Data, last.ended as unknown as Data, lineOf(read)],
      );
    }
    const checked = reads.length;
    return {
      checked,
      ...stale.findings,
      inapplicable: whyNotPlanned('reads', context, this.#channel.name),
      missing: checked === 0 ? 'no read completed' : undefined,
      validReason: `no stale value in ${plural(checked, 'read')}`,
      invalidReason: `${stale.count} of ${plural(checked, 'read')} returned a value older than the last acknowledged write`,
    };
  }

  #checkPhantoms(context: CheckContext): readonly PropertyResult[] {
    const claimed = claimOf(context, this.#channel, 'phantom-values');
    if (claimed === undefined) return [];
    const written = new Set(this.#notFailed().map(({ key, value }) => `${key} ${value}`));
    const sent = new Set([...this.keys.updates.values()].map(({ key, value }) => `${key} ${value}`));
    const phantoms = new Violations();
    const observed = [
      ...this.keys.reads,
      ...this.#finalValues.filter(({ source }) => !this.#byzantine.has(source.member)),
    ];
    for (const observation of observed) {
      if (observation.value === null || written.has(`${observation.key} ${observation.value}`)) continue;
      phantoms.addAt(
        sent.has(`${observation.key} ${observation.value}`) ? 'failed-write' : 'unwritten',
        { members: [observation.source.member], time: observation.source.time },
        () =>
          `${observation.key} contained ${truncate(String(observation.value))} at ${formatTimestamp(observation.source.time)}, but no client wrote it.`,
        () => [lineOf(observation)],
      );
    }
    const result = conclude(claimed, {
      checked: observed.length,
      ...phantoms.findings,
      located: beforeExemptions(claimed, phantoms.located),
      inapplicable: whyNotPlanned('writes', context, this.#channel.name),
      missing: observed.length === 0 ? 'no key was read' : undefined,
      validReason: `every value in ${plural(observed.length, 'read')} was written`,
      invalidReason: `${plural(phantoms.count, 'value')} read that no client wrote`,
    });
    return [result];
  }
}

/** Describes a lost update, in the system's own vocabulary if it has one. `wrong` is the key's final value. */
function describeLostWrite(update: KeyUpdate, wrong: ObservedValue, terms: Words['data']): string {
  const { key, value, invoked, ended } = update;
  const at = formatTimestamp(ended?.time ?? 0);
  const found = wrong.value === null ? 'nothing' : `${truncate(String(wrong.value))}, which is older`;
  if (terms === undefined) {
    const what = describeKeyChange(key, value === null ? null : String(value));
    const by = invoked.copy === undefined ? '' : ` by ${invoked.copy}`;
    return `Lost: ${what}, acknowledged${by} at ${at}; at the end the key contains ${found}.`;
  }
  const afterWrite = wrong.value === null ? `is not ${terms.there}` : `is as before: ${found}`;
  const state = value === null ? `is still ${terms.there}` : afterWrite;
  const verb = terms.done[value === null ? 'delete' : 'write'];
  return `The ${terms.item} ${key}, ${verb} at ${invoked.member} with ${terms.answer} at ${at}, ${state} at the end.`;
}

function describeLostKey({ key, value, source }: ObservedValue): string {
  const found = value === null ? 'nothing' : truncate(String(value));
  return `Lost: ${key}, written once before the faults; at the end ${source.member} returns ${found} for it.`;
}

function describeStaleRead({ key, value, invoked }: KeyRead, last: KeyUpdate): string {
  const [found, newer] = [value, last.value].map((item) => (item === null ? 'nothing' : truncate(String(item))));
  return (
    `A read of ${key} on ${invoked.member} began at ${formatTimestamp(invoked.time)} and returned ${found}; the key had contained ${newer} since ` +
    `${formatTimestamp(last.ended?.time ?? 0)} at the latest.`
  );
}

function lineOf({ key, value, source }: ObservedValue): Data {
  return { type: source.type, time: source.time, member: source.member, key, value };
}
