import { expect, it } from 'vitest';
import { EXIT } from '../../util/exit-codes.ts';
import { exitCodeOfRuns, toleratesUnknownRuns } from './outcome.ts';
import type { SloOverRuns } from './over-runs.ts';

const slo = (status: string, runs = 2, metric = 'm') =>
  ({ metric, status, met: status === 'met', runs }) as unknown as SloOverRuns;
const allowance = (status: string) => slo(status, 2, 'unknown_runs');

it.each<[string, string[], SloOverRuns[], number, number]>([
  ['valid runs', ['valid', 'valid'], [], 0, 0],
  ['an invalid run', ['valid', 'invalid'], [slo('missed')], 0, EXIT.invalid],
  ['an unknown run', ['valid', 'unknown'], [slo('met')], 0, EXIT.unknown],
  ['an allowed unknown run', ['valid', 'unknown'], [allowance('met')], 0, 0],
  ['only unknown runs', ['unknown'], [allowance('met')], 0, EXIT.unknown],
  ['a missed allowance', ['valid'], [allowance('missed')], 0, EXIT.unknown],
  ['a missed SLO', ['valid'], [slo('met'), slo('missed')], 0, EXIT.slo],
  ['an undecided SLO', ['valid'], [slo('met'), slo('unknown')], 0, EXIT.unknown],
  ['one SLO that was never due', ['valid'], [slo('met'), slo('missed', 0)], 0, 0],
  ['no SLO that was due', ['valid'], [slo('met', 0)], 0, EXIT.unknown],
  ['a run that missed an unlisted SLO', ['valid'], [], EXIT.slo, EXIT.slo],
  ['a run that missed an SLO which the series meets', ['valid'], [slo('met')], EXIT.slo, 0],
  ['an interrupted run', ['valid'], [], EXIT.interrupted, EXIT.unknown],
])('the exit code of %s', (_, verdicts, slos, exitCode, expected) => {
  const runs = verdicts.map((verdict) => ({ seed: '', checked: [], figures: {}, verdict, exitCode }));
  expect(exitCodeOfRuns({ runs, slos })).toBe(expected);
});

const runWith = (verdict: string, exitCode = 0) => ({ seed: '', checked: [], figures: {}, verdict, exitCode });

it.each([EXIT.slo, EXIT.unknown])('one run with the exit code %i decides a series that lists no SLOs', (code) => {
  expect(exitCodeOfRuns({ runs: [runWith('valid'), runWith('valid', code)] })).toBe(code);
});

it('unknown runs are tolerated only if unknown_runs is met', () => {
  const runs = [runWith('valid'), runWith('unknown')];
  const tolerated = ['met', 'missed'].map((status) =>
    toleratesUnknownRuns({ runs, slos: [slo('met'), allowance(status)] }),
  );
  expect(tolerated).toEqual([true, false]);
});

it('passes a scenario without SLOs whose unknown run the gate tolerates', () => {
  const runs = [
    { verdict: 'valid', exitCode: EXIT.ok },
    { verdict: 'unknown', exitCode: EXIT.unknown },
  ] as unknown as Parameters<typeof exitCodeOfRuns>[0]['runs'];
  expect(exitCodeOfRuns({ runs, gate: { toleratesUnknown: true } })).toBe(EXIT.ok);
  expect(exitCodeOfRuns({ runs })).toBe(EXIT.unknown);
  expect(exitCodeOfRuns({ runs: runs.slice(1), gate: { toleratesUnknown: true } })).toBe(EXIT.unknown);
});
