import { describe, expect, it } from 'vitest';
import { claim, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Bounds, Claim, Data } from '../../../impl/protocol.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createAggregateChecker } from './aggregate.ts';
import { leaderlessProbability } from './aggregate-estimates.ts';
import type { EstimateLine } from './aggregate-log.ts';

it('a leaderless epoch is impossible, negligible or likely, depending on the fraction of members left', () => {
  expect(leaderlessProbability(4, 4, 4)).toBe(0);
  expect(leaderlessProbability(2, 4, 6)).toBe(0);
  // Two of seven members are left; each leads in six of seven epochs.
  expect(leaderlessProbability(2, 7, 6)).toBeCloseTo(1 / 49);
  expect(leaderlessProbability(100, 100, 24)).toBeLessThan(Math.exp(-24));
  expect(leaderlessProbability(100, 100, 4)).toBeGreaterThan(0.01);
});

type Estimates = Partial<Pick<EstimateLine, 'average' | 'sum' | 'count' | 'max' | 'min'>>;

interface Setup extends Partial<TestOptions> {
  readonly inputs?: readonly number[];
  readonly claimed?: Partial<Claim>;
  readonly bounds?: Bounds;
  readonly leaders?: number;
  readonly plan?: Partial<Plan>;
}

/** The claimed error is 5% of the input range. An epoch lasts 2 s, and a cycle 100 ms. */
class Aggregation extends Scenario {
  readonly #inputs: readonly number[];

  constructor({
    inputs = [2, 4, 6, 12],
    claimed,
    bounds = {},
    leaders = 4,
    plan,
    channels = [],
    ...options
  }: Setup = {}) {
    const settings = { intervalMs: 100, cyclesPerEpoch: 20, entryCycles: 5, leaders };
    const claims = [claim('estimate', { strength: 'probable', rate: () => 0.05, ...claimed })];
    const members = inputs.map((_, index) => `n${index + 1}`);
    super(
      { ...options, members, channels: [...channels, { name: 'p', role: 'aggregation', settings, claims, bounds }] },
      plan,
    );
    this.#inputs = inputs;
    for (const [index, input] of inputs.entries()) if (input !== 0) this.set(input, 10, 20, 'ok', `n${index + 1}`);
  }

  set(value: number, atMs: number, untilMs: number, type: 'ok' | 'fail' | 'info' = 'ok', member = 'n1'): this {
    return this.complete(untilMs, this.invoke(atMs, member, 'aggregate', 'p', 'set', value), type);
  }

  read(atMs: number, member: string, value: Data): this {
    return this.complete(atMs, this.invoke(atMs, member, 'aggregate', 'p', 'read', null), 'ok', value);
  }

  enter(atMs: number, member: string, input: number, epoch = 1): this {
    return this.observe(atMs, member, 'p', { kind: 'epoch', epoch, input, part: 1 });
  }

  /** The first `count` members end with the true aggregates, except for `ofFirst` at n1. */
  epoch(atMs: number, ofFirst: Estimates = {}, epoch = 1, count = this.#inputs.length): this {
    const inputs = this.#inputs.slice(0, count);
    const sum = inputs.reduce((total, input) => total + input, 0);
    const truth = { average: sum / count, sum, count, max: Math.max(...inputs), min: Math.min(...inputs) };
    for (const [index, input] of inputs.entries()) {
      const final = {
        epoch,
        cycles: 20,
        pending: 0,
        value: 0,
        weight: 1,
        part: 1,
        ...truth,
        ...(index === 0 ? ofFirst : {}),
      };
      this.enter(atMs, `n${index + 1}`, input, epoch);
      this.observe(atMs + 2000, `n${index + 1}`, 'p', { kind: 'estimate', ...final });
    }
    return this;
  }

  transfer(atMs: number, member: string, exchange: number, value: number, weight = 0, epoch = 1): this {
    const ids = { epoch, initiator: 'n1', initiatorLife: 1, responder: 'n2', exchange };
    return this.observe(atMs, member, 'p', { kind: 'transfer', ...ids, value, weight, part: 0 });
  }

  result(finalMs = 20_000) {
    return this.finish(finalMs).property(createAggregateChecker, 'estimate');
  }
}

const exempt = (fromMs: number, untilMs: number) => ({ exemptions: () => [{ why: 'documented', fromMs, untilMs }] });

describe('estimates of the inputs 2, 4, 6 and 12', () => {
  // Average: 0.05 * 10, plus 1e-9 * 15. Count: 4 * 0.2 / 0.8 = 1, plus 1e-9 * 4. Sum: 6 * 1 + 0.5 * (4 + 1) = 8.5.
  it.each<readonly [Estimates, string]>([
    [{ average: 6.5 + 1.45e-8 }, 'valid'],
    [{ average: 6.5 + 1.55e-8 }, 'inaccurate'],
    [{ average: 5.4 }, 'inaccurate'],
    [{ average: Number.NaN }, 'inaccurate'],
    [{ count: 5 + 3e-9 }, 'valid'],
    [{ count: 5 + 5e-9 }, 'inaccurate'],
    [{ sum: 32.5 }, 'valid'],
    [{ sum: 32.6 }, 'inaccurate'],
    [{ min: 2.001 }, 'inaccurate'],
    [{ count: null }, 'inaccurate'],
  ])('%j is %s', (estimates, expected) => {
    expect(outcomeOf(new Aggregation().epoch(3000, estimates).result())).toBe(expected);
  });

  it.each<readonly [Estimates, string]>([
    [{ max: 4, min: 4, average: 100 }, 'valid'],
    [{ max: 12 }, 'inaccurate'],
    [{ min: 1 }, 'inaccurate'],
  ])('%j is %s in an epoch that the last member missed', (estimates, expected) => {
    expect(outcomeOf(new Aggregation().epoch(3000).epoch(6000, estimates, 2, 3).result())).toBe(expected);
  });

  it('may have the maximum of a member that never ended the epoch', () => {
    const run = new Aggregation().epoch(3000).epoch(6000, { max: 12 }, 2, 3).enter(6000, 'n4', 12, 2);
    expect(outcomeOf(run.result())).toBe('valid');
  });

  it('may have any count and sum if the claimed error bounds neither', () => {
    const run = new Aggregation({ claimed: { rate: () => 0.3 } }).epoch(3000, { count: 100, sum: 1000 });
    expect(run.result().verdict).toBe('valid');
  });

  it('may lack a count if an epoch without a leader is likely', () => {
    expect(new Aggregation({ leaders: 2 }).epoch(3000, { count: null, sum: null }).result()).toMatchObject({
      verdict: 'valid',
      details: { worstCountError: 0 },
    });
  });

  it('are summarized with their largest errors', () => {
    const run = new Aggregation().epoch(3000, { average: 5.75, count: 4.5 }).epoch(6000, { average: 6.125 }, 2);
    expect(run.enter(9000, 'n1', 2, 3).read(9000, 'n1', null).result()).toEqual({
      name: 'estimate',
      channel: 'p',
      verdict: 'valid',
      reason:
        'estimates of 2 fault-free epochs correct within 0.050 of the input range; max error of an average: 0.025',
      judged: 2,
      violations: 0,
      details: {
        epochs: 3,
        wholeEpochs: 2,
        entries: 9,
        reads: 1,
        errorShareClaimed: 0.05,
        worstAverageErrorShare: 0.025,
        worstCountError: 0.5,
        varianceFactorPerCycle: null,
      },
    });
  });
});

it('reports no relative error for equal inputs', () => {
  expect(new Aggregation({ inputs: [5, 5] }).epoch(3000).result().details).toMatchObject({ worstAverageErrorShare: 0 });
});

describe('the claimed error', () => {
  const claimed: Partial<Claim> = { rate: (_, { stayDown = [] }) => 0.25 + 0.25 * stayDown.length };
  const crashed = () => new Aggregation({ claimed }).member('n4', 6000, 'crash');

  it('is the largest of the complete epochs, or else that of the members at the end', () => {
    const runs = [crashed().epoch(3000), crashed().epoch(3000).epoch(7000, {}, 2, 3), crashed()];
    expect(runs.map((run) => run.result().details?.errorShareClaimed)).toEqual([0.25, 0.5, 0.5]);
  });

  it.each<readonly [Partial<Plan>, string]>([
    [{}, '; increase cyclesPerEpoch'],
    [{ overlay: [] }, ' on this overlay'],
  ])('of 1 leaves the property open, with the plan %j', (plan, hint) => {
    const run = new Aggregation({ claimed: { rate: () => 1 }, bounds: { convergenceMs: 5000 }, plan });
    expect(run.epoch(3000, { max: 2 }).result()).toMatchObject({
      verdict: 'not-applicable',
      isOpen: true,
      reason: `no error bound is known for these settings with 4 running members${hint}`,
    });
  });
});

it('does not apply without inputs', () => {
  const { verdict, reason, isOpen } = new Aggregation({ inputs: [0, 0] }).epoch(3000).result();
  expect([verdict, reason, isOpen]).toEqual(['not-applicable', 'the plan has no inputs for this protocol', undefined]);
});

describe('a member that enters an epoch at 3 s', () => {
  const restarted = (run: Aggregation) => run.member('n1', 500, 'crash').up('n1', 1000, 2);

  it.each<readonly [input: number, name: string, violations: number, build: (run: Aggregation) => Aggregation]>([
    [0, 'no set', 0, (run) => run],
    [5, 'no set', 1, (run) => run],
    [0, 'an acknowledged set', 1, (run) => run.set(5, 100, 200)],
    [0, 'an indeterminate set', 0, (run) => run.set(5, 100, 200, 'info')],
    [5, 'a failed set', 1, (run) => run.set(5, 100, 200, 'fail')],
    [5, 'a set that begins then', 0, (run) => run.set(5, 3000, 3100)],
    [5, 'a set that begins later', 1, (run) => run.set(5, 3001, 3100)],
    [5, 'a newer set that ends then', 0, (run) => run.set(5, 100, 200).set(7, 300, 3000)],
    [5, 'a newer set that has ended', 1, (run) => run.set(5, 100, 200).set(7, 300, 2999)],
    [5, 'a concurrent set', 0, (run) => run.set(5, 100, 300).set(7, 300, 400)],
    [5, 'an indeterminate set that may apply late', 0, (run) => run.set(5, 100, 200, 'info').set(7, 300, 400)],
    [5, 'a value that is set again', 0, (run) => run.set(5, 100, 200).set(7, 300, 400).set(5, 500, 600)],
    [0, 'a set in an earlier life', 0, (run) => restarted(run.set(5, 100, 200))],
    [0, 'a set at the start of its life', 1, (run) => restarted(run).set(5, 1000, 1100)],
  ])('with the input %i and %s has %i violations', (input, _, violations, build) => {
    const run = build(new Aggregation({ inputs: [0, 0] })).enter(3000, 'n1', input);
    expect(run.result().violations).toBe(violations);
  });

  it('is cited without an acknowledged input if there is none', () => {
    expect(new Aggregation({ inputs: [0, 4] }).enter(3000, 'n1', 5).result()).toMatchObject({
      reason: '1 estimate, input or read wrong in 1 epoch (0 fault-free)',
      witness: { summary: 'n1 entered epoch 1 at 3.000 s with the input 5, which no client set.' },
    });
  });
});

it.each([
  ['n1', 1, 'valid'],
  ['n2', 1, 'wrong-read'],
  ['n1', 2, 'wrong-read'],
])("a read on %s that returns n1's estimate of epoch 1 as that of epoch %i is %s", (member, epoch, expected) => {
  const run = new Aggregation().epoch(3000, { average: 6.25 });
  run.read(6000, member, { epoch, average: 6.25, sum: 24, count: 4, max: 12, min: 2 });
  expect(outcomeOf(run.result())).toBe(expected);
});

it.each([
  [1000, 3000, 'invalid', 'invalid', 'invalid'],
  [1000, 3001, 'not-applicable', 'not-applicable', 'not-applicable'],
  [3000, 4000, 'not-applicable', 'not-applicable', 'not-applicable'],
  [5000, 6000, 'invalid', 'invalid', 'not-applicable'],
  [5001, 6000, 'invalid', 'invalid', 'invalid'],
])(
  'with an exemption from %i to %i ms, a wrong input, read and epoch at 3 s are %s, %s and %s',
  (fromMs, untilMs, ...expected) => {
    const run = () => new Aggregation({ claimed: exempt(fromMs, untilMs) });
    const runs = [run().enter(3000, 'n1', 9), run().read(3000, 'n1', { epoch: 9 }), run().epoch(3000, { max: 0 })];
    expect(runs.map((one) => one.result().verdict)).toEqual(expected);
  },
);

describe('with a bound of 5 s and a fault that ends at 6 s', () => {
  const run = (setup: Setup = {}) =>
    new Aggregation({ bounds: { convergenceMs: 5000 }, faults: [loss(5500, 6000)], ...setup });
  const withViews = () => run({ channels: [{ name: 'swim', role: 'membership' }] }).meet();
  const apart = (untilMs: number) => withViews().mark(6000, 'n1', 'n2', 'dead').mark(untilMs, 'n1', 'n2', 'alive');

  it.each<readonly [name: string, finalMs: number, expected: string, build: () => Aggregation]>([
    ['no epoch', 11_000, 'unknown', run],
    ['no epoch', 11_001, 'late', run],
    ['an epoch before the fault', 12_000, 'late', () => run().epoch(3000)],
    ['another epoch right after it', 12_000, 'valid', () => run().epoch(3000).epoch(6000, {}, 2)],
    ['an exemption until 7 s', 12_000, 'valid', () => run({ claimed: exempt(6500, 7000) }).epoch(3000)],
    ['no running member', 12_000, 'unknown', () => run({ inputs: [2] }).member('n1', 100, 'crash')],
    ['complete views for 5 s', 12_000, 'late', () => apart(7000)],
    ['complete views for less', 12_000, 'unknown', () => apart(7001)],
  ])('%s and final reads at %i ms: %s', (_, finalMs, expected, build) => {
    expect(outcomeOf(build().finish(finalMs).check(createAggregateChecker)[0])).toBe(expected);
  });

  it('reports the time since the fault', () => {
    const { witness, missing } = run().result(14_000);
    expect(witness?.summary).toMatch(/within 8 s .*\(bound: 5 s\)/);
    expect(missing).toBeUndefined();
  });

  it('requires no epoch of an interrupted run', () => {
    const interrupted = run().phase(10_000, 'heal').end(20_000, 'interrupted');
    expect(interrupted.check(createAggregateChecker)).toMatchObject([
      { verdict: 'unknown', reason: 'no fault-free epoch completed on all members' },
    ]);
  });
});

describe('the variance factor per cycle', () => {
  const factorOf = (run: Aggregation) => run.result().details?.varianceFactorPerCycle;
  const pair = (inputs = [10, 20]) => new Aggregation({ inputs }).epoch(3000);

  it('covers the ten cycles after the last entry, and is the mean over the epochs', () => {
    // The estimates go from 10 and 18 to 24 / 2 and 8 / 0.5, and in the second epoch from 10 and 20 to 11 and 19.
    const run = pair().transfer(3000, 'n2', 1, -2).transfer(4001, 'n1', 1, 2);
    run.transfer(4000, 'n1', 2, 14, 1).transfer(4000, 'n2', 2, -10, -0.5);
    run.epoch(6000, {}, 2).transfer(6500, 'n1', 1, 1, 0, 2).transfer(6500, 'n2', 1, -1, 0, 2);
    expect(factorOf(run)).toBeCloseTo(((4 / 16) ** 0.1 + (16 / 25) ** 0.1) / 2, 9);
  });

  it('is unknown without variance at either end, or with a transfer of a member that did not enter', () => {
    const runs = [
      pair([10, 10]).transfer(3500, 'n1', 1, 2),
      pair().transfer(3500, 'n1', 1, 10),
      pair().transfer(3500, 'n1', 1, 2).transfer(3600, 'n3', 1, -2),
    ];
    expect(runs.map(factorOf)).toEqual([null, null, null]);
  });
});
