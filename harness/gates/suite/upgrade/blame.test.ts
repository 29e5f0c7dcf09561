import { expect, it } from 'vitest';
import { split } from '../../../util/rng.ts';
import { pairsNeeded } from './blame.ts';
import type { Failure, PathRun } from './path-run.ts';
import { resultOfPath } from './phase-results.ts';
import { exitCodeOfUpgrade } from './result.ts';

const PLACE = { phase: 'full-stop', position: 4, step: 'step 3', text: 'text', evidence: [], fraction: 1 } as const;
const CRASH: Failure = { ...PLACE, source: 'crash', form: 'crash' };
const SPLIT: Failure = { ...PLACE, source: 'step', form: 'step' };
const lost = (fraction: number): Failure => ({ ...PLACE, source: 'checkpoint', form: 'lost-writes', fraction });

function runWith(failures: readonly Failure[]): PathRun {
  const stop = failures.find(({ source }) => source !== 'checkpoint');
  const phases = new Map([[PLACE.phase, { isComplete: !stop, checkpoints: 1, expected: 9, found: 9 }]]);
  const stoppedAt = stop?.position ?? Infinity;
  return { failures, phases, stoppedAt, hasReadAtStop: stop === SPLIT, length: 8, unknown: [] };
}

type Draw = (run: number) => readonly Failure[];

function gate(upgrade: Draw, control: Draw) {
  const runs = { upgrade: [] as PathRun[], control: [] as PathRun[] };
  for (let pairs: number | undefined = 1; pairs !== undefined; pairs = pairsNeeded(runs, () => false))
    for (let run = runs.upgrade.length; run < pairs; run++) {
      runs.upgrade.push(runWith(upgrade(run)));
      runs.control.push(runWith(control(run)));
    }
  const result = resultOfPath({ name: 'path', phases: [PLACE.phase] }, runs, {});
  return { ...result.phases[0], pairs: result.pairs, exitCode: exitCodeOfUpgrade(result) };
}

it.each<[string, Failure[], Failure[], string, number, number]>([
  ['nothing fails', [], [], 'passed', 1, 0],
  ['only the old build crashes', [], [CRASH], 'passed', 1, 0],
  ['both lose everything', [lost(1)], [lost(1)], 'passed', 1, 0],
  ['the upgrade loses one value', [lost(0.01)], [], 'failed', 3, 1],
  ['the upgrade loses more', [lost(0.7)], [lost(0.6)], 'failed', 3, 1],
  ['neither forms again', [SPLIT], [SPLIT], 'not tested', 1, 2],
  ['neither forms again, and only the upgrade crashes', [CRASH], [SPLIT], 'failed', 3, 1],
  ['neither forms again, and only the upgrade loses its files', [SPLIT, lost(1)], [SPLIT], 'failed', 3, 1],
  ['the control does not get to the loss', [lost(1)], [CRASH], 'not tested', 3, 2],
])('%s', (_, upgrade, control, status, pairs, exitCode) => {
  expect(
    gate(
      () => upgrade,
      () => control,
    ),
  ).toMatchObject({ status, pairs, exitCode });
});

it('blames a break that ends its runs in different ways', () => {
  expect(
    gate(
      (run) => [run === 1 ? SPLIT : CRASH],
      () => [],
    ),
  ).toMatchObject({ status: 'failed', pairs: 3 });
});

it('blames a crash of every other run, and flags one that does not recur', () => {
  expect(
    gate(
      (run) => (run % 2 ? [] : [CRASH]),
      () => [],
    ),
  ).toMatchObject({ status: 'failed', pairs: 6 });
  expect(
    gate(
      (run) => (run ? [] : [CRASH]),
      () => [],
    ),
  ).toMatchObject({ status: 'passed', isFlaky: true, pairs: 6 });
});

it.each([0.1, 0.3, 0.5, 0.7, 0.9])('rarely blames what both builds have with a probability of %s', (p) => {
  const random = split('blame', String(p));
  for (const failure of [() => CRASH, () => lost(random.next())]) {
    const draw = () => (random.next() < p ? [failure()] : []);
    const blamed = Array.from({ length: 2000 }, () => gate(draw, draw)).filter(({ status }) => status === 'failed');
    expect(blamed.length / 2000).toBeLessThan(0.03);
  }
});

it('leaves a split open if the old build crashes before it', () => {
  expect(
    gate(
      () => [SPLIT],
      () => [CRASH],
    ),
  ).toMatchObject({ status: 'not tested', isOpen: true });
});
