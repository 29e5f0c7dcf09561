import { expect, it } from 'vitest';
import { claim } from '../../harness/facts/history.testkit.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { whyNoDetectionRequired } from './planned-detection.ts';
import { kill, loss, pause, Scenario } from './scenario.testkit.ts';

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
