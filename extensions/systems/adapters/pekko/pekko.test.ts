import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, expect, it } from 'vitest';
import { type Absence, type Conditions, settingsOf } from '../../../../impl/protocol.ts';
import { effect } from '../shared/scripted-run.testkit.ts';
import { pekko, readPekkoMembers } from './pekko.ts';

const NAMES = new Map([1, 2, 3].map((i) => [`198.18.1.${i}`, `n${i}`]));
const node = (i: number): string => `pekko://hearsay@198.18.1.${i}:17355`;
const listed = (i: number, status = 'Up') => ({ node: node(i), nodeUid: `${i}`, status, roles: ['dc-default'] });
const view = (members: object[], unreachable: object[] = []) =>
  readPekkoMembers({ selfNode: node(1), members, unreachable }, 'n1', NAMES);

describe("a Pekko member's view", () => {
  it('lists members that are up, and omits joining members other than itself', () => {
    expect(view([listed(1), listed(2), listed(3, 'Joining')])).toEqual({ n1: 'alive', n2: 'alive' });
    expect(view([])).toEqual({ n1: 'alive' });
    expect(view([listed(1), listed(2, 'Exiting'), listed(3, 'Down')])).toEqual({ n1: 'alive', n2: 'left', n3: 'dead' });
  });

  it('marks a member dead if it cannot reach it, and suspect if only others cannot', () => {
    const unreachable = [
      { node: node(2), observedBy: [node(1)] },
      { node: node(3), observedBy: [node(2)] },
    ];
    expect(
      view(
        [1, 2, 3].map((i) => listed(i)),
        unreachable,
      ),
    ).toEqual({ n1: 'alive', n2: 'dead', n3: 'suspect' });
  });

  it("prefers a member's new incarnation to its previous one", () => {
    expect(view([listed(2, 'Down'), listed(2)])).toEqual({ n1: 'alive', n2: 'alive' });
    expect(view([listed(2, 'Down'), listed(2, 'Joining')])).toEqual({ n1: 'alive', n2: 'dead' });
  });

  it('is rejected if the response has no member list', () => {
    expect(() => readPekkoMembers({ error: 'x' }, 'n1', NAMES)).toThrowErrorMatchingInlineSnapshot(
      `[Error: pekko returned no member list]`,
    );
  });
});

const settings = settingsOf(pekko.settings, 'default');
const others = [2, 3, 4].map((i) => ({ name: `n${i}`, address: `198.18.1.${i}` }));

it('gives all members the same seeds, and enables the split brain resolver only on request', () => {
  const member = { name: 'n1', place: 0, address: '198.18.1.1', others, settings, isBack: false };
  const { args } = pekko.command(member);
  const seedsOf = (list: readonly string[]) => list.filter((text) => text.includes('seed-nodes'));
  expect(seedsOf(args)).toEqual([1, 2, 3].map((i) => `-Dpekko.cluster.seed-nodes.${i - 1}=${node(i)}`));
  const [second, ...rest] = others;
  const other = { ...member, ...second, place: 1, others: [member, ...rest] };
  expect(seedsOf(pekko.command(other).args)).toEqual(seedsOf(args));
  expect(args.join(' ')).not.toContain('sbr');
  const withResolver = { ...member, settings: { ...settings, downing: 'split-brain-resolver' as const } };
  expect(pekko.command(withResolver).args.join(' ')).toContain('SplitBrainResolverProvider');
});

it("reads the roles leader and oldest from the member's own report", async () => {
  const reply = {
    selfNode: node(1),
    leader: node(1),
    oldest: node(2),
    members: [listed(1), listed(2)],
    unreachable: [],
  };
  const server = createServer((_, response) => response.end(JSON.stringify(reply))).listen(8558, '127.0.0.6');
  await once(server, 'listening');
  const client = pekko.connect({ name: 'n1', place: 0, address: '127.0.0.6', others, settings, isBack: false });
  const observation = await client.view();
  expect(observation.members).toMatchObject({ n1: 'alive', n2: 'alive' });
  expect(observation.roles).toEqual(['leader']);
  client.close();
  server.close();
});

it('names the setting to add if a service cannot join because its actor system name differs', async () => {
  const reply = { selfNode: 'pekko://Shop@127.0.0.6:17355', members: [], unreachable: [] };
  const server = createServer((_, response) => response.end(JSON.stringify(reply))).listen(8558, '127.0.0.6');
  await once(server, 'listening');
  const member = { name: 'n1', place: 0, address: '127.0.0.6', others: [], settings, isBack: false };
  const client = pekko.connect(member);
  await expect(client.view()).rejects.toThrow('add --set pekko.actorSystem=Shop');
  const named = pekko.connect({ ...member, settings: { ...settings, actorSystem: 'Shop' } });
  expect((await named.view()).members).toEqual({ n1: 'alive' });
  client.close();
  named.close();
  server.close();
});

it('adds numbers to the set and reads them; an update timeout is indeterminate', async () => {
  const requests: string[] = [];
  const server = createServer(({ method, url = '' }, response) => {
    requests.push(`${method} ${url}`);
    response.statusCode = url.includes('/8') ? 503 : 200;
    response.end(url.includes('/8') ? 'UpdateTimeout' : '[3, 7]');
  }).listen(8559, '127.0.0.6');
  await once(server, 'listening');
  const client = pekko.connect({ name: 'n1', place: 0, address: '127.0.0.6', others: [], settings, isBack: false });
  expect(await client.operate?.('add', 7)).toEqual({ type: 'ok' });
  expect(await client.numbers?.()).toEqual([3, 7]);
  await expect(client.operate?.('add', 8)).rejects.toThrow(/503.*UpdateTimeout/);
  expect(requests).toEqual(['POST /numbers/7?at=majority', 'GET /numbers', 'POST /numbers/8?at=majority']);
  client.close();
  server.close();
});

it('configures a service in a custom image through JAVA_TOOL_OPTIONS, whatever its entrypoint', () => {
  const member = { name: 'n1', place: 0, address: '198.18.1.1', others: [], settings, isBack: false };
  const { args } = pekko.command(member);
  expect(args).toContain('-Dpekko.cluster.seed-nodes.0=pekko://hearsay@198.18.1.1:17355');
  const command = pekko.inImage?.command?.(member);
  expect(command).toEqual({ args: [], environment: { JAVA_TOOL_OPTIONS: args.join(' ') } });
});

const faultFree = { n: 5, livesLost: [], effects: [], schedulingMs: 50 } as unknown as Conditions;

it('does not guarantee writes if a restarted member cannot be admitted', () => {
  const { beyond } = pekko.claims.find(({ property }) => property === 'lost-writes') ?? {};
  const [kill, leave] = [effect({ process: 'kill' }), effect({ process: 'leave' })];
  // One member has left permanently, so a restarted member is not admitted and gets no data.
  const withLostMember = { ...faultFree, livesLost: ['n1'] } as const;
  const majority = { ...settings, writes: 'majority' } as const;
  expect(beyond?.(majority, { ...withLostMember, effects: [kill, leave] })).toMatchInlineSnapshot(
    `"documented: without downing, a permanently failed member stays in the cluster and blocks joins until an operator removes it"`,
  );
  expect(beyond?.(majority, { ...withLostMember, effects: [leave] })).toBeUndefined();
  const resolver = { ...majority, downing: 'split-brain-resolver' } as const;
  expect(beyond?.(resolver, { ...withLostMember, effects: [kill, leave] })).toBeUndefined();
});

it('does not guarantee convergence if all seeds are unavailable at the same time', () => {
  const { beyond } = pekko.claims.find(({ property }) => property === 'convergence') ?? {};
  const reasonFor = (...absences: readonly Absence[]) => beyond?.(settings, { ...faultFree, absences });
  const kill = (atMs: number, ...indexes: readonly number[]) => ({
    places: indexes,
    atMs,
    untilMs: atMs + 100,
    restarts: true,
  });
  expect(reasonFor(kill(1000, 0, 1, 2))).toMatchInlineSnapshot(
    `"documented: if all seeds stop simultaneously, they form a new cluster on restart instead of joining the others"`,
  );
  expect(reasonFor(kill(1000, 0, 1, 3, 4))).toBeUndefined();
  // The first two seeds have restarted but are not admitted yet when the third crashes.
  expect(reasonFor(kill(1000, 0, 1), kill(4000, 2))).toBe(reasonFor(kill(1000, 0, 1, 2)));
  expect(reasonFor(kill(1000, 0, 1), kill(300_000, 2))).toBeUndefined();
  expect(reasonFor({ ...kill(1000, 0, 1), restarts: false }, kill(4000, 2))).toBeUndefined();
});

it('does not guarantee service through a member that restarts while another one is down', () => {
  const { beyond } = pekko.claims.find(({ property }) => property === 'service') ?? {};
  const kill = (index: number, atMs: number, untilMs: number) => ({ places: [index], atMs, untilMs, restarts: true });
  const oneKill = { ...faultFree, absences: [kill(0, 1000, 2000)] };
  const twoKills = { ...faultFree, absences: [...oneKill.absences, kill(1, 20_000, 60_000)] };
  const resolver = { ...settings, downing: 'split-brain-resolver' } as const;
  expect(beyond?.(settings, oneKill)).toBeUndefined();
  expect(beyond?.(settings, twoKills)).toMatchInlineSnapshot(
    `"documented: without downing, no member can join while another is down, and a joining member rejects clients"`,
  );
  expect(beyond?.(resolver, twoKills)).toBeUndefined();
});
