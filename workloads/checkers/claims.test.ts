import { expect, it } from 'vitest';
import { claim, type TestChannel } from '../../harness/facts/history.testkit.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import {
  claimOf,
  conclude,
  convergenceBoundMs,
  type Findings,
  faultFreeSince,
  NOTHING_CHECKED,
  unplannedLosses,
  whyIncomplete,
} from './claims.ts';
import { Exemptions } from './exemptions.ts';
import { kill, loss, Scenario } from './scenario.testkit.ts';

const cluster = (...faults: PlannedFault[]) => new Scenario({ channels: [], faults, conditions: { schedulingMs: 50 } });
const located = (member: string) => [
  { members: [member], time: 1e9, form: 'lost' as const, witness: { summary: member, lines: [] } },
];

it.each<[findings: Partial<Findings>, exempt: string[], verdict: string, isOpen?: true]>([
  [{}, [], 'unknown'],
  [{ checked: 1 }, [], 'valid'],
  [{ checked: 1, missing: 'cut short' }, [], 'unknown'],
  [{ violations: 1, missing: 'cut short', inapplicable: 'no writes' }, [], 'invalid'],
  [{ inapplicable: 'no writes' }, [], 'not-applicable'],
  [{ inapplicable: 'too late', hasUncheckedCases: true }, [], 'not-applicable', true],
  [{ checked: 1 }, ['n1'], 'not-applicable'],
  [{ violations: 1 }, ['n1'], 'not-applicable'],
  [{ violations: 1, located: located('n1') }, ['n1'], 'not-applicable'],
  [{ violations: 1, located: located('n2') }, ['n1'], 'invalid'],
])('concludes from findings (case %#)', (findings, members, verdict, isOpen) => {
  const exemptions = new Exemptions([{ why: 'documented', members, fromMs: 0 }]);
  const claimed = { property: 'x', channel: 'p', strength: 'guaranteed', rate: 0, exemptions } as const;
  const result = conclude(claimed, { ...NOTHING_CHECKED, isLate: true, ...findings });
  expect([result.verdict, result.isOpen, result.isLate]).toEqual([verdict, isOpen, verdict === 'invalid' || undefined]);
});

it.each<readonly [string | undefined, (run: Scenario) => Scenario]>([
  ['the history is truncated', (run) => run],
  ['the run was interrupted', (run) => run.end(1000, 'interrupted')],
  ['the run ended before the faults were healed', (run) => run.end(1000)],
  ['the run ended before its final reads', (run) => run.phase(500, 'heal').end(1000)],
  [undefined, (run) => run.finish()],
])('tells why a history is incomplete: %s', (expected, build) => {
  expect(whyIncomplete(build(cluster()).replay())).toBe(expected);
});

it.each<readonly [string, number, () => Scenario]>([
  ['there is no heal', Infinity, cluster],
  ['there is no fault', 0, () => cluster().finish()],
  ['a fault ends', 2050, () => cluster(loss(1000, 2000)).finish()],
  ['a member crashes', 3000, () => cluster().member('n1', 3000, 'crash').finish()],
  [
    'a member restarts after its fault',
    4000,
    () =>
      cluster(kill(['n1'], 1000, 2000))
        .member('n1', 1000, 'crash')
        .up('n1', 4000)
        .finish(),
  ],
  [
    'a member that left stops after the final reads',
    0,
    () =>
      cluster().member('n1', 1000, 'leave').phase(10_000, 'heal').phase(11_000, 'final').member('n1', 11_001, 'stop'),
  ],
])('if %s, the run is fault-free from %d ms', (_, expectedMs, build) => {
  expect(faultFreeSince(build().replay())).toBe(expectedMs * 1e6);
});

it('counts a life as lost without a plan only if it ended permanently', () => {
  const run = new Scenario({ channels: [], conditions: { livesLost: ['n1'] } });
  for (const member of run.members) run.member(member, 1000, 'crash');
  expect(unplannedLosses(run.up('n2', 2000).finish().replay())).toEqual(['n3']);
});

it.each([
  [500, [500, 1500, 1000]],
  [undefined, [undefined, undefined, 1000]],
])('adds a membership bound of %s ms to those of the protocols that depend on it', (convergenceMs, expected) => {
  const channels: TestChannel[] = [
    { name: 'swim', role: 'membership', bounds: convergenceMs === undefined ? {} : { convergenceMs } },
    ...['map', 'consensus'].map((role) => ({ name: role, role, bounds: { convergenceMs: 1000 } })),
  ];
  const context = new Scenario({ channels }).context();
  expect(context.channels.map((channel) => convergenceBoundMs(context, channel))).toEqual(expected);
});

it.each([
  ['accuracy', ['n1']],
  ['ghosts', ['n1', 'n2']],
  ['service', []],
])('exempts silent processes from %s: %j', (property, expected) => {
  const context = new Scenario({ channels: [{ name: 'p', role: 'membership', claims: [claim(property)] }] })
    .add({ type: 'process', time: 2e9, member: 'n1', life: 1, event: 'unresponsive', since: 1e9 })
    .member('n2', 2500, 'crash')
    .add({ type: 'process', time: 3e9, member: 'n2', life: 2, event: 'start' })
    .finish()
    .replay();
  const exemptions = context.channels.flatMap((channel) => claimOf(context, channel, property)?.exemptions.list ?? []);
  expect(exemptions.flatMap(({ members = [] }) => members)).toEqual(expected);
});
