import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../../../domain/facts/history.testkit.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import { createFailoverChecker } from '../../../../workloads/checkers/availability/failover.ts';
import { effect } from '../shared/scripted-run.testkit.ts';
import { redis } from './redis.ts';
import { masterCount, redisBounds } from './redis-claims.ts';
import { readAvailability, readNodes, rolesOf } from './redis-client.ts';

const NAMES = new Map([
  ['198.18.0.2', 'n1'],
  ['198.18.0.3', 'n2'],
  ['198.18.0.5', 'n4'],
]);
const NODES = `
07c3 :6379@16379 myself,master - 0 0 1 connected 0-5460 [93->-67ed]
67ed 198.18.0.3:6379@16379,host master,fail? - 0 1426238316232 2 disconnected 5461-10922 12000
292f 198.18.0.5:6379@16379 slave 67ed 0 1426238317741 2 connected
aaaa 10.0.0.9:6379@16379 master,fail - 0 0 3 connected
`;

describe('the output of CLUSTER NODES', () => {
  it('is parsed into names, flags and slots', () => {
    expect(readNodes(NODES, 'n1', NAMES)).toEqual([
      { id: '07c3', name: 'n1', socket: ':6379', flags: ['myself', 'master'], master: '-', slots: ['0-5460'] },
      {
        id: '67ed',
        name: 'n2',
        socket: '198.18.0.3:6379',
        flags: ['master', 'fail?'],
        master: '-',
        slots: ['5461-10922', '12000'],
      },
      { id: '292f', name: 'n4', socket: '198.18.0.5:6379', flags: ['slave'], master: '67ed', slots: [] },
      { id: 'aaaa', name: undefined, socket: '10.0.0.9:6379', flags: ['master', 'fail'], master: '-', slots: [] },
    ]);
  });

  it("determines the member's role", () => {
    const [self, , replica] = readNodes(NODES, 'n1', NAMES);
    expect([rolesOf(self), rolesOf(replica), rolesOf({ flags: ['myself', 'master'], slots: [] })]).toEqual([
      ['master'],
      ['replica'],
      [],
    ]);
  });

  it('is rejected if malformed', () => {
    expect(() => readNodes(7, 'n1', NAMES)).toThrowErrorMatchingInlineSnapshot(`[Error: redis returned no node list]`);
    expect(() => readNodes('07c3 what', 'n1', NAMES)).toThrowErrorMatchingInlineSnapshot(
      `[Error: cannot parse a line of CLUSTER NODES: 07c3 what]`,
    );
  });
});

it.each([
  ['ok', 16_384, 0, true],
  ['fail', 16_384, 0, false],
  // cluster-require-full-coverage is off.
  ['ok', 16_384, 5461, false],
  ['ok', 10_923, 0, false],
])('derives availability from state %s, %i assigned slots and %i failed slots', (state, assigned, failed, serves) => {
  const info = `cluster_state:${state}\r\ncluster_slots_assigned:${assigned}\r\ncluster_slots_ok:0\r\ncluster_slots_fail:${failed}\r\n`;
  expect(readAvailability(info)).toBe(serves);
  expect(readAvailability('')).toBeUndefined();
});

describe('Redis claims', () => {
  const settings = settingsOf(redis.settings, 'default');
  const conditions = {
    n: 6,
    byzantine: [],
    livesLost: [],
    kinds: ['kill'],
    effects: [],
    timerDrift: 0,
    wallErrorMs: 0,
    nameBytes: 2,
    linkLatencyMs: 2,
    schedulingMs: 50,
    load: new Map(),
  };
  const outOfModelReason = (property: string, away: readonly (readonly number[])[]) =>
    redis.claims.find((claim) => claim.property === property)?.beyond?.(settings, { ...conditions, away });

  it('assume at least three masters, and as many replicas as the cluster size allows', () => {
    expect([3, 4, 6, 7, 8, 12].map((n) => masterCount(n, { replicas: 1, spareMasters: 0 }))).toEqual([
      3, 3, 3, 3, 4, 6,
    ]);
    expect(masterCount(9, { replicas: 2, spareMasters: 0 })).toBe(3);
    expect(redis.checkSettings?.(settings, 2)).toMatchInlineSnapshot(
      `"a cluster needs at least 3 members with slots, not 2"`,
    );
  });

  it('require a majority of masters, and treat any member as a possible master after a failover', () => {
    expect(outOfModelReason('detection', [[0]])).toBeUndefined();
    expect(outOfModelReason('detection', [[0, 3]])).toBeUndefined();
    expect(outOfModelReason('detection', [[0, 2]])).toMatchInlineSnapshot(
      `"2 of 3 masters are unavailable simultaneously, and a majority must agree"`,
    );
    expect(outOfModelReason('detection', [[0], [3, 4]])).toBe(outOfModelReason('detection', [[0, 2]]));
  });

  it('do not count members that were replicas when the fault began', () => {
    const detection = redis.claims.find(({ property }) => property === 'detection');
    const why = (role: string) =>
      detection?.beyond?.(settings, {
        ...conditions,
        isLater: true,
        away: [[1, 3]],
        absences: [{ places: [1, 3], atMs: 0, untilMs: 1000, restarts: true, role }],
      });
    expect(why('replica')).toBeUndefined();
    expect(why('master')).toMatchInlineSnapshot(
      `"2 of 3 masters are unavailable simultaneously, and a majority must agree"`,
    );
  });

  it('do not count a spare master, which has no vote and no replica', () => {
    const spare = { ...settings, spareMasters: 2 };
    expect(masterCount(6, spare)).toBe(3);
    expect(redis.checkSettings?.(spare, 4)).toMatchInlineSnapshot(
      `"a cluster needs at least 3 members with slots, not 2"`,
    );
    const failover = redis.claims.find(({ property }) => property === 'failover');
    const why = (down: readonly number[]) => failover?.beyond?.(spare, { ...conditions, away: [down] });
    expect(why([0, 4, 5])).toBeUndefined();
    expect(why([0, 3])).toMatchInlineSnapshot(`"a master and all its replicas may be unavailable simultaneously"`);
    // The second master has no replica, because only four members are not spare masters.
    expect(why([1])).toBe(why([0, 3]));
  });

  it('require a running replica while its master is down', () => {
    expect(outOfModelReason('failover', [[0, 4]])).toBeUndefined();
    expect(outOfModelReason('failover', [[0, 3]])).toMatchInlineSnapshot(
      `"a master and all its replicas may be unavailable simultaneously"`,
    );
    expect(outOfModelReason('failover', [[0], [1, 2]])).toBe(outOfModelReason('failover', [[0, 3]]));
  });

  it('require another copy of the keys after a member has left permanently', () => {
    const failover = redis.claims.find(({ property }) => property === 'failover');
    const why = (stayDown: readonly string[]) =>
      failover?.beyond?.(settings, { ...conditions, livesLost: stayDown, stayDown, away: [[2], [5]] });
    expect(why(['n3'])).toMatchInlineSnapshot(
      `"a member is permanently down, so the next one to crash may have the only copy of its keys"`,
    );
    expect(why([])).toBeUndefined();
  });

  it('allow one more election if an earlier fault may have caused a failed one', () => {
    // Observed after a 3 s partition of all links: the replica requested votes just as it healed, and its master
    // crashed 0.7 s later.
    const tookMs = 8200;
    const bound = (fields: object) =>
      redisBounds(settingsOf(redis.settings, 'quick'), { ...conditions, effects: [effect(fields)], away: [[0]] })
        .failoverMs;
    expect(bound({ lossRate: 1, untilMs: 3000 })).toBeGreaterThan(tookMs);
    // Control: without a disruptive fault there is no earlier election.
    for (const mild of [{ wallErrorMs: 500 }, { lossRate: 0.01 }, { delayMs: 50 }])
      expect(bound(mild)).toBeLessThan(tookMs);
  });

  it('allow one more election for each additional master that crashes at the same time', () => {
    const quick = settingsOf(redis.settings, 'quick');
    const verdictOf = (away: readonly (readonly number[])[], failoverAfterMs: number) => {
      const members = Array.from({ length: 10 }, (_, i) => `n${i + 1}`);
      const { failoverMs = 0 } = redisBounds(quick, { ...conditions, n: members.length, away });
      const kill = {
        id: 'k',
        type: 'kill',
        targets: ['n1', 'n2'],
        restart: 'never',
        atMs: 1000,
        untilMs: 60_000,
      } as const;
      const channels = [{ name: 'redis', role: 'membership', claims: [claim('failover')], bounds: { failoverMs } }];
      const history = new TestHistory({ members, channels, faults: [kill] });
      const observeOwner = (atMs: number, part: string, owner: string) =>
        history.observe(atMs, 'n10', 'redis', { kind: 'owner', part, owner });
      observeOwner(0, 'first', 'n1');
      observeOwner(0, 'second', 'n2');
      history.fault(1000, 'k', 'kill', 'start').member('n1', 1000, 'crash').member('n2', 1000, 'crash');
      observeOwner(7000, 'first', 'n6');
      observeOwner(1000 + failoverAfterMs, 'second', 'n7');
      history.phase(60_000, 'heal').phase(61_000, 'final').end(62_000);
      return history.property(createFailoverChecker, 'failover').verdict;
    };
    // Detection after 5 s, the first election 1 s later, and the second one 4 node timeouts and 1 s after that.
    const secondElectionMs = 5000 + 1000 + 4 * quick.nodeTimeoutMs + 1000;
    expect(verdictOf([[0, 1]], secondElectionMs)).toBe('valid');
    expect(verdictOf([[0, 1]], secondElectionMs + 2000)).toBe('invalid');
    expect(verdictOf([[0], [1]], secondElectionMs)).toBe('invalid');
  });

  it('have a failover bound that fits into a kill in a run of default duration', () => {
    // A kill lasts for 60% of the load phase.
    expect(redisBounds(settings, conditions).failoverMs).toBeLessThan(0.6 * redis.usualTimeMs - 1500);
  });
});
