/** n1 applies a version at 3 s, and all views are equal after a pause at 9 s. The bound is 2 s. */
import { expect, it } from 'vitest';
import { claim, MEMBERS } from '../../../domain/facts/history.testkit.ts';
import { outcomeOf, pause, Scenario } from '../common/scenario.testkit.ts';
import { createConvergenceChecker } from './convergence.ts';

const apply = (run: Scenario, atMs: number, member: string, version = 'v2', deleted?: true) =>
  run.observe(atMs, member, 'map', { kind: 'apply', key: 'k', version, deleted });

function polls(run: Scenario): void {
  for (let round = 3; round < 9; round++)
    for (const member of MEMBERS) run.view(round * 1000, member, round, 'map', member);
}

const write = (run: Scenario, atMs: number) =>
  run.invoke(atMs, 'n1', 'register', 'map', 'write', { key: 'k', value: atMs });

it.each<[string, string, (run: Scenario) => unknown, true?]>([
  ['gets it in time', 'valid', (run) => apply(run, 4900, 'n3')],
  ['gets it after the bound', 'late', (run) => apply(run, 5100, 'n3')],
  ['gets it only after the next fault', 'late', (run) => apply(run, 9600, 'n3')],
  ['has it in the end, but never reported it', 'valid', () => {}],
  ['lacks a tombstone for a key that it never had', 'valid', (run) => apply(run, 9600, 'n3', 'v2', true), true],
  ['keeps a deleted value', 'late', (run) => apply(apply(run, 2900, 'n3', 'v1'), 9600, 'n3', 'v2', true), true],
  ['keeps another digest', 'late', polls],
  ['has another digest while clients write', 'valid', (run) => [polls(run), write(run, 4500), write(run, 6500)]],
])('if a member %s, convergence is %s', (_, outcome, amend, deleted) => {
  const channel = { name: 'map', role: 'map', converges: true, bounds: { convergenceMs: 2000 } };
  const run = new Scenario({
    channels: [{ ...channel, claims: [claim('convergence')] }],
    faults: [pause('n3', 9000, 9500)],
  });
  write(run, 3000);
  for (const member of ['n1', 'n2']) apply(run, 3000, member, 'v2', deleted);
  amend(run);
  for (const member of MEMBERS) run.view(11_000, member, 20, 'map', 'same', { k: ['v2', 3000] });
  expect(outcomeOf(run.finish(11_000).check(createConvergenceChecker)[0])).toBe(outcome);
});
