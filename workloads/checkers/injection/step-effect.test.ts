import { expect, test } from 'vitest';
import type { StepOutcome } from '../../../domain/model/plans/operator-steps.ts';
import type { OperatorFault } from '../../../nemesis/operator.ts';
import { stepEffectOf } from './step-effect.ts';

type Attempt = readonly [outcomes: Record<string, StepOutcome | undefined>, fields?: Partial<OperatorFault>];

const DONE = {};
const ABORTED = { aborted: true } as const;
const REJECTED = { refused: 'no', response: 'rejected' } as const;
const ACCEPTED = { refused: 'nothing happened', response: 'accepted' } as const;
const UNREACHABLE = { refused: 'connection refused' };
const LATER = { atMs: 500 };

/**
 * Returns why the last attempt did not take place. All attempts are in one group and start together, unless their
 * fields say otherwise.
 */
function problemOf(...attempts: readonly Attempt[]): string | undefined {
  const faults = attempts.map(([outcomes, fields], index): OperatorFault => {
    const targets = Object.keys(outcomes);
    return { id: `f${index}`, type: 'operator', step: 's', group: 'g', targets, atMs: 0, untilMs: 900, ...fields };
  });
  const results = attempts.flatMap(([outcomes], index) =>
    Object.entries(outcomes).flatMap(([subject, outcome]) =>
      outcome ? { fault: `f${index}`, subject, ...outcome } : [],
    ),
  );
  return stepEffectOf(faults.at(-1) as OperatorFault, faults, results).problem;
}

test.each<[string, Attempt[]]>([
  ['completed on every target', [[{ n1: DONE, n2: DONE }]]],
  ['was aborted as planned', [[{ n1: ABORTED }, { abortAfter: 1 }]]],
  ['was rejected as a repeat', [[{ n1: DONE }], [{ n1: REJECTED }, LATER]]],
  ['was accepted, and lost a race to another member', [[{ n1: DONE }], [{ n2: ACCEPTED }]]],
])('a step that %s took place', (_, attempts) => {
  expect(problemOf(...attempts)).toBeUndefined();
});

test.each<[string, Attempt[], string]>([
  ['reached only some targets', [[{ n1: DONE, n2: UNREACHABLE }]], 'on n2: connection refused'],
  ['never reported a result', [[{ n1: undefined }]], 'no result was reported before the run ended'],
  ['was rejected outside a group', [[{ n1: DONE }], [{ n1: REJECTED }, { group: undefined }]], 'no'],
  [
    'was rejected as a retry of an aborted one',
    [
      [{ n1: ABORTED }, { abortAfter: 1 }],
      [{ n1: REJECTED }, LATER],
    ],
    'no',
  ],
  ['was a repeat that never arrived', [[{ n1: DONE }], [{ n1: UNREACHABLE }, LATER]], 'connection refused'],
  ['was rejected before it could be aborted', [[{ n1: DONE }], [{ n1: REJECTED }, { abortAfter: 1 }]], 'no'],
  ['was in a race that nobody won', [[{ n1: ACCEPTED }], [{ n1: ACCEPTED }]], 'nothing happened'],
  ['was rejected while another member succeeded', [[{ n1: DONE }], [{ n2: REJECTED }]], 'no'],
  ['failed after another member had succeeded', [[{ n1: DONE }], [{ n2: ACCEPTED }, LATER]], 'nothing happened'],
])('a step that %s did not take place', (_, attempts, problem) => {
  expect(problemOf(...attempts)).toBe(problem);
});

test('counts the targets on which a step took place', () => {
  const fault: OperatorFault = {
    id: 'f',
    type: 'operator',
    step: 's',
    targets: ['n1', 'n2', 'n3'],
    atMs: 0,
    untilMs: 900,
  };
  const results = ['n1', 'n3'].map((subject) => ({ fault: 'f', subject }));
  expect(stepEffectOf(fault, [fault], results)).toEqual({
    affected: 2,
    problem: 'on n2: no result was reported before the run ended',
  });
});

test.each<[string, Attempt[], string | undefined]>([
  ['repeats one of two attempts', [[{ n2: UNREACHABLE }], [{ n1: DONE }], [{ n1: REJECTED }, LATER]], undefined],
  [
    'lost to one target of one of two attempts',
    [[{ n4: UNREACHABLE }], [{ n1: DONE, n3: UNREACHABLE }], [{ n2: ACCEPTED }]],
    undefined,
  ],
  [
    'raced an attempt that also failed on its target',
    [[{ n1: DONE, n2: ACCEPTED }], [{ n2: ACCEPTED }]],
    'nothing happened',
  ],
  [
    'repeats an attempt, both without a group',
    [
      [{ n1: DONE }, { group: undefined }],
      [{ n1: REJECTED }, { group: undefined }],
    ],
    'no',
  ],
])('finds the problem of a step that %s', (_, attempts, problem) => {
  expect(problemOf(...attempts)).toBe(problem);
});
