/** Tests which acknowledged values may be lost when the nodes that stored them are killed. */
import { describe, expect, it } from 'vitest';
import type { TestOptions } from '../../../domain/facts/history.testkit.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { KillFault } from '../../../nemesis/kill.ts';
import { loss, Scenario } from '../common/scenario.testkit.ts';
import { DurabilityObligation, type ValueHolder } from './durability-obligation.ts';
import { createNodesChecker } from './nodes.ts';

const claims = ['lost-writes', 'phantom-values', 'answers'].map((name) => claim(name));
const BOUND_MS = 1000;

interface Case {
  readonly workload?: string;
  readonly killedAtMs: number;
  /** When n2 delivered the value, and which members are killed along with n1. */
  readonly deliveredAtMs?: number;
  readonly alsoKilled?: readonly string[];
  readonly finalViews: readonly Data[];
}

/** Checks `lost-writes` for a run in which n1 acknowledges the value 7 at 100 ms and is killed later. */
function checkLostWrites({ workload = 'g-set', killedAtMs, deliveredAtMs, alsoKilled = [], finalViews }: Case) {
  const killed = ['n1', ...alsoKilled];
  const kill: KillFault = {
    id: 'kill-1',
    type: 'kill',
    targets: killed,
    restart: 'with-state',
    atMs: killedAtMs,
    untilMs: killedAtMs + 500,
  };
  const channels = [{ name: 'node', role: 'dissemination', claims, bounds: { convergenceMs: BOUND_MS } }];
  const history = new TestHistory({ channels, faults: [kill] });
  history.complete(100, history.invoke(90, 'n1', workload, 'node', 'add', 7), 'ok');
  if (deliveredAtMs !== undefined) {
    const delivery = { origin: 'n1', originLife: 1, sequence: 7, value: 7 };
    history.observe(deliveredAtMs, 'n2', 'node', { kind: 'deliver', ...delivery });
  }
  history.fault(killedAtMs, 'kill-1', 'kill', 'start');
  for (const member of killed) history.member(member, killedAtMs, 'crash');
  history.fault(killedAtMs + 500, 'kill-1', 'kill', 'end');
  for (const member of killed) history.up(member, killedAtMs + 500, 1, 2);
  history.complete(5005, history.invoke(5000, 'n2', workload, 'node', 'add', 8), 'ok');
  history.phase(10_000, 'heal').phase(12_000, 'final');
  finalViews.forEach((view, i) => {
    history.view(12_100, `n${i + 1}`, 9, 'node', JSON.stringify(view), view);
  });
  return history.end(13_000).property(createNodesChecker, 'lost-writes');
}

const VIEWS_WITHOUT_VALUE = [{ values: [8] }, { values: [8] }, { values: [8] }];

it('exempts and counts a lost value that only the killed node had', () => {
  const result = checkLostWrites({ killedAtMs: 300, finalViews: VIEWS_WITHOUT_VALUE });
  expect(result).toMatchObject({ verdict: 'valid', judged: 1, details: { goneWithNodes: 1 } });
  expect(result.reason).toContain('n1');
  expect(result.reason).toMatchInlineSnapshot(
    `"every member had all 1 acknowledged value at the end; 1 acknowledged value was lost with n1, which went down before replicating it"`,
  );
});

it.each([
  ['another node had it, which ran on', { killedAtMs: 300, deliveredAtMs: 200, finalViews: VIEWS_WITHOUT_VALUE }],
  ['a node still has it', { killedAtMs: 300, finalViews: [{ values: [8] }, { values: [8] }, { values: [7, 8] }] }],
  ['it was acknowledged long before', { killedAtMs: 1500, finalViews: VIEWS_WITHOUT_VALUE }],
])('does not exempt a lost value if %s', (_, testCase) => {
  expect(checkLostWrites(testCase)).toMatchObject({ verdict: 'invalid', violations: 1 });
});

it('exempts a lost value if all nodes that had it were killed', () => {
  expect(
    checkLostWrites({ killedAtMs: 300, deliveredAtMs: 200, alsoKilled: ['n2'], finalViews: VIEWS_WITHOUT_VALUE })
      .verdict,
  ).toBe('valid');
});

it("accepts a counter with or without a killed node's last increment", () => {
  const read = (value: number, killedAtMs: number) =>
    checkLostWrites({ workload: 'g-counter', killedAtMs, finalViews: [{ value }, { value }, { value }] }).verdict;
  expect([read(8, 300), read(15, 300), read(8, 1500), read(7, 300)]).toEqual(['valid', 'valid', 'invalid', 'invalid']);
});

describe('a value that n1 acknowledges at 2 s', () => {
  const channel = { name: 'node', role: 'dissemination', bounds: { convergenceMs: BOUND_MS } };
  const cluster = (options: Partial<TestOptions> = {}) => new Scenario({ channels: [channel], ...options });
  const crashAt = (atMs: number, options?: Partial<TestOptions>) =>
    cluster(options).member('n1', atMs, 'crash').finish();
  const byzantine = {
    id: 'b',
    type: 'byzantine',
    targets: ['n2'],
    channel: 'node',
    behaviour: 'forge',
    atMs: 0,
    untilMs: 90,
  } as const;

  it.each<readonly [string, boolean, () => Scenario, ValueHolder[]]>([
    ['n1 is still running', true, () => cluster({ members: ['n1'], channels: [{ ...channel, bounds: {} }] }), []],
    ['n1 runs to the end', true, () => cluster({ channels: [{ ...channel, bounds: {} }] }).finish(), []],
    ['n1 runs for the bound', true, () => crashAt(3000), []],
    ['n1 crashes within the bound', false, () => crashAt(2999), []],
    ['n1 was down by then', false, () => crashAt(1000), []],
    ['there is no bound', false, () => crashAt(9000, { channels: [{ ...channel, bounds: {} }] }), []],
    ['loss restarts the bound', false, () => crashAt(3000, { faults: [loss(2100, 2200)] }), []],
    [
      'the downtime of n2 restarts the bound',
      false,
      () => crashAt(3000).member('n2', 2100, 'crash').up('n2', 2200),
      [],
    ],
    ['n1 had it a bound before its crash', true, () => crashAt(2500), [{ member: 'n1', time: 1.5e9 }]],
    [
      'only a Byzantine member had it too',
      false,
      () => crashAt(2500, { faults: [byzantine] }),
      [{ member: 'n2', time: 2.1e9 }],
    ],
    [
      'all members crash after the bound',
      false,
      () => crashAt(3500).member('n2', 3500, 'crash').member('n3', 3500, 'crash'),
      [],
    ],
  ])('if %s, it must survive: %s', (_, expected, build, holders) => {
    const context = build().replay();
    const results = context.channels.map((checked) => {
      const obligation = new DurabilityObligation(context, checked);
      for (const holder of holders) obligation.recordHolder(7, holder);
      return obligation.mustSurvive({ member: 'n1', time: 2e9 }, 7);
    });
    expect(results).toEqual([expected]);
  });
});
