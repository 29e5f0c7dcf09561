/**
 * The director and the checkers on a fake real system in virtual time, whose processes hang, start slowly, or cannot
 * read their keys.
 */
import { describe, expect, test } from 'vitest';
import { fieldsOf } from '../../../domain/facts/data-fields.ts';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { evidenceOf, harmOf, titleOf } from '../../../domain/model/results/harm.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { lineProblem } from '../../run/store/history-validation.ts';
import { type Flaws, HEAL_MS, LOG, MS, planFor, RESTART_MS, run } from './fake-system.testkit.ts';

const eventsOf = (lines: readonly HistoryLine[], member: string): string[] =>
  lines.flatMap((line) =>
    (line.type === 'process' || line.type === 'member') && line.member === member ? line.event : [],
  );

const NEVER = Number.POSITIVE_INFINITY;

describe('a restarted process that never responds', () => {
  const flaws = { killed: ['n2'], restartMs: NEVER };

  test("violates responsiveness alone, with the adapter's error and the end of its log", () => {
    const { invalid, unknown, property } = run(flaws);
    expect({ invalid, unknown }).toEqual({ invalid: ['responsiveness'], unknown: [] });
    const { forms, witness } = property('responsiveness');
    expect(forms).toMatchObject([{ form: 'never', count: 1 }]);
    expect(witness?.lines).toMatchObject([
      { event: 'start', member: 'n2', time: RESTART_MS * MS },
      { event: 'error', call: 'view', error: 'connection from port 40000 refused' },
      { event: 'state', log: LOG, ports: [7946] },
    ]);
    expect(fieldsOf(witness?.lines[1]).count).toBeGreaterThan(20);
    expect(evidenceOf(witness).join('\n')).toMatch(/n1, n3 did not hear from it.*port 40000.*7946.*data\/LOCK$/s);
  });

  test('has not crashed', () => {
    const { properties, property, lines } = run(flaws);
    expect(property('no-crash').verdict).toBe('valid');
    expect(JSON.stringify(properties)).not.toMatch(/n2 (crashed|is down)|down since/);
    expect(eventsOf(lines, 'n2').join(' ')).toBe('start up crash start error state stop');
    expect(lines.flatMap((line) => (line.type === 'process' && lineProblem(line)) || [])).toEqual([]);
  });

  test('may be listed as alive by its peers, which shows that it rejoined', () => {
    const { invalid, unknown, property } = run({ ...flaws, rejoins: true });
    expect({ invalid, unknown }).toEqual({ invalid: ['responsiveness'], unknown: [] });
    for (const name of ['convergence', 'detection']) expect(property(name).verdict).toBe('valid');
    expect(property('responsiveness').witness?.summary).toContain('n1, n3 saw it rejoin');
  });
});

test('a member that stops responding permanently violates responsiveness, and its peers may mark it dead', () => {
  const { invalid, unknown, property } = run({ silence: [3000, NEVER] });
  expect({ invalid, unknown }).toEqual({ invalid: ['responsiveness'], unknown: [] });
  expect(property('responsiveness').forms).toMatchObject([{ form: 'stopped' }]);
  expect(property('responsiveness').witness?.lines[0]).toMatchObject({ member: 'n2', time: 3000 * MS });
});

test('peers that mark a responding member dead still violate accuracy', () => {
  expect(run({ falsePositiveAtMs: 3500 }).invalid).toEqual(['accuracy']);
});

test.each<[string, Flaws, number]>([
  ['a start that outlasts the deadline', { killed: ['n2'], restartMs: 16_000 }, RESTART_MS + 16_000],
  ['a silence that outlasts the load', { silence: [HEAL_MS - 100, HEAL_MS + 5000] }, HEAL_MS + 5000],
])('the run waits for %s, which is within the bound', (_, flaws, respondsAtMs) => {
  const { property, finalsMs } = run(flaws);
  for (const name of ['responsiveness', 'convergence', 'no-crash']) expect(property(name).verdict).toBe('valid');
  expect(finalsMs[0]).toBeGreaterThan(respondsAtMs);
});

test('a short silence is recorded, and is no violation', () => {
  const { invalid, unknown, lines } = run({ silence: [3000, 3400] });
  expect({ invalid, unknown }).toEqual({ invalid: [], unknown: [] });
  expect(eventsOf(lines, 'n2').join(' ')).toBe('start up unresponsive error responsive stop');
});

test('without a running majority, a process that does not respond may be waiting for its peers', () => {
  const flaws = { killed: ['n2'], restartMs: NEVER };
  const plan = planFor(flaws);
  const forever = { ...plan.faults[0], id: 'kill-2', targets: ['n1', 'n3'], restart: 'never' } as PlannedFault;
  const { property } = run(flaws, { ...plan, faults: [...plan.faults, forever] });
  expect(property('responsiveness')).toMatchObject({ verdict: 'unknown', violations: 0 });
});

describe('keys that cannot be read at the first final read', () => {
  test('are read again, and the run is valid if they recover', () => {
    const { invalid, unknown, finalsMs } = run({ unreadableUntilMs: HEAL_MS + 4000 });
    expect({ invalid, unknown }).toEqual({ invalid: [], unknown: [] });
    expect(finalsMs[0]).toBeLessThan(HEAL_MS + 4000);
    expect(finalsMs.at(-1)).toBeGreaterThan(HEAL_MS + 4000);
  });

  test.each([[[]], [['n2']]])('are a violation once the bound has passed (killed: %j)', (killed) => {
    const { property, properties, finalsMs } = run({ killed, unreadableUntilMs: NEVER });
    expect(property('final-availability')).toMatchObject({ verdict: 'invalid', forms: [{ form: 'unreadable' }] });
    expect(JSON.stringify(properties)).not.toContain('too soon');
    // The pauses between the reads grow.
    expect(finalsMs.length).toBeLessThan(12);
  });
});

test('equal member lists with different values are reported and ranked as data', () => {
  const convergence = run({ hasStaleReplica: true }).property('convergence');
  expect(convergence).toMatchObject({ verdict: 'invalid', reason: expect.stringMatching(/^data still differed/) });
  expect(convergence.witness?.summary).toContain('different data');
  expect([harmOf(convergence), titleOf(convergence)]).toEqual(['data', expect.stringMatching(/^data/)]);
});

test('a claim of convergence implies refutation, unless the plan may overload the system', () => {
  const flaws = { falsePositiveAtMs: 3000 };
  expect(run(flaws).property('refutation')).toMatchObject({ verdict: 'valid', judged: 2 });
  expect(() => run(flaws, { ...planFor(flaws), mayOverload: true }).property('refutation')).toThrow();
});
