import { expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, loss, pause, Scenario } from '../common/scenario.testkit.ts';
import { detectionDueMs, whyNoDetectionRequired } from './planned-detection.ts';

/** The bound is 2 s. */
function why(faults: readonly PlannedFault[], reportsLives = true, cluster = 'sim'): string {
  const channels = [{ name: 'p', role: 'membership', claims: [claim('detection')], bounds: { detectionMs: 2000 } }];
  const context = { ...new Scenario({ members: ['n1', 'n2'], channels, faults }).context(), cluster };
  return context.channels.map((channel) => whyNoDetectionRequired(context, channel, reportsLives) ?? 'required').join();
}

const CRASH = kill(['n2'], 5000, 7000);
const noSeeds = (untilMs: number): PlannedFault => ({
  id: 'd',
  type: 'discovery',
  mode: 'empty',
  targets: ['n1'],
  atMs: 0,
  untilMs,
});

it.each<readonly [string, string, PlannedFault[]]>([
  ['a pause', 'no crash planned', [pause('n2', 1000, 9000)]],
  [
    'a planned restart',
    'no crash planned',
    [{ id: 'r', type: 'restart', targets: ['n2'], restart: 'with-state', graceMs: 100, atMs: 1000, untilMs: 9000 }],
  ],
  ['a crash as long as the bound', 'required', [CRASH]],
  ['a shorter crash', 'no member was down that long', [kill(['n2'], 5000, 6999)]],
  ['a crash that the heal cuts short', 'no member was down that long', [kill(['n2'], 9000, 12_000)]],
  ['a crash during total loss', 'other faults extended it', [CRASH, loss(5000, 6000, 1)]],
  ['an observer that crashes before the deadline', 'no observer', [CRASH, kill(['n1'], 6999, 7100)]],
  ['an observer that crashes at the deadline', 'required', [CRASH, kill(['n1'], 7000, 7100)]],
  ['an observer that has just restarted', 'no observer', [CRASH, kill(['n1'], 2900, 3001)]],
  ['an observer that restarted a bound ago', 'required', [CRASH, kill(['n1'], 2900, 3000)]],
  ['a target that has just restarted', 'no observer', [CRASH, kill(['n2'], 2900, 3001)]],
  ['seeds that were just missing', 'no observer', [CRASH, noSeeds(3001)]],
  ['seeds that were missing a bound ago', 'required', [CRASH, noSeeds(3000)]],
])('%s: %s', (_, expected, faults) => {
  expect(why(faults)).toContain(expected);
});

it('takes a lost life as permanently down only if views have lives', () => {
  const faults = [kill(['n2'], 5000, 5100, 'without-state')];
  expect(why(faults, true)).toBe('required');
  expect(why(faults, false)).toContain('no member was down that long');
});

it('needs a margin on a real cluster', () => {
  expect(why([kill(['n2'], 5000, 8499)], true, 'local')).toContain('no member was down that long');
  expect(why([kill(['n2'], 5000, 8500)], true, 'local')).toBe('required');
});

/** The bound is 2 s, the heal is at 10 s, and the run ends 5 s later. */
function planned(faults: readonly PlannedFault[], plan: Partial<Plan> = {}) {
  const channels = [{ name: 'p', role: 'membership', bounds: { detectionMs: 2000 } }];
  const context = new Scenario({ members: ['n1', 'n2'], channels, faults }, plan).context();
  return [context, context.channels[0] as CheckedChannel] as const;
}

const TOO_SHORT = 'the detection bound is 2 s, and no member was down that long';
const NO_OBSERVER = 'the detection bound is 2 s, and no observer of the crashed member was up that long';
const byzantine = (target: string): PlannedFault => ({
  id: 'b',
  type: 'byzantine',
  channel: 'p',
  behaviour: 'lie',
  targets: [target],
  atMs: 0,
  untilMs: 9000,
});
const starting = (n1: number, n2: number): Partial<Plan> => ({
  members: [
    { name: 'n1', startAtMs: n1 },
    { name: 'n2', startAtMs: n2 },
  ],
});

it.each<readonly [string, string | undefined, PlannedFault[], Partial<Plan>]>([
  ['a Byzantine target', 'no crash planned', [CRASH, byzantine('n2')], {}],
  ['a Byzantine observer', NO_OBSERVER, [CRASH, byzantine('n1')], {}],
  [
    'an observer outside the liveness core',
    NO_OBSERVER,
    [CRASH],
    { closing: { core: ['n2'], healAtMs: 10_000, pollEveryMs: 100, deadlineMs: 5000 } },
  ],
  ['an observer that started a bound ago', undefined, [CRASH], starting(3000, 0)],
  ['an observer that has just started', NO_OBSERVER, [CRASH], starting(3001, 0)],
  ['a target that has just started', NO_OBSERVER, [CRASH], starting(0, 3001)],
  ['a crash right after the start', undefined, [kill(['n2'], 500, 2500)], {}],
  [
    'a late start of a third member',
    undefined,
    [CRASH],
    { members: [...(starting(0, 0).members ?? []), { name: 'n3', startAtMs: 4000 }] },
  ],
  ['an observer that was paused', undefined, [CRASH, pause('n1', 3500, 4000)], {}],
  ['an observer that was removed long ago', NO_OBSERVER, [CRASH, kill(['n1'], 100, 200, 'never')], starting(0, 1)],
  ['seeds that are missing from just before the crash', NO_OBSERVER, [CRASH, { ...noSeeds(5000), atMs: 4999 }], {}],
  ['a lost life a bound before the end', undefined, [kill(['n2'], 13_000, 13_100, 'without-state')], {}],
  ['a lost life after that', TOO_SHORT, [kill(['n2'], 13_001, 13_100, 'without-state')], {}],
])('with %s, the reason is: %s', (_, expected, faults, plan) => {
  expect(whyNoDetectionRequired(...planned(faults, plan), true)).toBe(expected);
});

it('takes only a graceful removal as permanent if views have no lives', () => {
  const removal: PlannedFault = { id: 'r', type: 'remove', targets: ['n2'], graceMs: 100, atMs: 9000, untilMs: 10_000 };
  expect(whyNoDetectionRequired(...planned([removal]), false)).toBeUndefined();
  expect(whyNoDetectionRequired(...planned([kill(['n2'], 9000, 10_000, 'never')]), false)).toBe(TOO_SHORT);
});

it('requires a detection if seeds are missing only from the crash on', () => {
  const faults = [kill(['n2'], 5000, 9000), { ...noSeeds(5100), atMs: 5000 }];
  expect(whyNoDetectionRequired(...planned(faults), true)).toBeUndefined();
});

it.each<readonly [string, number, PlannedFault[]]>([
  ['no other fault', 7000, []],
  ['total loss until 6 s', 8000, [loss(4000, 6000, 1)]],
  ['a pause of the target', 7000, [pause('n2', 4000, 6000)]],
])('with %s, a crash at 5 s must be detected by %i ms', (_, dueMs, others) => {
  expect(detectionDueMs(...planned([CRASH, ...others]), CRASH, 'n2')).toBe(dueMs);
});
