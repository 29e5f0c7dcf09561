import { expect, it } from 'vitest';
import { type ExitReason, formatExitReason } from '../../harness/model/exit-reason.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { createNoCrashChecker } from './no-crash.ts';
import { kill, outcomeOf, pause, Scenario } from './scenario.testkit.ts';

const cluster = (...faults: PlannedFault[]) => new Scenario({ channels: [], faults });
/** The plan kills n3 at 5 s. */
const planned = () => cluster(kill(['n3'], 5000, 6000), kill(['n3'], 8000, 9000));
const crash = (run: Scenario, atMs = 5000, reason: Partial<ExitReason> = {}) =>
  run.event(atMs, 'n3', 'crash', { reason: formatExitReason({ detail: 'panic', ...reason }) });
const UNEXPECTED = { isUnexpected: true };
const check = (run: Scenario) => run.finish().property(createNoCrashChecker, 'no-crash');

it.each<readonly [string, string, () => Scenario]>([
  ['as planned', 'valid', () => crash(planned())],
  ['before the planned kill', 'bystander', () => crash(planned(), 4999)],
  ['unexpectedly', 'bystander', () => crash(planned(), 5000, UNEXPECTED)],
  ['although only a pause is planned', 'bystander', () => crash(cluster(pause('n3', 1000, 2000)))],
  ['after a pause', 'fault-target', () => crash(cluster().member('n3', 1000, 'pause'))],
  ['after a restart', 'fault-target', () => crash(crash(planned()).up('n3', 6000), 7000, UNEXPECTED)],
  ['while it starts', 'at-start', () => crash(crash(planned()), 6000, UNEXPECTED)],
  ['while it leaves', 'at-shutdown', () => crash(cluster().member('n3', 4000, 'leave'))],
  ['because its cluster shuts it down', 'valid', () => crash(cluster(), 5000, { cause: 'downed' })],
  ['after a disk error', 'valid', () => crash(cluster(), 5000, { cause: 'disk' })],
  ['in a deadlock', 'deadlock', () => crash(cluster(), 5000, { cause: 'deadlock' })],
  ['in a busy loop', 'busy-loop', () => crash(cluster(), 5000, { cause: 'busy-loop' })],
  ['for a missed deadline', 'unresponsive', () => crash(cluster(), 5000, { cause: 'timeout' })],
])('if a member exits %s: %s', (_, expected, build) => {
  const result = check(build());
  expect(outcomeOf(result)).toBe(expected);
  expect(result.isLate === true).toBe(expected === 'unresponsive');
});

it('is unknown if no member started', () => {
  expect(check(new Scenario({ channels: [], members: [] })).verdict).toBe('unknown');
});

it.each([
  ['new', 'the new version'],
  ['old', 'the old version after the rollback'],
] as const)('names the %s version if it does not start', (version, text) => {
  const run = cluster({
    id: 'r',
    type: 'restart',
    targets: ['n3'],
    restart: 'with-state',
    graceMs: 100,
    version,
    atMs: 5000,
    untilMs: 6000,
  });
  expect(check(crash(crash(run), 6000, UNEXPECTED))).toMatchObject({
    judged: 3,
    reason: '1 of 3 members crashed',
    witness: { summary: `n3 could not start ${text} at 6.000 s: unexpected: panic` },
  });
});

it('counts failed starts and stops', () => {
  const run = crash(crash(planned().member('n3', 4000, 'leave')), 6000, UNEXPECTED)
    .observe(100, 'n1', 'p', { kind: 'refusal', action: 'join', error: 'denied' })
    .member('n2', 7000, 'leave')
    .member('n2', 8000, 'stop');
  expect(run.finish().amounts(createNoCrashChecker)).toEqual([
    ['failed_starts', 2, 4],
    ['failed_stops', 1, 2],
  ]);
  expect(cluster().finish().amounts(createNoCrashChecker)).toEqual([['failed_starts', 0, 3]]);
});
