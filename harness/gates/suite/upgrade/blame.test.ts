import { expect, it } from 'vitest';
import type { Phase } from '../../../../domain/model/plans/upgrade-phases.ts';
import { split } from '../../../../util/rng.ts';
import { priorityOf } from './blame.ts';
import type { Failure, PathRun } from './failure.ts';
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

const sending = (bandwidth: number, status = 'met'): PathRun => ({
  ...runWith([]),
  mixed: { place: PLACE, bandwidth, slos: [{ form: 'metric < 1', text: 'text', status }] },
});

type Draw = (run: number) => readonly Failure[] | PathRun;
const MAX_PAIRS = 16;

function resultOf(runs: Record<'upgrade' | 'control', PathRun[]>, failsOnFlaky = false) {
  const result = resultOfPath({ name: 'path', phases: [PLACE.phase] }, runs, {}, { failsOnFlaky });
  return { ...result.phases[0], pairs: result.pairs, exitCode: exitCodeOfUpgrade(result) };
}

function gate(upgrade: Draw, control: Draw, failsOnFlaky = false) {
  const runs = { upgrade: [] as PathRun[], control: [] as PathRun[] };
  const add = (to: PathRun[], drawn: ReturnType<Draw>) => to.push('failures' in drawn ? drawn : runWith(drawn));
  do {
    add(runs.control, control(runs.control.length));
    add(runs.upgrade, upgrade(runs.upgrade.length));
  } while (runs.upgrade.length < MAX_PAIRS && priorityOf(runs, () => false, failsOnFlaky));
  return resultOf(runs, failsOnFlaky);
}

const always = (drawn: ReturnType<Draw>) => () => drawn;
const once = (first: ReturnType<Draw>, later: ReturnType<Draw>) => (run: number) => (run ? later : first);

it.each<[string, ReturnType<Draw>, ReturnType<Draw>, string, number, number]>([
  ['nothing fails', [], [], 'passed', 1, 0],
  ['only the old build crashes', [], [CRASH], 'passed', 1, 0],
  ['both lose everything', [lost(1)], [lost(1)], 'passed', 2, 0],
  ['the upgrade loses one value', [lost(0.01)], [], 'failed', 4, 1],
  ['the upgrade loses more', [lost(0.7)], [lost(0.6)], 'failed', 4, 1],
  ['neither forms again', [SPLIT], [SPLIT], 'not tested', 2, 2],
  ['neither forms again, and only the upgrade crashes', [CRASH], [SPLIT], 'failed', 4, 1],
  ['neither forms again, and only the upgrade loses its files', [SPLIT, lost(1)], [SPLIT], 'failed', 4, 1],
  ['the control does not get to the loss', [lost(1)], [CRASH], 'not tested', 4, 2],
  ['the control crashes before the split', [SPLIT], [CRASH], 'not tested', 4, 2],
  ['the upgrade sends twice as much', sending(200), sending(100), 'failed', 4, 3],
  ['the upgrade sends less than that', sending(199), sending(100), 'passed', 1, 0],
  ['the upgrade misses an SLO', sending(1, 'missed'), sending(1), 'failed', 4, 3],
  ['both miss it', sending(1, 'missed'), sending(1, 'missed'), 'passed', 2, 0],
  ['both miss it, and the upgrade sends twice as much', sending(2, 'missed'), sending(1, 'missed'), 'failed', 4, 3],
  ['no control measures it', sending(1, 'missed'), sending(1, 'unknown'), 'not tested', 4, 2],
  [
    'the upgrade misses it and loses data',
    { ...sending(1, 'missed'), failures: [lost(1)] },
    sending(1),
    'failed',
    4,
    1,
  ],
])('%s', (_, upgrade, control, status, pairs, exitCode) => {
  for (const failsOnFlaky of [false, true])
    expect(gate(always(upgrade), always(control), failsOnFlaky)).toMatchObject({ status, pairs, exitCode });
});

it('blames a break that ends its runs in different ways, and a crash of every other run', () => {
  expect(gate((run) => [run % 2 ? SPLIT : CRASH], always([]))).toMatchObject({ status: 'failed', pairs: 4 });
  expect(gate((run) => (run % 2 ? [] : [CRASH]), always([]))).toMatchObject({ status: 'failed', pairs: 7 });
});

it('fails one violation only if flaky failures fail, once four controls lack it', () => {
  const upgrade = once([{ ...CRASH, source: 'property', form: 'convergence never' }], []);
  expect(gate(upgrade, always([]))).toMatchObject({ exitCode: 0, isFlaky: true });
  expect(gate(upgrade, always([]), true)).toMatchObject({ exitCode: 1, pairs: 4 });
  expect(gate(once(sending(1, 'missed'), sending(1)), always(sending(1)), true)).toMatchObject({ exitCode: 3 });
});

it('takes one run with twice the bandwidth, or with more of a varying loss, for noise', () => {
  expect(gate(once(sending(9), sending(1)), always(sending(1)), true)).toMatchObject({ exitCode: 0, pairs: 4 });
  const control = (run: number) => [lost(0.1 + run / 100)];
  expect(gate(once([lost(0.5)], [lost(0.1)]), control, true)).toMatchObject({ exitCode: 0, pairs: 4 });
  expect(gate(always([lost(0.5)]), control, true)).toMatchObject({ exitCode: 1, pairs: 6 });
});

it('links only to runs that exist, and passes no failure that lacks a control or repetitions', () => {
  const [good, bad] = [runWith([]), runWith([lost(1)])];
  const late = { upgrade: [good, good, bad, good], control: [good] };
  const reports = { upgrade: 'path/upgrade/run-3/report.html', control: 'path/control/run-1/report.html' };
  expect(resultOf(late)).toMatchObject({ exitCode: 0, isFlaky: true, reports });
  expect(priorityOf(late, () => false, false)).toBe('minimum');
  expect(priorityOf(late, () => true, false)).toBeUndefined();
  expect(resultOf({ upgrade: [bad, bad], control: [good] })).toMatchObject({ exitCode: 2, isOpen: true });
  const alone = resultOf({ ...late, control: [] });
  expect([alone.isOpen, alone.reports]).toEqual([true, { upgrade: expect.any(String) }]);
});

it('does not pass a path that there was no time for, whatever the others show', () => {
  const resultWith = (upgrade: PathRun[]) =>
    resultOfPath({ name: 'path', phases: [PLACE.phase] }, { upgrade, control: [] }, {}, { failsOnFlaky: false });
  const [passed, missing] = [resultWith([runWith([])]), resultWith([])];
  expect(exitCodeOfUpgrade(passed)).toBe(0);
  expect(exitCodeOfUpgrade({ ...passed, phases: [...passed.phases, ...missing.phases] })).toBe(2);
});

it('does not pass a later phase while a violation of an intended break may go on', () => {
  const counts = { isComplete: true, checkpoints: 1, expected: 9, found: 9 };
  const phases = ['mixed', 'completion'] as const;
  const good = { ...runWith([]), phases: new Map(phases.map((phase) => [phase, counts])) };
  const bad: PathRun = { ...good, failures: [{ ...PLACE, phase: 'mixed', source: 'property', form: 'duplicate' }] };
  const secondPhaseWith = (...excused: Phase[]) => {
    const policy = { break: { from: 'v1', phases: excused, reason: 'a new format' } };
    const runs = { upgrade: [bad], control: [good] };
    return resultOfPath({ name: 'path', phases }, runs, policy, { failsOnFlaky: false }).phases[1];
  };
  expect(secondPhaseWith('mixed')).toMatchObject({ status: 'not tested', isOpen: true });
  expect(secondPhaseWith('mixed', 'completion')).not.toHaveProperty('isOpen');
});

it.each([
  [0.01, 0.01, 0, 0.01],
  [0.03, 0.03, 0, 0.01],
  [0.1, 0.1, 0, 0.01],
  [0.4, 0.4, 0, 0.03],
  [0.9, 0.9, 0, 0.01],
  // A path whose first run passes is not repeated here.
  [0, 0.5, 0.45, 0.55],
  [0, 1, 1, 1],
  [0.03, 1, 0.99, 1],
  // It is known once two of the first three controls have it (2.8%), or three of five, and so on.
  [0.1, 1, 0.95, 0.98],
])('with a failure in %s of controls and %s of upgrades, fails %s to %s of gates', (old, next, least, most) => {
  const random = split('blame', `${old} ${next}`);
  for (const failure of [() => CRASH, () => lost(1), () => lost(random.next())]) {
    const draw = (p: number) => () => (random.next() < p ? [failure()] : []);
    const failed = Array.from({ length: 1000 }, () => gate(draw(next), draw(old))).filter((one) => one.exitCode === 1);
    expect(failed.length / 1000).toBeGreaterThanOrEqual(least);
    expect(failed.length / 1000).toBeLessThanOrEqual(most);
  }
});

it('takes no phase of an interrupted upgrade for passed', () => {
  const known: Failure = { ...lost(1), phase: undefined };
  const resultWith = (isInterrupted: boolean) =>
    resultOf({ upgrade: [{ ...runWith([known]), isInterrupted }], control: [runWith([known])] });
  expect([resultWith(false).exitCode, resultWith(true).exitCode]).toEqual([0, 2]);
});
