/**
 * Checks the register workload on every replicated-map protocol for lost writes, phantom values, stale reads and
 * version order. Versions are ordered by the protocol (hybrid logical time, then writer) and compare as strings.
 */

import type { CheckContext, Checker, MaybeResult } from '../../../domain/facts/checker.ts';
import { FAIL, OK } from '../../../domain/facts/operations.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import {
  APPLIED_AS_DELETION,
  DELETE,
  memberOfFinalView,
  NO_READER,
  NOT_APPLIED,
  READ,
  READ_AS_DELETED,
  READ_AS_UNKNOWN,
  WRITE,
} from '../../../domain/facts/write-log.ts';
import type { RegisterHistory } from '../../../domain/facts/writes.ts';
import type { Form } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { describeKeyChange, formatNumber, formatTimestamp, names, plural, truncate } from '../../../util/format.ts';
import {
  claimOf,
  conclude,
  concludeInModel,
  convergenceBoundMs,
  type Findings,
  faultFreeSince,
  NOTHING_CHECKED,
  whyIncomplete,
  whyNotPlanned,
} from '../common/claims.ts';
import type { Exemptions } from '../common/exemptions.ts';
import { formByTime } from '../common/forms.ts';
import { whyNoWrite } from '../common/rejections.ts';
import { createFinalValuesChecker } from './final-values.ts';
import { finalVersion, finalViewsOf, registerAmounts } from './final-versions.ts';

export function createRegisterChecker(context: CheckContext): Checker {
  const unversioned = createFinalValuesChecker(context);
  return {
    ...unversioned,
    end: () => [
      ...[...context.facts.writes.values()].flatMap((history) => checkRegister(context, history)),
      ...unversioned.end(),
    ],
    amounts: () => [
      ...[...context.facts.writes.values()].flatMap((history) => registerAmounts(context, history)),
      ...(unversioned.amounts?.() ?? []),
    ],
  };
}

function checkRegister(context: CheckContext, history: RegisterHistory): PropertyResult[] {
  const checks = [checkLostWrites, checkPhantoms, checkStaleReads, checkVersionOrder];
  return checks.flatMap((check) => check(context, history) ?? []);
}

/**
 * Checks for lost writes: writes that were acknowledged (or indeterminate but applied), yet at the end no correct
 * member has that version or a newer one (causally later, or a concurrent winner). A write that only some members have
 * is lost only after the convergence bound. A write is exempt if its writer lost its state and no other member that is
 * up at the end had applied it.
 */
function checkLostWrites(context: CheckContext, history: RegisterHistory): readonly PropertyResult[] {
  const claimed = claimOf(context, history.channel, 'lost-writes');
  if (claimed === undefined) return [];
  return concludeInModel(context, claimed, (exemptions) => findLostWrites(context, history, exemptions));
}

function findLostWrites(context: CheckContext, history: RegisterHistory, exemptions: Exemptions): Findings {
  const { log } = history;
  const { timeline } = context;
  const finalViews = finalViewsOf(context, history, exemptions);
  const incomplete =
    whyIncomplete(context) ?? (finalViews.present.length === 0 ? 'no member responded to the final read' : undefined);
  if (exemptions.list.length > 0 && finalViews.present.length === 0) return NOTHING_CHECKED;
  const lost = new Violations();
  const keys = log.keys.size;
  // For each key: the oldest and newest final version, and a member that has the oldest.
  const oldest: number[] = [];
  const newest: number[] = [];
  const laggard: number[] = [];
  for (let key = 0; key < keys; key++) {
    finalViews.present.forEach((member, i) => {
      const version = finalVersion(history, member, key);
      if (i === 0 || log.isOlder(version, oldest[key] ?? -1)) {
        oldest[key] = version;
        laggard[key] = member;
      }
      if (i === 0 || log.isOlder(newest[key] ?? -1, version)) newest[key] = version;
    });
  }
  const boundMs = convergenceBoundMs(context, history.channel);
  const boundNs = (boundMs ?? Number.POSITIVE_INFINITY) * 1e6;
  const faultFreeFrom = Math.max(
    faultFreeSince(context),
    exemptions.endFor(finalViews.present.map((member) => log.member(member))),
  );
  let checked = 0;
  let exempt = 0;
  let stillPropagating = 0;
  /** Stays true if every lost write reached some members, and merely missed the bound at others. */
  let isLate = true;
  let unversioned = 0;
  let neverRead = 0;
  const winner: number[] = [];
  for (let slot = 0; slot < log.operations; slot++) {
    if (log.opKind.get(slot) === READ || log.opOutcome.get(slot) === FAIL) continue;
    const version = log.opVersion.get(slot);
    if (version < 0) {
      if (log.opOutcome.get(slot) === OK) unversioned++;
      continue;
    }
    // A Byzantine member's acknowledgement promises nothing, so its write counts only once a correct member has it.
    const isByzantine = history.byzantineMembers.has(log.member(log.opMember.get(slot)));
    if (isByzantine && !finalViews.present.some((m) => log.holders.has(version, m))) continue;
    // A write may be lost during any later exemption of its writer, unless it had reached a member that has none.
    const isExempt = (member: number): boolean =>
      exemptions.covers([log.member(member)], log.opInvokedAt.get(slot), Infinity);
    if (
      isExempt(log.opMember.get(slot)) &&
      finalViews.present.every((m) => isExempt(m) || !log.holders.has(version, m))
    )
      continue;
    checked++;
    const key = log.opKey.get(slot);
    if (log.isOlder(winner[key] ?? -1, version)) winner[key] = version;
    if (incomplete !== undefined || !log.isOlder(oldest[key] ?? -1, version)) continue;
    const isLostEverywhere = log.isOlder(newest[key] ?? -1, version);
    const writer = log.opMember.get(slot);
    const ended = timeline.lifeEndedAt(log.member(writer), log.opLife.get(slot));
    if (ended !== undefined && !finalViews.present.some((m) => m !== writer && log.holders.has(version, m))) {
      exempt++;
      continue;
    }
    const since = Math.max(faultFreeFrom, log.versionAt.get(version));
    if (!isLostEverywhere && finalViews.earliest < since + boundNs) {
      stillPropagating++;
      continue;
    }
    if (isLostEverywhere) isLate = false;
    lost.add(
      isLostEverywhere ? formByTime(context, log.opInvokedAt.get(slot)) : 'unreplicated',
      () => {
        const member = log.member(laggard[key] ?? -1);
        const what = describeKeyChange(log.keys.text(key), log.opKind.get(slot) === DELETE ? null : log.valueOf(slot));
        const finalState = isLostEverywhere
          ? 'no correct member has it or a newer version at the end'
          : `at the end ${member} has neither it nor a newer version, although the convergence bound has expired`;
        const at =
          log.opOutcome.get(slot) === OK ? `acknowledged at ${formatTimestamp(log.opEndedAt.get(slot))}` : 'applied';
        return `Lost: ${what} by ${log.member(writer)}, ${at} as version ${log.versions.text(version)}; ${finalState}.`;
      },
      () => [log.invokeLine(slot), log.completionLine(slot), log.finalLine(laggard[key] ?? -1, key)],
      undefined,
      isLostEverywhere ? undefined : timeline.delays.explainDelay(since, finalViews.earliest, boundNs / 1e6),
    );
  }
  for (let key = 0; key < keys; key++) {
    const version = winner[key] ?? -1;
    if (version >= 0 && log.firstReadBy.get(version) === NO_READER) neverRead++;
  }
  const whyMissing = (): string | undefined => {
    if (finalViews.missing.length > 0) return `no final view from ${names(finalViews.missing)}`;
    if (stillPropagating > 0)
      return `${plural(stillPropagating, 'write')} had not reached every member when the run ended, before the convergence bound expired`;
    if (unversioned > 0) return `the response to ${plural(unversioned, 'acknowledged write')} has no version`;
    return whyNoWrite(context, history.channel.name, checked);
  };
  return {
    checked,
    ...lost.findings,
    isLate,
    inapplicable: whyNotPlanned('writes', context, history.channel.name),
    missing: incomplete ?? whyMissing(),
    validReason: `every correct member has all ${plural(checked - exempt, 'accepted write')}, or newer versions${exempt === 0 ? '' : `; ${formatNumber(exempt)} more lost with the only member that stored ${exempt === 1 ? 'it' : 'them'}`}`,
    invalidReason: `${lost.count} of ${plural(checked - exempt, 'accepted write')} missing from at least one member at the end`,
    details: { notObliged: exempt, neverRead },
  };
}

/** Checks that every observed version carries the value that its write wrote. */
function checkPhantoms(context: CheckContext, history: RegisterHistory): MaybeResult {
  const claimed = claimOf(context, history.channel, 'phantom-values');
  if (claimed === undefined) return undefined;
  const { log, phantoms } = history;
  // (key, write or delete) pairs with an operation whose version is unknown, encoded as 2 * key, plus 1 for a delete. A
  // version without a known write may belong to one.
  const openKeys = new Set<number>();
  for (let slot = 0; slot < log.operations; slot++) {
    const kind = log.opKind.get(slot);
    if (kind === READ || log.opOutcome.get(slot) === FAIL || log.opVersion.get(slot) >= 0) continue;
    openKeys.add(log.opKey.get(slot) * 2 + (kind === DELETE ? 1 : 0));
  }
  for (let version = 0; version < log.versions.size; version++) {
    const anomaly = describePhantom(history, version, openKeys, context.conditions.schedulingMs);
    if (anomaly === undefined) continue;
    phantoms.add(
      phantomForm(history, version),
      () => `Version ${log.versions.text(version)} of ${log.keys.text(log.versionKey.get(version))} ${anomaly}.`,
      () => phantomLines(history, version),
    );
  }
  const checked = history.readsWithValue + history.finalViewsRead;
  return conclude(claimed, {
    checked,
    ...phantoms.findings,
    inapplicable: whyNotPlanned('writes', context, history.channel.name),
    missing: checked === 0 ? 'no read and no final view returned a value' : undefined,
    validReason: `every value in ${plural(history.readsWithValue, 'read')} and ${plural(history.finalViewsRead, 'final entry', 'final entries')} was written`,
    invalidReason: `${plural(phantoms.count, 'value')} returned or applied that no client wrote`,
  });
}

/**
 * Describes what is wrong with a version, as a phrase to follow its name. Undefined if it is legitimate. `openKeys`
 * holds 2 * key, plus 1 for a delete.
 */
function describePhantom(
  history: RegisterHistory,
  version: number,
  openKeys: ReadonlySet<number>,
  marginMs: number,
): string | undefined {
  const { log } = history;
  const writeOp = log.versionOp.get(version);
  const observedWrite = log.resolveReadValue(version);
  const isObserved = log.firstReadBy.get(version) !== NO_READER;
  const key = log.versionKey.get(version);
  const value = (): string => truncate(log.readValueText(version));
  if (isObserved && observedWrite === READ_AS_UNKNOWN) return `appeared as ${value()}, which no client wrote`;
  if (isObserved && observedWrite >= 0 && log.opKey.get(observedWrite) !== key) {
    return `appeared as ${value()}, which was written to ${log.keys.text(log.opKey.get(observedWrite))}`;
  }
  if (writeOp >= 0) {
    const expected = log.opKind.get(writeOp) === WRITE ? writeOp : READ_AS_DELETED;
    if (isObserved && observedWrite !== expected)
      return `appeared as ${value()}, but its operation wrote ${truncate(log.valueOf(writeOp))}`;
    if (log.opOutcome.get(writeOp) === FAIL) return 'belongs to an operation that failed, but it was applied';
    const invokedAt = log.opInvokedAt.get(writeOp);
    if (log.versionAt.get(version) + marginMs * 1e6 >= invokedAt) return undefined;
    return `existed at ${formatTimestamp(log.versionAt.get(version))}, before its operation was invoked at ${formatTimestamp(invokedAt)}`;
  }
  if (isObserved && observedWrite >= 0) {
    const writtenVersion = log.opVersion.get(observedWrite);
    if (log.opOutcome.get(observedWrite) === FAIL)
      return `appeared as ${value()}, the value of an operation that failed`;
    return writtenVersion >= 0
      ? `appeared as ${value()}, which is version ${log.versions.text(writtenVersion)}`
      : undefined;
  }
  const deletion = isObserved || log.appliedAs.get(version) === APPLIED_AS_DELETION;
  if (!isObserved && log.appliedAs.get(version) === NOT_APPLIED) return undefined;
  return openKeys.has(key * 2 + (deletion ? 1 : 0)) ? undefined : 'was applied or returned, but no operation wrote it';
}

function phantomLines(history: RegisterHistory, version: number): Data[] {
  const { log } = history;
  const lines: Data[] = [];
  const writeOp = log.versionOp.get(version);
  if (writeOp >= 0) lines.push(log.invokeLine(writeOp));
  const readBy = log.firstReadBy.get(version);
  const key = log.versionKey.get(version);
  const text = log.versions.text(version);
  if (readBy >= 0) {
    const member = log.member(log.opMember.get(readBy));
    const value = { value: log.readValueText(version), version: text };
    lines.push(log.invokeLine(readBy), { type: 'ok', time: log.opEndedAt.get(readBy), member, f: 'read', value });
  } else if (readBy !== NO_READER) lines.push(log.finalLine(memberOfFinalView(readBy), key));
  else lines.push({ kind: 'apply', key: log.keys.text(key), version: text });
  return lines;
}

function checkStaleReads(context: CheckContext, history: RegisterHistory): MaybeResult {
  const claimed = claimOf(context, history.channel, 'stale-reads');
  if (claimed === undefined) return undefined;
  const { stale, readsCompleted } = history;
  return conclude(claimed, {
    checked: readsCompleted,
    ...stale.findings,
    inapplicable: whyNotPlanned('reads', context, history.channel.name),
    missing: readsCompleted === 0 ? 'no read completed' : undefined,
    validReason: `none of ${plural(readsCompleted, 'read')} returned a version older than one that its member had already returned or applied`,
    invalidReason: `${stale.count} of ${plural(readsCompleted, 'read')} returned a version older than one that their member had already returned or applied`,
    details: { behindOthers: history.laggingReads },
  });
}

function checkVersionOrder(context: CheckContext, history: RegisterHistory): MaybeResult {
  const claimed = claimOf(context, history.channel, 'version-order');
  if (claimed === undefined) return undefined;
  const { orderErrors, applies } = history;
  return conclude(claimed, {
    checked: applies,
    ...orderErrors.findings,
    inapplicable: whyNotPlanned('writes', context, history.channel.name),
    missing: applies === 0 ? 'no member reported applying a version' : undefined,
    validReason: `no member reverted to an older version (${plural(applies, 'applied write')}), and each version belongs to one write`,
    invalidReason: `${plural(orderErrors.count, 'version')} replaced a newer one or belonged to more than one write`,
  });
}

function phantomForm({ log }: RegisterHistory, version: number): Form {
  const observedWrite = log.firstReadBy.get(version) === NO_READER ? undefined : log.resolveReadValue(version);
  if (observedWrite === READ_AS_UNKNOWN) return 'unwritten';
  const write = observedWrite ?? log.versionOp.get(version);
  return write >= 0 && log.opOutcome.get(write) === FAIL ? 'failed-write' : 'wrong-version';
}
