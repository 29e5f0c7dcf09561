import { describe, expect, it } from 'vitest';
import type { BaseLink } from '../../domain/model/plan.ts';
import { baseDelays, maxBaseLatencyMs } from '../../domain/model/plans/base-links.ts';
import { describeNetwork } from '../../domain/model/plans/describe-network.ts';
import { regionOf } from '../../util/member-names.ts';
import { userErrorMessage } from '../../util/user-error.testkit.ts';
import { linksBetween, membersIn, parseBetween, parseRegions } from './regions.ts';

const placed = (names: readonly string[]) =>
  [...Map.groupBy(names, (name) => regionOf(name) ?? '')].map(([name, members]) => ({ name, members }));

function delay(links: readonly BaseLink[], from: string, to: string): number {
  return baseDelays({ network: { latencyMs: 0, jitterMs: 0, links } })(from, to).meanMs;
}

describe('regions', () => {
  it('names members after their region, and divides them evenly if no sizes are given', () => {
    expect(membersIn(parseRegions('us:2,eu:1'), 3)).toEqual(['us-1', 'us-2', 'eu-1']);
    expect(membersIn(parseRegions('3'), 4)).toEqual(['region-a-1', 'region-a-2', 'region-b-1', 'region-c-1']);
    expect(
      userErrorMessage(() => membersIn(parseRegions('us:2,eu:1'), 4), '--members', '--regions'),
    ).toMatchInlineSnapshot(`"--members is not the sum of --regions (given: 4, and 3); omit --members"`);
    expect(userErrorMessage(() => membersIn(parseRegions('us,eu,asia'), 2))).toMatchInlineSnapshot(
      `"there are fewer members than regions (given: 2); write --members 3 or more"`,
    );
  });

  it('gives a link half the round-trip time between its regions, and no delay within a region', () => {
    const regions = parseRegions('us,eu,asia');
    const members = membersIn(regions, 6);
    const links = linksBetween(placed(members), parseBetween('us/eu=75ms, asia/us=170ms, eu/asia=180ms'));
    expect(delay(links, 'us-1', 'eu-2')).toBe(37.5);
    expect(delay(links, 'eu-2', 'us-1')).toBe(37.5);
    expect(delay(links, 'us-1', 'asia-1')).toBe(85);
    expect(delay(links, 'us-1', 'us-2')).toBe(0);
    const plan = {
      network: { latencyMs: 0, jitterMs: 0, links },
      members: members.map((name) => ({ name, startAtMs: 0 })),
    };
    expect(maxBaseLatencyMs(plan)).toBe(90);
  });

  it('knows the latencies between cloud regions, and requires --rtt for others', () => {
    const members = ['east-us-1', 'north-europe-1'];
    const links = linksBetween(placed(members), undefined);
    expect(delay(links, 'north-europe-1', 'east-us-1')).toBe(37);
    expect(userErrorMessage(() => linksBetween(placed(['us-1', 'eu-1']), undefined))).toMatchInlineSnapshot(
      `"the round-trip time between these regions is unknown (given: us, eu); add --rtt 80ms (round trip), or use cloud regions with known latencies: east-us, west-us, brazil-south, north-europe, central-india, southeast-asia, japan-east, australia-east"`,
    );
    expect(
      userErrorMessage(() => linksBetween(placed(['us-1', 'eu-1']), parseBetween('us/asia=1ms')), 'asia'),
    ).toMatchInlineSnapshot(`"--rtt names an unknown region (given: asia); regions are us, eu"`);
  });

  it('takes the names of clouds and of their zones', () => {
    const names = ['us-east-1', 'eu-west-1a', 'europe-west4-b', 'westus2'];
    expect(placed(membersIn(parseRegions(names.join()), 8)).map(({ name }) => name)).toEqual(names);
    expect(delay(linksBetween(placed(['eastus-1', 'westus-1']), undefined), 'eastus-1', 'westus-1')).toBe(39);
  });

  it('applies a round trip within a region only there, and describes it', () => {
    const names = membersIn(parseRegions('us,eu'), 4);
    const links = linksBetween(placed(names), parseBetween('us/eu=75ms,us/us=20ms'));
    expect([delay(links, 'us-1', 'us-2'), delay(links, 'eu-1', 'eu-2'), delay(links, 'eu-1', 'us-2')]).toEqual([
      10, 0, 37.5,
    ]);
    const members = names.map((name) => ({ name, startAtMs: 0 }));
    expect(describeNetwork({ network: { latencyMs: 0, jitterMs: 0, links }, members, faults: [] })).toEqual({
      RTT: '20-75 ms within and between 2 regions',
      regions: 'us:2 eu:2, us/eu 75 ms, us/us 20 ms',
    });
  });

  it('refuses two different round trips for a pair', () => {
    for (const text of ['us/eu=75ms,eu/us=80ms', 'us/us=1ms,us/us=2ms']) expect(() => parseBetween(text)).toThrow(text);
    expect(parseBetween('us/eu=75ms,eu/us=75ms')).toHaveLength(2);
  });

  it.each(['1', '21', 'us', 'us,us', 'us:0,eu:1', 'us:1,eu', 'US,us', 'us-,eu', '1a,eu', ''])('rejects %j', (text) => {
    expect(() => parseRegions(text)).toThrow(/--regions/);
  });
});
