import { expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import { createFinalValuesChecker } from './final-values.ts';

it.each([
  { hasKeyPerMember: true, isGone: true, value: null, verdict: 'valid' },
  { hasKeyPerMember: true, isGone: true, value: 'old', verdict: 'invalid' },
  { hasKeyPerMember: true, isGone: false, value: null, verdict: 'invalid' },
  { hasKeyPerMember: undefined, isGone: true, value: null, verdict: 'invalid' },
] as const)("lets only a member's own key go with it: %j", ({ hasKeyPerMember, isGone, value, verdict }) => {
  const run = new Scenario({
    channels: [{ name: 'db', role: 'membership', hasKeyPerMember, claims: [claim('lost-writes')] }],
  });
  run.complete(110, run.invoke(100, 'n3', 'register', 'db', 'write', { key: 'n3', value: 'old' }), 'ok');
  run.complete(210, run.invoke(200, 'n3', 'register', 'db', 'write', { key: 'n3', value: 'new' }), 'ok');
  if (isGone) run.member('n3', 5000, 'crash');
  run
    .view(20_000, 'n1', 1, 'db', 'd', { values: { n3: 'new' } })
    .view(20_000, 'n2', 1, 'db', 'd', { values: { n3: value } });
  expect(run.finish().property(createFinalValuesChecker, 'lost-writes').verdict).toBe(verdict);
});
