/** Describes a plan's network, without what the seed decides, so that equal texts mean comparable runs. */
import { addedBy } from '../../../nemesis/registry.ts';
import { nameList } from '../../../util/member-names.ts';
import type { Plan } from '../plan.ts';
import { baseDelays, roundTripsMs } from './base-links.ts';
import { regionsOf } from './network.ts';

type Networked = Pick<Plan, 'network' | 'members' | 'faults'>;

export interface NetworkConditions {
  /** `75-180 ms between 3 regions` */
  readonly RTT?: string;
  /** `us:3 eu:2, us/eu 75 ms` */
  readonly regions?: string;
  /** `50 Mbit/s, 10 Mbit/s at 30%` */
  readonly uplink?: string;
}

const exact = (value: number): number => Number(value.toPrecision(10));

export const rateText = (bitsPerSecond: number): string =>
  bitsPerSecond < 1e6 ? `${bitsPerSecond / 1e3} kbit/s` : `${bitsPerSecond / 1e6} Mbit/s`;

export function describeNetwork(plan: Networked): NetworkConditions {
  const { links, uplinks } = plan.network;
  const count = regionsOf(plan).length;
  const where = count === 0 ? '' : ` ${withinRegions(plan).length > 0 ? 'within and ' : ''}between ${count} regions`;
  return {
    ...(links && { RTT: rangeText(plan) + where }),
    ...(count > 0 && { regions: regionsText(plan) }),
    ...(uplinks && { uplink: uplinksText(plan) }),
  };
}

/** Returns the parts of a heading. */
export const networkHeading = ({ RTT, uplink }: NetworkConditions = {}): string[] =>
  Object.entries({ RTT, uplink }).flatMap(([name, text]) => (text === undefined ? [] : `${name} ${text}`));

function rangeText(plan: Networked): string {
  const all = roundTripsMs(plan).map(exact);
  const [min = 0, max = 0] = [all[0], all.at(-1)];
  return min === max ? `${max} ms` : `${min}-${max} ms`;
}

function regionsText(plan: Networked): string {
  const [regions, delayOf, added] = [regionsOf(plan), baseDelays(plan), addedBy(plan.faults)];
  const sizes = regions.map(({ name, members }) => `${name}:${members.filter((member) => !added.has(member)).length}`);
  const pairs = regions.flatMap(({ name, members: [a = ''] }, index) =>
    regions
      .slice(index + 1)
      .map(
        ({ name: other, members: [b = ''] }) =>
          `${name}/${other} ${exact(delayOf(a, b).meanMs + delayOf(b, a).meanMs)} ms`,
      ),
  );
  return [sizes.join(' '), ...pairs, ...withinRegions(plan)].join(', ');
}

function withinRegions(plan: Networked): string[] {
  return regionsOf(plan).flatMap(({ name, members: [first = ''] }) => {
    const block = plan.network.links?.find(({ from, to }) => from.includes(first) && to.includes(first));
    return block === undefined ? [] : `${name}/${name} ${exact(2 * block.latencyMs + block.jitterMs)} ms`;
  });
}

function uplinksText({ network: { uplinks = [] }, members: all }: Networked): string {
  const cappedCount = uplinks.reduce((sum, { members }) => sum + members.length, 0);
  // An edited plan may cap some members without saying which in `at`.
  const hasDefault = cappedCount === all.length && uplinks.filter(({ at }) => at === undefined).length === 1;
  return uplinks
    .toSorted((a, b) => b.bitsPerSecond - a.bitsPerSecond || ((a.at ?? '') < (b.at ?? '') ? -1 : 1))
    .map(({ bitsPerSecond, members, at }) => {
      const rate = rateText(bitsPerSecond);
      return at === undefined && hasDefault ? rate : `${rate} at ${at ?? nameList(members)}`;
    })
    .join(', ');
}
