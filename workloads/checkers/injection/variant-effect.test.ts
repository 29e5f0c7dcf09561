import { expect, test } from 'vitest';
import { TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import { createFaultEffectChecker } from './fault-effect.ts';

const window = { atMs: 1000, untilMs: 2000 };
const cuts = linksBetween(['n2'], ['n3']);
const BRIDGE: PlannedFault = { id: 'partition-1', type: 'partition', shape: 'bridge', cuts, ...window };
const LOSS: PlannedFault = { id: 'loss-1', type: 'loss', links: 'all', probability: 0.1, ...window };

interface Run {
  readonly variant?: number | null;
  readonly faults?: readonly PlannedFault[];
  readonly counts?: EffectCounts | null;
  readonly isInjected?: boolean;
}

function check({ variant = 5, faults = [BRIDGE], counts = {}, isInjected = true }: Run) {
  const history = new TestHistory({ channels: [], faults, ...(variant !== null && { variant: { number: variant } }) });
  const injected = isInjected ? faults : [];
  for (const { id, type } of injected) history.fault(window.atMs, id, type, 'start');
  for (const { id, type } of injected) history.fault(window.untilMs, id, type, 'end');
  if (counts !== null) history.add({ type: 'effects', time: 14e9, counts });
  return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
}

test('a variant that cuts only unused links is reported, and is no evidence of an effect', () => {
  expect(check({})).toMatchObject({
    verdict: 'not-applicable',
    reason: 'this variant of the partition cut only links that carried no messages',
    judged: 0,
    isOpen: true,
  });
});

test('only the faults that had an effect count as checked', () => {
  expect(check({ counts: { 'partition-1': [9, 9] } })).toMatchObject({ verdict: 'valid', judged: 1 });
  const withLoss = check({ faults: [BRIDGE, LOSS], counts: { 'loss-1': [90, 9] } });
  expect(withLoss).toMatchObject({ verdict: 'valid', judged: 1 });
  expect(withLoss.reason).toContain('partition-1 affected nothing');
});

test.each<readonly [string, Run]>([
  ['the run has no variant', { variant: null }],
  ['it is the first variant', { variant: 1 }],
  ['the partition let messages pass', { counts: { 'partition-1': [9, 0] } }],
  ['the partition was never injected', { isInjected: false }],
  ['nothing was counted', { counts: null }],
  ['the partition is a second fault', { faults: [{ ...BRIDGE, id: 'second-fault-1', origin: 'second-fault' }] }],
  ['no member had its role', { faults: [{ ...BRIDGE, found: { role: 'leader', members: [] } }] }],
  ['another fault had no effect either', { faults: [BRIDGE, LOSS] }],
])('the run stays unknown if %s', (_, run) => {
  expect(check(run).verdict).toBe('unknown');
});
