import { expect, it } from 'vitest';
import { type ExitReason, formatExitReason } from '../../../domain/model/recorded/exit-reason.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, outcomeOf, pause, Scenario } from '../common/scenario.testkit.ts';
import { createNoCrashChecker } from './no-crash.ts';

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

it('counts every start', () => {
  expect(check(crash(planned()).up('n3', 6000))).toEqual({
    name: 'no-crash',
    verdict: 'valid',
    reason: 'no member crashed (4 starts)',
    judged: 4,
    violations: 0,
  });
});

it('takes an exit after a stop as one at the next start', () => {
  expect(outcomeOf(check(crash(cluster().member('n3', 3000, 'leave').member('n3', 4000, 'stop'))))).toBe('at-start');
});

it('is a missed time bound only if hearsay ended every process for a timeout', () => {
  expect(check(crash(cluster(), 5000, { cause: 'timeout', ...UNEXPECTED })).isLate).toBeUndefined();
  const mixed = check(crash(cluster(), 5000, { cause: 'timeout' }).member('n2', 6000, 'crash'));
  expect([mixed.reason, mixed.violations, mixed.isLate]).toEqual(['2 of 3 members crashed', 2, undefined]);
});

it.each([
  ['n3', 5000, 'crashed with the new version'],
  ['n3', 5001, 'crashed'],
  ['n2', 5000, 'crashed'],
])('after an upgrade of %s at %i ms, n3 %s', (target, atMs, text) => {
  const run = cluster({
    id: 'r',
    type: 'restart',
    targets: [target],
    restart: 'with-state',
    graceMs: 100,
    version: 'new',
    atMs,
    untilMs: 6000,
  });
  expect(check(crash(run, 5000, UNEXPECTED)).witness?.summary).toBe(`n3 ${text} at 5.000 s: unexpected: panic`);
});

it.each([
  [3999, ['member']],
  [4000, ['member', 'process']],
])('cites only the state of the last second before a crash at 5 s: at %i ms, %j', (atMs, types) => {
  const run = cluster().add({
    type: 'process',
    time: atMs * 1e6,
    member: 'n3',
    life: 1,
    event: 'state',
    log: ['panic'],
  });
  expect(check(crash(run)).witness?.lines).toMatchObject(types.map((type) => ({ type })));
});

it.each([
  ['n3', 'join', 5000, 1, 0],
  ['n3', 'join', 5500, 0, 0],
  ['n3', 'join', 6000, 1, 0],
  ['n3', 'leave', 5000, 0, 1],
  ['n2', 'leave', 5000, 0, 0],
] as const)(
  'if n3 is stopped from 5 to 6 s, and %s is refused a %s at %i ms, %i starts and %i stops failed',
  (member, action, atMs, starts, stops) => {
    const run = cluster().member('n3', 4000, 'leave').member('n3', 5000, 'stop').up('n3', 6000, 2);
    run
      .observe(atMs, member, 'p', { kind: 'refusal', action, error: 'denied' })
      .observe(100, 'n1', 'p', { kind: 'refusal', action: 'leave', error: 'denied' });
    expect(run.finish().amounts(createNoCrashChecker)).toEqual([
      ['failed_starts', starts, 4],
      ['failed_stops', stops, 1],
    ]);
  },
);
