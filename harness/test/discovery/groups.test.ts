/** How an adapter's groups are planned, and what is refused. No member is started. */
import { describe, expect, it } from 'vitest';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { listedPairs, whyTooFewRun } from '../../../domain/model/plans/groups.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { GroupViews } from '../../adapters/driver/group-views.ts';
import { resolveSystem } from '../../app/systems/real-system.ts';
import { standardScenarios } from '../../gates/suite/proposal/standard-scenarios.ts';
import type { RunOptions } from '../../library/types.ts';
import { parsePlan } from '../../plan/read-plan.ts';
import { adapterAt, planOf } from './discovery.testkit.ts';

const system = adapterAt('groups');
const groupsIn = ({ members }: Plan): string => members.map(({ group }) => group?.[0]).join('');

it.each<[RunOptions, string]>([
  [{}, 'ssww'],
  [{ members: 7 }, 'sswwwww'],
  [{ groups: 'server:3' }, 'sssww'],
  [{ groups: 'Server:1', members: 4 }, 'swww'],
  [{ groups: 'worker:1', members: 4 }, 'sssw'],
  [{ scale: '+2' }, 'sswwww'],
  [{ rollout: 'new-names', time: '30s' }, 'sswwssww'],
  [{ steps: [{ add: '2 server' }, { add: 1 }, { add: 'worker' }] }, 'sswwssww'],
])('%j has the groups %s', async (options, expected) => {
  expect(groupsIn(await planOf({ system, ...options }))).toBe(expected);
});

it('a rollout takes the groups in their order, and each from its last member', async () => {
  const { faults } = await planOf({ system, rollout: true, time: '30s' });
  expect(faults.map(({ targets }) => targets?.join())).toEqual(['n2', 'n1', 'n4', 'n3']);
});

it('only the groups that serve clients get operations and probes', async () => {
  const { operations, probes } = await planOf({ system, workload: 'membership,register,broadcast', kill: 'worker' });
  expect(new Set(operations.map(({ member }) => member))).toEqual(new Set(['n1', 'n2']));
  expect(probes?.members).toBe(2);
});

it.each<[RunOptions, string]>([
  [{ members: 2 }, '--members does not fit the groups server:2 (given: 2); use at least 3'],
  [{ groups: 'server:2,worker:2', members: 5 }, 'leave --members out, or one group out of --groups'],
  [{ groups: 'servers:3' }, 'did you mean server?'],
  [{ groups: 'server' }, 'write server:3,worker:10'],
  [{ groups: 'server:0' }, 'server'],
  [{ system: adapterAt('adapter'), groups: 'server:3' }, '--groups needs an adapter that has groups'],
  [{ steps: [{ add: '2 workers' }] }, 'did you mean worker?'],
  [{ attach: 'shop' }, '--attach cannot tell the groups of running members'],
])('refuses %j', async (options, message) => {
  await expect(planOf({ system, ...options })).rejects.toThrow(message);
});

it.each<[object, string]>([
  [[], 'must have an object for each'],
  [{ Server: { members: 1 } }, 'lowercase letters'],
  [{ all: { members: 1 } }, 'already stands for other targets'],
  [{ server: { member: 1 } }, 'did you mean members?'],
  [{ server: { members: 0 } }, 'has no valid members'],
  [{ server: { members: 1, lists: ['servers'] } }, 'lists an unknown group'],
  [{ server: { members: 1, lists: ['server'] }, worker: { members: 1, lists: ['server'] } }, 'no view would show'],
  [{ server: { members: 1, servesClients: false } }, 'serves clients'],
])('refuses an adapter with the groups %j', (groups, message) => {
  const adapter = { name: 'a', program: 'a', command: () => ({ args: [] }), connect: () => ({}), groups };
  expect(() => completeAdapter(adapter, 'a.mjs')).toThrow(message);
});

it('a stored plan keeps its groups, and must fit the adapter', async () => {
  const plan = await planOf({ system, steps: [{ add: 'server' }, { kill: 'all worker', for: '1s' }] });
  const read = async (text: string, adapter = system) =>
    parsePlan(text, 'plan.json', (await resolveSystem(adapter)).registry.catalog);
  expect(await read(planText(plan))).toEqual(JSON.parse(planText(plan)));
  await expect(read(planText(plan), adapterAt('adapter'))).rejects.toThrow("not those of the subject's adapter");
  const operations = plan.operations.map((operation) => ({ ...operation, member: 'n3' }));
  await expect(read(planText({ ...plan, operations }))).rejects.toThrow('serves no clients');
});

it('init aims crashes and restarts at the first group, and waits for no failover', async () => {
  const text = JSON.stringify(await standardScenarios({ system }));
  for (const kind of ['kill', 'hostFailure', 'restart', 'replace']) expect(text).toContain(`"${kind}":"server"`);
  expect(text).not.toContain('new server');
});

it('a cluster needs a majority of its first group, and one member of each other', async () => {
  const plan = await planOf({ system, groups: 'server:3,worker:5' });
  const all = plan.members.map(({ name }) => name);
  expect(whyTooFewRun(plan, all, ['n1', 'n2', 'n8'])).toBeUndefined();
  expect(whyTooFewRun(plan, all, all.slice(2))).toBe('only 1 of 3 members of server ran');
  expect(whyTooFewRun(plan, all, all.slice(0, 3))).toBe('only 0 of 5 members of worker ran');
  expect(listedPairs(plan)).toBe(3 * 7 + 5 * 3);
});

it('views that agree where they overlap compare as equal, and others do not', async () => {
  const [{ groups, members }, views] = [await planOf({ system }), new GroupViews()];
  views.register(groups, members);
  const ofServer = views.reduce('n1', { n1: 'alive', n2: 'alive', n3: 'alive', n4: 'dead' });
  const compared = (view: typeof ofServer) => views.complete('n3', views.reduce('n3', view));
  expect(compared({ n1: 'alive', n2: 'alive', n4: 'alive' })).toEqual(ofServer);
  expect(compared({ n1: 'alive', n3: 'alive' })).not.toEqual(ofServer);
});

describe('a dependency', () => {
  const withDatabase = (options: RunOptions) => planOf({ system: adapterAt('database'), ...options });

  it.each<[RunOptions, object]>([
    [{ kill: 'database' }, { fault: { type: 'kill' }, targets: ['n1', 'n2', 'n3'] }],
    [{ delay: '50ms at database' }, { fault: { type: 'delay' } }],
    [{ steps: [{ loss: '10%', from: 'database', to: 'n2', port: 5000 }] }, { direction: 'out', ports: [5000] }],
    [{ steps: [{ partition: { between: ['n1', 'database'] } }] }, { fault: { type: 'partition' }, targets: ['n1'] }],
  ])('is the target of %j', async (options, fault) => {
    const plan = await withDatabase(options);
    expect(plan.faults).toMatchObject([{ type: 'dependency', server: 'database', ...fault }]);
    const { catalog } = (await resolveSystem(adapterAt('database'))).registry;
    expect((await parsePlan(planText(plan), 'plan.json', catalog)).faults).toEqual(JSON.parse(planText(plan)).faults);
  });

  it.each<[RunOptions, string]>([
    [{ kill: 'database,n1' }, 'must be the only target'],
    [{ replace: 'database' }, 'cannot target a dependency'],
    [{ kill: 'database', restartWithoutState: true }, 'restarts with its state'],
    [{ steps: [{ kill: 'database', permanent: true }] }, 'always returns'],
  ])('refuses %j', (options, message) => expect(withDatabase(options)).rejects.toThrow(message));

  it('gets a scenario from init', async () => {
    const [first] = (await standardScenarios({ system: adapterAt('database') }))['database-outage'] ?? [];
    expect(JSON.stringify(first)).toMatch(/"kill":"database".*"between":\["database".*"pause":"database".*"check"/);
  });
});
