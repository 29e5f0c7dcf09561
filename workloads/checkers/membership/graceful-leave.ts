/**
 * Checks `graceful-leave`: others learn that a member has left, and do not have to detect a crash. It applies to a
 * process that exits by itself after a planned leave, or after a SIGTERM that ends its life, and to observers that
 * could reach it until then. In views without lives, a member that is still joining counts too: it is listed as
 * suspect.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import { entryAt, statusLineOf } from '../../../domain/facts/views.ts';
import { Violations } from '../../../domain/facts/violations.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatTimestamp, plural } from '../../../util/format.ts';
import { claimOf, concludeInModel, type Findings, whyIncomplete } from '../common/claims.ts';
import { type Exemptions, NO_EXEMPTIONS } from '../common/exemptions.ts';
import { falsePositiveScaleMs, observedImpairments, severeIntervals } from '../common/mild-faults.ts';

export function createGracefulLeaveChecker(context: CheckContext): Checker {
  return {
    end: () => context.channels.flatMap((channel) => check(context, channel)),
    amounts: () =>
      context.channels.flatMap((channel) => {
        const { violations, checked } = findMissedLeaves(context, channel, NO_EXEMPTIONS);
        return checked === 0 ? [] : [['failed_leaves', violations, checked] as const];
      }),
  };
}

function check(context: CheckContext, channel: CheckedChannel): readonly PropertyResult[] {
  const claimed = claimOf(context, channel, 'graceful-leave');
  if (claimed === undefined) return [];
  return concludeInModel(context, claimed, (exemptions) => findMissedLeaves(context, channel, exemptions));
}

function findMissedLeaves(context: CheckContext, channel: CheckedChannel, exemptions: Exemptions): Findings {
  const { timeline, facts } = context;
  const views = facts.views.get(channel.name);
  // A leave may be announced only once, so no loss is mild.
  const disturbed = severeIntervals(
    observedImpairments(context),
    falsePositiveScaleMs(channel, channel.bounds.detectionMs ?? 0),
    0,
  );
  const hasLives = views?.reportsLives !== false;
  const leaves = [...timeline.uptimes].flatMap(([member, uptimes]) =>
    uptimes.flatMap(({ leftAt, endedBy, life, until }, index) =>
      leftAt !== undefined && endedBy === 'stop' && uptimes[index + 1]?.life !== life
        ? { member, life, leftAt, until, previous: uptimes[index - 1], returns: index + 1 < uptimes.length }
        : [],
    ),
  );
  const undisturbed = leaves.filter(
    ({ leftAt, until }) => !disturbed.some(([from, to]) => from <= until && to > leftAt),
  );
  const violations = new Violations();
  let checked = 0;
  /** Whether an observer had to mark a member one way or the other. */
  let isMarkDue = hasLives;
  const detectionNs = (channel.bounds.detectionMs ?? Infinity) * 1e6;
  for (const { member, life, leftAt, until, previous, returns } of undisturbed) {
    // Without lives, a mark may be about the process that crashed just before.
    if (!hasLives && previous?.endedBy === 'crash' && leftAt - previous.until < detectionNs) continue;
    for (const [observer, uptimes] of timeline.uptimes) {
      if (observer === member || !timeline.ranThroughout(observer, leftAt, until)) continue;
      const uptimeIndex = uptimes.findLastIndex(({ from }) => from <= leftAt);
      const entries = views?.of(observer, member, uptimeIndex)?.entries ?? [];
      const status = entryAt(entries, leftAt - 1)?.status;
      if (status !== 'alive' && (hasLives || status !== 'suspect')) continue;
      isMarkDue ||= !returns;
      const joining = entries.some((entry) => entry.time < leftAt && entry.status === 'alive')
        ? ''
        : ' while it was joining';
      const first = entries.find(
        (entry) => entry.time >= leftAt && entry.life === life && (entry.status === 'left' || entry.status === 'dead'),
      );
      if (first === undefined || exemptions.covers([observer, member], leftAt, first.time)) continue;
      checked++;
      if (first.status === 'left') continue;
      violations.add(
        joining === '' ? 'marked-dead' : 'while-joining',
        () =>
          `${member} left at ${formatTimestamp(leftAt)}${joining}, but ${observer} marked it dead at ${formatTimestamp(first.time)}.`,
        () => [statusLineOf(observer, member, first)],
        undefined,
        timeline.delays.explainEvent(leftAt, until, channel.bounds.detectionMs),
      );
    }
  }
  const whyNone = leaves.length === 0 ? 'no member left' : 'other faults overlapped every leave';
  const whyNotDue = checked === 0 && !isMarkDue ? 'the members that left were not listed yet, or soon back' : undefined;
  return {
    checked,
    ...violations.findings,
    // A member that stalls before it has announced its leave looks dead.
    isLate: violations.forms.every(({ witness }) => witness.stall !== undefined),
    inapplicable: undisturbed.length === 0 ? whyNone : whyNotDue,
    hasUncheckedCases: leaves.length > 0,
    missing: checked === 0 ? 'no observer marked a member that left as left or dead' : whyIncomplete(context),
    validReason: `members that left were marked left, and not dead (${plural(checked, 'observation')})`,
    invalidReason: `in ${violations.count} of ${plural(checked, 'observation')}, a member that left was marked dead`,
  };
}
