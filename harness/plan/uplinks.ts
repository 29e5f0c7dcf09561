/** `--uplink`: which member may send how fast. */

import type { PlannedRegion, PlannedUplink } from '../../domain/model/plan.ts';
import type { AddedMember, Random } from '../../impl/protocol.ts';
import { chooseVictims, describeTargets, parseTargets, pick, type TargetSpec } from '../../nemesis/targets.ts';
import { UserError, unknownName } from '../../util/errors.ts';
import { nameList } from '../../util/member-names.ts';
import { parseBandwidth } from '../../util/units.ts';

export interface RequestedUplink {
  readonly bitsPerSecond: number;
  /** Defaults to the members that no other uplink targets. */
  readonly at?: TargetSpec | undefined;
  /** The argument of `--uplink`. */
  readonly text: string;
}

const MAX_UPLINKS = 100;
const TARGETS_HINT = 'after "at", write a count (2), a percentage (30%), names (n1,n3) or a region';

/** Parses `50mbit` or `10mbit at 30%`, and appends it to the earlier values of the flag. */
export function collectUplink(given: string, earlier: readonly RequestedUplink[] = []): readonly RequestedUplink[] {
  const text = given.trim().split(/\s+/).join(' ');
  const [, rate = text, targets] = /^(.*?) at\b ?(.*)$/.exec(text) ?? [];
  const bitsPerSecond = Math.round(parseBandwidth(rate, '--uplink'));
  const parsed = targets === undefined ? undefined : parseTargets(targets, '--uplink');
  if (parsed?.type === 'role') throw new UserError('--uplink cannot target a role', given, TARGETS_HINT);
  const at = parsed?.type === 'all' ? undefined : parsed;
  if (at === undefined && earlier.some((other) => other.at === undefined))
    throw new UserError('--uplink is given twice for all members', given, 'add targets to one: "10mbit at 30%"');
  if (earlier.length === MAX_UPLINKS)
    throw new UserError(`--uplink is given more than ${MAX_UPLINKS} times`, given, 'list several members in one');
  return [...earlier, { bitsPerSecond, at, text }];
}

interface Roster {
  readonly initial: readonly string[];
  readonly added: readonly AddedMember[];
  readonly regions: readonly PlannedRegion[];
}

/**
 * Gives each member the most specific uplink, whatever the order of the flags: by its name, by its region, by a count
 * or percentage, or the one without targets. A replacement has the uplink of the member that it replaces.
 */
export function planUplinks(
  requested: readonly RequestedUplink[],
  { initial, added, regions }: Roster,
  random: Random,
): PlannedUplink[] {
  const all = [...initial, ...added.map(({ name }) => name)];
  const named = byTargetName(requested, all, regions);
  const chosen = new Map<string, RequestedUplink | undefined>(all.map((name) => [name, named.get(name)]));
  for (const { name, members } of regions)
    for (const member of members) chosen.set(member, chosen.get(member) ?? named.get(name));
  for (const uplink of requested) {
    if (uplink.at === undefined || uplink.at.type === 'names') continue;
    const count = chooseVictims(uplink.at, initial, random, '--uplink').length;
    const free = initial.filter((name) => chosen.get(name) === undefined);
    // Percentages that add up to 100 may each be rounded up by half a member.
    const rounding = uplink.at.type === 'fraction' ? Math.floor(requested.length / 2) : 0;
    if (free.length < Math.max(1, count - rounding)) {
      const hint = `the other uplinks leave ${free.length} of ${initial.length}; target fewer, or raise --members`;
      throw new UserError('--uplink targets more members than the cluster has', uplink.text, hint);
    }
    for (const name of pick(free, Math.min(count, free.length), random)) chosen.set(name, uplink);
  }
  for (const { name, replaces } of added) if (replaces && !named.has(name)) chosen.set(name, chosen.get(replaces.name));
  const general = requested.find(({ at }) => at === undefined);
  return requested.flatMap((uplink) => {
    const members = all.filter((name) => (chosen.get(name) ?? general) === uplink);
    const { bitsPerSecond, at } = uplink;
    return members.length === 0 ? [] : [{ members, bitsPerSecond, ...(at && { at: describeTargets(at) }) }];
  });
}

/** Returns the uplink of each member and region that a flag names. */
function byTargetName(
  requested: readonly RequestedUplink[],
  members: readonly string[],
  regions: readonly PlannedRegion[],
): Map<string, RequestedUplink> {
  const regionNames = regions.map(({ name }) => name);
  const known = new Set([...members, ...regionNames]);
  const named = new Map<string, RequestedUplink>();
  for (const uplink of requested) {
    for (const given of uplink.at?.type === 'names' ? uplink.at.names : []) {
      // As in the targets of faults, n1 is the first member even if it is named after its region.
      const numbered =
        regions.length === 0 || known.has('n1') ? undefined : members[Number(/^n(\d+)$/.exec(given)?.[1]) - 1];
      const name = known.has(given) ? given : (numbered ?? given);
      if (!known.has(name)) {
        const others = regions.length === 0 ? TARGETS_HINT : `regions are ${regionNames.join(', ')}`;
        const hint = `members are ${nameList(members)}; ${others}`;
        throw unknownName('--uplink names neither a member nor a region', name, regionNames, hint);
      }
      if (named.has(name)) throw new UserError(`--uplink names ${name} twice`, uplink.text, 'give it one rate');
      named.set(name, uplink);
    }
  }
  return named;
}
