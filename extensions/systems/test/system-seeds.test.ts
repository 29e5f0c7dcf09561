import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { subjectSupport } from '../../../domain/model/support/subject-support.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { SystemSeeds } from '../../../harness/adapters/driver/system-seeds.ts';
import type { DiscoveryFault, DiscoveryMode } from '../../../nemesis/discovery.ts';
import { needsOf } from '../../../nemesis/registry.ts';
import { sharedSeedsOf } from '../adapters/shared/seed-hosts.ts';
import { systems } from '../registry.ts';

const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5'];

const faultOf = (mode: DiscoveryMode): DiscoveryFault => ({
  type: 'discovery',
  id: 'd',
  mode,
  targets: ['n1'],
  atMs: 0,
  untilMs: 1,
});

/** Returns the seeds of five launched members, under a fault on n1. */
function under(mode: DiscoveryMode, discovery: AnySystem['discovery'], gone: readonly string[] = []) {
  const faults = [faultOf(mode)];
  const addresses = new Map(NAMES.map((name) => [name, `${name}.old`]));
  const addressOf = (name: string): string => addresses.get(name) ?? '';
  const plan = { faults, members: NAMES.map((name) => ({ name })) } as unknown as Plan;
  const seeds = new SystemSeeds(plan, { discovery } as AnySystem, addressOf);
  for (const name of NAMES) seeds.launched(name);
  seeds.discovery = { faults, absent: [], gone };
  const start = (name: string) => {
    const others = NAMES.filter((other) => other !== name).map((other) => ({ name: other, address: addressOf(other) }));
    const place = NAMES.indexOf(name);
    return seeds.atStart({ name, place, address: addressOf(name), others, settings: {}, isBack: false });
  };
  return { seeds, addresses, start };
}

it('changes `others` only for a target whose adapter does not say where it takes its seeds from', () => {
  expect(under('empty', undefined).start('n1')).toMatchObject({ fault: 'd', member: { seeds: [], others: [] } });
  expect(under('empty', undefined).start('n2').member.others).toHaveLength(4);
  expect(under('empty', 'seeds').start('n1').member).toMatchObject({ seeds: [], others: { length: 4 } });
});

it('gives a name to all but a founder, and leaves the counting of a name to its lookups', () => {
  const { member, fault } = under('empty', 'name').start('n1');
  expect([member.seedName, fault]).toEqual(['n1.seeds.hearsay.test', undefined]);
  expect(under('founder', 'name').start('n1').member.seedName).toBeUndefined();
});

it('a stale record has only the addresses of members that have gone or moved', () => {
  const { seeds, addresses } = under('stale', 'name', ['n4']);
  addresses.set('n2', 'n2.new');
  seeds.launched('n2');
  expect(seeds.records()).toMatchObject({
    'n1.seeds.hearsay.test': { addresses: ['n4.old', 'n2.old'], fault: 'd' },
    'n3.seeds.hearsay.test': { addresses: ['n1.old', 'n2.new', 'n4.old'], fault: undefined },
  });
});

it('members with a shared seed list all get the same one, unless the fault takes it', () => {
  const { start } = under('empty', 'seeds');
  expect(sharedSeedsOf(start('n1').member)).toEqual(['n1.old']);
  for (const name of ['n2', 'n3', 'n5'])
    expect(sharedSeedsOf(start(name).member)).toEqual(['n1.old', 'n2.old', 'n3.old']);
});

it.for<[string, DiscoveryMode, string | undefined]>([
  ['redis', 'empty', 'redis has no seeds'],
  ['tarantool', 'late', 'makes no lookup'],
  ['tarantool', 'stale', undefined],
  ['serf', 'failing', undefined],
])('%s with %s', ([name, mode, message]) => {
  const support = subjectSupport([systems.get(name) as AnySystem]);
  const [missing] = needsOf(faultOf(mode)).flatMap((need) => support(need) ?? []);
  expect(missing?.reason).toEqual(message && expect.stringContaining(message));
});
