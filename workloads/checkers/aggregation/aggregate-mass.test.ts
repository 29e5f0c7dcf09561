import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import { outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createAggregateChecker } from './aggregate.ts';
import type { EstimateLine, TransferLine } from './aggregate-log.ts';

type Mass = Partial<Pick<TransferLine, 'value' | 'weight' | 'part'>>;

const channels = [{ name: 'p', role: 'aggregation', claims: [claim('mass-conservation')] }];
const ESTIMATES = { cycles: 20, average: 0, sum: 0, count: 2, max: 0, min: 0 };

/** n1 enters epoch 7 with the input 10, and n2 with -20. n1 initiates all exchanges. */
class Exchanges extends Scenario {
  constructor() {
    super({ members: ['n1', 'n2'], channels });
    this.planned(0, 'n1', 'aggregate', 'p', 'set', 10);
    this.enter(1000, 'n1', 10).enter(1000, 'n2', -20);
  }

  enter(atMs: number, member: string, input: number): this {
    return this.observe(atMs, member, 'p', { kind: 'epoch', epoch: 7, input, part: 4 });
  }

  transfer(member: string, exchange: number, mass: Mass = {}, life = 1): this {
    const ids = { epoch: 7, initiator: 'n1', initiatorLife: 1, responder: 'n2', exchange };
    return this.observe(2000, member, 'p', { kind: 'transfer', ...ids, value: 0, weight: 0, part: 0, ...mass }, life);
  }

  estimate(atMs: number, member: string, mass: Mass & Partial<Pick<EstimateLine, 'pending'>> = {}, life = 1): this {
    const final = { ...ESTIMATES, pending: 0, value: 10, weight: 1, part: 4, ...mass };
    return this.observe(atMs, member, 'p', { kind: 'estimate', epoch: 7, ...final }, life);
  }

  get result() {
    return this.finish().property(createAggregateChecker, 'mass-conservation');
  }
}

/** n1 should end with the value 12, the weight 1.5 and the part 1. */
const exchanged = () =>
  new Exchanges()
    .transfer('n1', 1, { value: 2, weight: 0.5, part: -3 })
    .transfer('n2', 1, { value: -2, weight: -0.5, part: 3 });
const BALANCED = { value: 12, weight: 1.5, part: 1 };

it('counts exchanges, and no more pending ones than took effect on one side', () => {
  const run = exchanged().transfer('n2', 2, { value: 3 }).transfer('n2', 3, { value: 3 });
  expect(run.estimate(3000, 'n1', { ...BALANCED, pending: 5 }).result).toEqual({
    name: 'mass-conservation',
    channel: 'p',
    verdict: 'valid',
    reason: '3 exchanges in 1 epoch conserved mass (2 still pending at the end of their epoch)',
    judged: 3,
    violations: 0,
    details: { epochs: 1, exchanges: 3, pending: 2 },
  });
});

describe('an exchange', () => {
  it.each(['value', 'weight', 'part'])('must balance its %s', (quantity) => {
    const run = new Exchanges().transfer('n1', 1, { [quantity]: 3 }).transfer('n2', 1, { [quantity]: 3 });
    expect(run.result).toMatchObject({
      reason:
        "1 violation of mass conservation, in an exchange or in a member's total at the end of an epoch (1 exchange in 1 epoch)",
      witness: { summary: `In exchange 1 of epoch 7, n1 got 3 of ${quantity} and n2 3: the sum must be 0.` },
    });
  });

  it.each([
    [1e-13 * 31, 'valid'],
    [3.2e-12, 'unbalanced'],
  ])('that is off by %d, with inputs of total magnitude 30, is %s', (value, expected) => {
    expect(outcomeOf(new Exchanges().transfer('n1', 1).transfer('n2', 1, { value }).result)).toBe(expected);
  });

  it('may balance with the response of any life of the responder', () => {
    const run = new Exchanges().transfer('n1', 1, { value: 3 }).transfer('n2', 1, { value: -8 });
    expect(run.transfer('n2', 1, { value: -3 }, 2).result.verdict).toBe('valid');
  });

  it('may be one-sided if its initiator does not finish the epoch', () => {
    expect(new Exchanges().transfer('n1', 1, { value: 3 }).result.verdict).toBe('valid');
  });

  it.each<readonly [second: Mass, count: number, effect: string]>([
    [{ part: -2 }, 2, 'Mass was not conserved'],
    [{ value: 3.2e-12 }, 2, 'Mass was not conserved'],
    [{ value: 1e-13 * 31 }, 3, 'They transferred no mass here, but would otherwise violate conservation'],
  ])('that is one-sided and moves %j is among %i that are cited', (second, count, effect) => {
    const run = new Exchanges().transfer('n2', 1, { value: 3 }).transfer('n2', 2, second).transfer('n2', 3);
    const { witness, details } = run.estimate(3000, 'n1', { pending: 1 }).result;
    expect(witness?.summary).toContain(
      `pending, but ${count} of its exchanges took effect on only one side. ${effect}.`,
    );
    expect([witness?.lines.length, details?.pending]).toEqual([count + 1, 1]);
  });
});

describe('the final mass of a member', () => {
  // The tolerance is 1e-9 of 10 + 2 + 5.5: the input, a constant, and the amounts that were moved.
  it.each<readonly [Mass, string]>([
    [{ value: 12 + 1.7e-8 }, 'valid'],
    [{ value: 12 + 1.8e-8 }, 'drift'],
    [{ value: 12 - 1.8e-8 }, 'drift'],
    [{ weight: 0.5 }, 'drift'],
    [{ part: 7 }, 'drift'],
  ])('with %j is %s', (mass, expected) => {
    expect(outcomeOf(exchanged().estimate(3000, 'n1', { ...BALANCED, ...mass }).result)).toBe(expected);
  });

  it('is 0 in a life that never entered the epoch', () => {
    const resultWith = (weight: number) => exchanged().estimate(3000, 'n2', { value: 2e-9, weight, part: 0 }, 2).result;
    expect(resultWith(0).verdict).toBe('valid');
    expect(resultWith(1).witness?.summary).toBe(
      'n2/2 ended epoch 7 at 3.000 s with weight 1, but its input and its exchanges add up to 0.',
    );
  });
});

it.each<readonly [string, (run: Exchanges) => Exchanges]>([
  ['n1/1 entered epoch 7 twice, at 1.000 s and at 1.500 s.', (run) => run.enter(1500, 'n1', 10)],
  ['n1/1 ended epoch 7 twice, at 3.000 s and at 4.000 s.', (run) => run.estimate(3000, 'n1').estimate(4000, 'n1')],
  [
    'n1/1 applied exchange 4 of n1 with n2 in epoch 7 twice, at 2.000 s and at 2.000 s.',
    (run) => run.transfer('n1', 4).transfer('n1', 4),
  ],
])('flags a duplicate: %s', (summary, build) => {
  expect(build(new Exchanges()).result.forms).toMatchObject([{ form: 'duplicate', count: 1, witness: { summary } }]);
});

it('does not apply without inputs, or to a single member', () => {
  const single = new Scenario({ members: ['n1'], channels }).planned(0, 'n1', 'aggregate', 'p', 'set', 10);
  expect(
    [new Scenario({ channels }), single].flatMap((run) => run.finish().check(createAggregateChecker)),
  ).toMatchObject([
    { verdict: 'not-applicable', reason: 'the plan has no inputs for this protocol' },
    { verdict: 'not-applicable', reason: 'the plan has one member, so there are no exchanges' },
  ]);
});
