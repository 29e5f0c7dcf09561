/**
 * Decides what is excused if a real system has more Byzantine members than it tolerates. The fault ends by the heal, so
 * correct members must still recover: it only restarts their time bounds. Harm to data is reported, and excused.
 */
import type { CheckContext } from '../../../domain/facts/checker.ts';
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { FallbackClaim } from '../../../domain/model/claims/channel-claims.ts';
import { maxByzantineOf } from '../../../domain/model/claims/tolerance.ts';
import { definitionOf, type PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { TOLERANCE_EXCEEDED } from '../../../domain/model/results/verdict-display.ts';
import type { FormResult } from '../../../domain/model/verdict.ts';
import type { Exemption } from '../../../impl/protocol.ts';
import { isCopyFault } from '../../../nemesis/copies.ts';
import { effectOf } from '../../../nemesis/registry.ts';
import { names, plural } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import { activeWindows } from './active-windows.ts';
import type { AppliedExemption } from './exemptions.ts';
import type { Impairment } from './fault-free-intervals.ts';

/** Returns when the Byzantine faults that had an effect were active, unless the system tolerates their members. */
export function excessImpairments(context: CheckContext): (Impairment & { readonly why: string })[] {
  const { plan, facts, channels, conditions } = context;
  const acting = plan.faults
    .filter(isCopyFault)
    .filter(({ id }) => facts.effects === undefined || (facts.effects[id]?.[1] ?? 0) > 0);
  const channel = channels.find(({ name }) => name === acting[0]?.channel);
  if (channel === undefined) return [];
  const members = [...new Set(acting.flatMap(({ targets }) => targets))];
  const tolerated = maxByzantineOf(channel, channel.plan.settings, conditions.n);
  if (members.length <= tolerated) return [];
  const count = `${plural(members.length, 'Byzantine member')}, ${names(members)}`;
  const why = `${TOLERANCE_EXCEEDED} (${count}; ${channel.name} tolerates ${tolerated || 'none'})`;
  return activeWindows(context)
    .filter(({ fault }) => acting.some(({ id }) => id === fault.id))
    .sort((a, b) => a.from - b.from)
    .map(({ fault, from, until }) => ({
      why,
      effect: effectOf(fault),
      from: from * NS_PER_MS,
      // A stale member may never come up again.
      until: (until === Infinity ? fault.untilMs : until) * NS_PER_MS,
    }));
}

/** Returns the exemption that a claim gets if it turns out to be violated. */
export function excuseOf(context: CheckContext, { property, isStrict }: FallbackClaim): AppliedExemption | undefined {
  const { harm, bounds } = definitionOf(property);
  const isExcusable = harm !== undefined && bounds === undefined;
  const [first] = isExcusable && isStrict !== true ? excessImpairments(context) : [];
  return first && { cause: 'byzantine', why: first.why, fromMs: first.from / NS_PER_MS };
}

/** Whether the Byzantine members excuse this form, as far as its first witness tells. */
export function excuses({ fromMs }: Exemption, property: PropertyName, { form, witness }: FormResult): boolean {
  const { inexcusable = [], harm } = definitionOf(property);
  if (inexcusable.includes(form)) return false;
  // The witness of a loss may show only the earlier write or broadcast.
  if (harm === 'lost-data' || form === 'undelivered') return true;
  const times = witness.lines.map((line) => fieldsOf(line).time).filter((time) => typeof time === 'number');
  return times.length === 0 || Math.max(...times) >= fromMs * NS_PER_MS;
}
