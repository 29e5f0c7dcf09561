import { expect, it } from 'vitest';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import { parseScope, scopeLabel } from './scope.ts';

it.each<[string, object, string]>([
  ['during:loss', { kind: 'during', fault: 'loss' }, 'during=loss'],
  ['after:loss', { kind: 'after', fault: 'loss' }, 'after=loss'],
  ['after:load', { kind: 'after', fault: undefined }, 'after=load'],
  ['idle', { kind: 'phase' }, 'phase=idle'],
  ['register', { kind: 'part', name: 'register' }, 'workload=register'],
  ['swim.ping', { kind: 'part', name: 'swim' }, 'channel=swim.ping'],
  ['during', { kind: 'part', name: 'during' }, 'channel=during'],
  ['a:b', { kind: 'part', name: 'a:b' }, 'channel=a:b'],
])('the scope %s is %j, and is shown as %s', (text, scope, label) => {
  expect([parseScope(text), scopeLabel(text, testPlan())]).toEqual([scope, label]);
});
