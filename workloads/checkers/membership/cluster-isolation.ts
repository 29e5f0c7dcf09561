/**
 * Checks `cluster-isolation`: no member lists a foreign member, and no foreign member lists one of ours. A merge is
 * `invalid` whatever the subject claims, since a foreign member has no other purpose; the claim only names the missing
 * protection.
 */

import type { CheckContext, Checker } from '../../../domain/facts/checker.ts';
import type { ForeignLine } from '../../../domain/model/history.ts';
import { startsForeignMember } from '../../../domain/model/plans/foreign-members.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { missingEvidence } from '../../../domain/model/results/evidence.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { formatTimestamp, names, plural } from '../../../util/format.ts';
import { whyIncomplete } from '../common/claims.ts';

const NAME: PropertyName = 'cluster-isolation';

export function createClusterIsolationChecker(context: CheckContext): Checker {
  const lines: Record<ForeignLine['event'], Map<string, ForeignLine>> = {
    up: new Map(),
    crash: new Map(),
    view: new Map(),
    lists: new Map(),
  };
  return {
    lineKinds: ['foreign'],
    line(line) {
      // Keeps each member's first listing, and its last line of the other kinds.
      if (line.type === 'foreign' && (line.event !== 'lists' || !lines.lists.has(line.member)))
        lines[line.event].set(line.member, line);
    },
    end(): readonly PropertyResult[] {
      const { plan, channels, conditions } = context;
      if (!plan.faults.some(startsForeignMember)) return [];
      const channel = channels.find(({ role }) => role === 'membership');
      const received = [...lines.view.values()].reduce((sum, line) => sum + (line.received ?? 0), 0);
      const listings = [...lines.lists.values()].sort((a, b) => a.time - b.time);
      const counts = { judged: Math.max(received, listings.length), violations: listings.length };
      const result = { name: NAME, channel: channel?.name, ...counts };
      const [first] = listings;
      if (first === undefined) {
        const missing = missingEvidence('holds', { checked: received, missing: whyUntested(context, lines) });
        const reason = `the clusters stayed apart; ${plural(received, 'message')} reached ${names([...lines.view.keys()])}`;
        return [{ ...result, verdict: missing === undefined ? 'valid' : 'unknown', reason: missing ?? reason }];
      }
      const claim = channel?.claims.find(({ property }) => property === NAME);
      const cause = claim?.beyond?.(channel?.plan.settings, conditions);
      const start = lines.up.get(first.member) ?? lines.up.get(first.subject ?? '');
      const started =
        start === undefined
          ? ''
          : `${start.member}, of another cluster, started at the freed address ${start.address} at ${formatTimestamp(start.time)}. `;
      const summary = `${started}${first.member} listed ${first.subject} at ${formatTimestamp(first.time)}.`;
      const witness = { summary, lines: [start ?? [], first].flat().map((line) => ({ ...line })) };
      const merged = `two clusters merged: ${plural(listings.length, 'member')} listed a member of the other`;
      const forms = [{ form: 'merged', count: listings.length, witness }];
      return [
        { ...result, verdict: 'invalid', reason: cause === undefined ? merged : `${merged}; ${cause}`, witness, forms },
      ];
    },
  };
}

/** Returns why the absence of a merge proves nothing, if so. */
function whyUntested(
  context: CheckContext,
  { up, crash, view }: Record<ForeignLine['event'], ReadonlyMap<string, ForeignLine>>,
): string | undefined {
  const [crashed] = crash.values();
  if (crashed !== undefined) return `${crashed.member} exited by itself: ${crashed.reason}`;
  if (up.size === 0) return 'no foreign member started';
  if (view.size > 0) return whyIncomplete(context);
  return `no message reached ${names([...up.keys()])}: members had stopped contacting the address; try --grace 0s`;
}
