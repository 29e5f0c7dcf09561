import { expect, test } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { Scenario } from '../common/scenario.testkit.ts';
import { createFaultEffectChecker } from './fault-effect.ts';

/** Each letter is a fault on the leader: a `p`ause or a `k`ill. A capital one found n1. */
function check(letters: string, { isVacant = false, affected = 1 } = {}) {
  const faults = [...letters].map((letter, index): PlannedFault => {
    const members = /[PK]/.test(letter) ? ['n1'] : [];
    const atMs = 1000 * (index + 1);
    const fault = {
      id: `f${index + 1}`,
      atMs,
      untilMs: atMs + 400,
      targets: members,
      found: { role: 'leader', members },
    };
    return /p/i.test(letter) ? { ...fault, type: 'pause' } : { ...fault, type: 'kill', restart: 'with-state' };
  });
  const run = new Scenario({ channels: [{ name: 'p', role: 'membership' }], faults });
  run.observe(500, 'n1', 'p', { kind: 'roles', roles: ['leader'] });
  run.observe(1500, 'n1', 'p', { kind: 'roles', roles: [] });
  if (!isVacant) run.observe(9000, 'n2', 'p', { kind: 'roles', roles: ['leader'] });
  const counts = faults.flatMap(({ id, found }) => (found?.members.length ? [[id, [1, affected]]] : []));
  run.add({ type: 'effects', time: 14e9, counts: Object.fromEntries(counts) });
  return run.end(15_000).property(createFaultEffectChecker, 'fault-effect');
}

test('a repetition that finds no leader is skipped and named', () => {
  expect(check('PpP')).toMatchObject({
    verdict: 'valid',
    judged: 2,
    reason: 'all 2 faults took effect; skipped f2 (no member was leader)',
    details: { effects: [{}, { isSkipped: true }, {}] },
  });
  expect(check('PpPp').verdict).toBe('valid');
});

test.for([
  ['most repetitions find no leader', 'Ppp', {}],
  ['only another kind of fault finds one', 'PPk', {}],
  ['no member is ever the leader again', 'Pp', { isVacant: true }],
  ['the other repetitions have no effect', 'PpP', { affected: 0 }],
] as const)('the run is unknown if %s', ([, letters, options]) => {
  expect(check(letters, options).verdict).toBe('unknown');
});
