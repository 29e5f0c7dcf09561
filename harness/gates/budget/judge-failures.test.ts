import { expect, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { judgeViolations, unexpectedIn } from './judge-failures.ts';

type Run = Pick<RunVerdict, 'properties' | 'verdict'>;

const forms = [{ form: 'missing-member', count: 1, witness: { summary: 'n2 is missing', lines: [] } }];
const GOOD: Run = { verdict: 'valid', properties: [] };
const BAD = {
  verdict: 'invalid',
  properties: [{ name: 'convergence', channel: 'a', verdict: 'invalid', violations: 1, reason: 'a split', forms }],
} as unknown as Run;

const runs = (bad: number): Run[] => Array.from({ length: 10 }, (_, index) => (index < bad ? BAD : GOOD));

it.each([
  [0, false, 'regression'],
  [0, true, 'flaky'],
  [3, false, 'known'],
  [3, true, 'known'],
])(
  'a violation in 4 of 10 runs, in %s old ones, and elsewhere in the old build: %s, is %s',
  (old, isElsewhere, status) => {
    const elsewhere = new Set(isElsewhere ? unexpectedIn(BAD, []) : []);
    expect(judgeViolations({ before: runs(old), after: runs(4) }, [], elsewhere)).toMatchObject([{ status }]);
  },
);

it('takes a violation that the time limit ended for flaky only once its plan was repeated', () => {
  const cutOff = { ...BAD, isInterrupted: true as const, seed: 'a' };
  const judge = (...after: Parameters<typeof judgeViolations>[0]['after']) =>
    judgeViolations({ before: runs(0), after: [...runs(0), ...after] }, [], new Set());
  expect(judge(cutOff)).toMatchObject([{ status: 'undecided' }]);
  expect(judge(cutOff, { ...GOOD, seed: 'a' })).toMatchObject([{ status: 'flaky' }]);
  expect(judge(BAD, { verdict: 'unknown', properties: [], isInterrupted: true })).toMatchObject([
    { status: 'flaky', after: { count: 1, runs: 11 } },
  ]);
});
