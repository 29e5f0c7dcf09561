import { describe, expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import { discountStalls } from '../../../domain/facts/violations.ts';
import { withRefutation } from '../../../domain/model/claims/refutation-claim.ts';
import type { Bounds, Claim, MemberStatus } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, outcomeOf, pause, Scenario } from '../common/scenario.testkit.ts';
import { watchSuspicions } from './polled-refutation.ts';
import { createRefutationChecker } from './refutation.ts';
import { createReinstatementChecker } from './reinstatement.ts';

interface Setup {
  readonly claims?: readonly Claim[];
  readonly bounds?: Bounds;
  readonly faults?: readonly PlannedFault[];
}

/** By default n1 is paused from 1 s to 5 s. */
class SystemRun extends Scenario {
  constructor({
    claims = [claim('convergence')],
    bounds = { refutationMs: 2000, convergenceMs: 6000 },
    faults = [pause('n1', 1000, 5000)],
  }: Setup = {}) {
    const system = { name: 'chat', role: 'membership', isSystem: true, hasAdapter: true, converges: true };
    super({ channels: [{ ...system, claims: withRefutation(claims), bounds }], faults });
    this.launched().meet(this.members, 0);
  }

  lists(atMs: number, status: MemberStatus, incarnation = 0, observer = 'n2'): this {
    return this.observe(atMs, observer, 'chat', { kind: 'status', subject: 'n1', subjectLife: 0, status, incarnation });
  }

  /** The observer marks n1 dead from 3 s on. */
  suspects(untilMs?: number, observer = 'n2'): this {
    this.lists(3000, 'dead', 0, observer);
    return untilMs === undefined ? this : this.lists(untilMs, 'alive', 0, observer);
  }

  result(endMs?: number) {
    this.finish(endMs);
    return [createRefutationChecker, createReinstatementChecker]
      .flatMap((one) => this.check(one))
      .map(discountStalls)
      .at(-1);
  }
}

describe.each(['convergence', 'refutation', 'reinstatement'])('with a claim of %s', (property) => {
  const run = () => new SystemRun({ claims: [claim(property)] });

  it.each([
    [6900, 'valid'],
    [7500, 'late'],
    [undefined, 'never'],
  ])('one of two observers clears its suspicion at %s ms: %s', (untilMs, outcome) => {
    const result = run().suspects(5100, 'n3').suspects(untilMs).result();
    expect([outcomeOf(result), result?.judged]).toEqual([outcome, 2]);
  });

  it('checks nothing without a suspicion, and leaves nothing open', () => {
    const result = run().lists(10, 'alive', 1).result();
    expect([result?.verdict, result?.judged, result?.isOpen]).toEqual(['not-applicable', 0, undefined]);
  });
});

describe('the bound', () => {
  it.each<Setup>([
    { bounds: { convergenceMs: 6000 } },
    { claims: [{ ...claim('refutation'), bound: 'convergenceMs' }] },
  ])('is that of convergence with %j', (setup) => {
    const outcomes = [10_900, 11_500].map((untilMs) => outcomeOf(new SystemRun(setup).suspects(untilMs).result()));
    expect(outcomes).toEqual(['valid', 'late']);
  });

  it("is needed only by the adapter's own claim", () => {
    expect(new SystemRun({ bounds: {} }).suspects().result()?.verdict).toBe('not-applicable');
    expect(new SystemRun({ bounds: {}, claims: [claim('refutation')] }).result()?.verdict).toBe('unknown');
  });

  const restarting = (member: string, setup?: Setup) =>
    new SystemRun({ ...setup, faults: [kill([member], 1000, 5000)] })
      .event(1000, member, 'crash')
      .up(member, 5000, 1, 2);

  it('gives a restarted member the time to rejoin', () => {
    expect([10_900, 11_500].map((ms) => outcomeOf(restarting('n1').suspects(ms).result()))).toEqual(['valid', 'late']);
  });

  it('waits for a third member only if it is that of convergence', () => {
    const bounds = { convergenceMs: 2000 };
    expect(outcomeOf(restarting('n3', { bounds }).suspects(6900).result())).toBe('valid');
    expect(outcomeOf(restarting('n3').suspects(6900).result())).toBe('late');
  });

  it.each([
    ['n2', 'valid'],
    ['n3', 'late'],
  ])('while %s does not respond: %s', (member, outcome) => {
    const run = new SystemRun().suspects(9000);
    run.add({ type: 'process', time: 6e9, member, life: 1, event: 'unresponsive', since: 5.5e9 });
    run.add({ type: 'process', time: 9e9, member, life: 1, event: 'responsive' });
    expect(outcomeOf(run.result())).toBe(outcome);
  });

  it('leaves the verdict unknown if the run ends first', () => {
    expect(new SystemRun({ bounds: { convergenceMs: 60_000 } }).suspects().result()?.verdict).toBe('unknown');
  });

  it('is excused by a stall only as far as that explains the delay', () => {
    const verdicts = [8000, 18_000].map((ms) => new SystemRun().suspects(ms).stall(5500, 7900).result()?.verdict);
    expect(verdicts).toEqual(['unknown', 'invalid']);
  });
});

describe('a system that never readmits a member', () => {
  it.each([[[claim('detection')]], [[claim('convergence'), { ...claim('refutation'), strength: 'none' as const }]]])(
    'is not checked if its claims say so',
    (claims) => expect(new SystemRun({ claims }).suspects().result()).toBeUndefined(),
  );

  it.each([
    ['n1', 'not-applicable'],
    ['n3', 'invalid'],
  ])('and exempts %s from convergence is %s', (member, verdict) => {
    const exemptions = () => [{ why: 'evicted', members: [member], fromMs: 3000 }];
    const run = new SystemRun({ claims: [{ ...claim('convergence'), exemptions }] });
    expect(run.suspects().result()?.verdict).toBe(verdict);
  });
});

describe('incarnations', () => {
  it.each([
    ['refutation', 6, 'valid'],
    ['refutation', 5, 'illegal-transition'],
    ['reinstatement', 5, 'valid'],
    ['convergence', 5, 'valid'],
    ['convergence', 4, 'illegal-transition'],
  ])('with a claim of %s, a suspicion at 5 that is cleared at %i: %s', (property, incarnation, outcome) => {
    const run = new SystemRun({ claims: [claim(property)] });
    expect(outcomeOf(run.lists(3000, 'suspect', 5).lists(5100, 'alive', incarnation).result())).toBe(outcome);
  });

  it('may start over once the observer has dropped the member', () => {
    const run = new SystemRun().lists(10, 'alive', 5).suspects().lists(5100, 'alive', 1);
    run.observe(3000, 'n2', 'chat', { kind: 'entry', id: 'n1', subject: 'n1', status: 'removed' });
    expect(outcomeOf(run.result())).toBe('valid');
  });
});

it('keeps a run without convergence going until its suspicions are cleared', () => {
  const isPending = (untilMs?: number) => {
    const context = new SystemRun({ claims: [claim('refutation')] }).suspects(untilMs).replay();
    return watchSuspicions(context)?.isPending(context);
  };
  expect([isPending(), isPending(6000)]).toEqual([true, false]);
});

it.each([
  ['convergence', undefined],
  ['refutation', 'invalid'],
])('without process lines, a lasting suspicion under a claim of %s is %s', (property, verdict) => {
  const run = new SystemRun({ claims: [claim(property)] }).suspects();
  run.lines.splice(0, run.members.length);
  expect(run.result()?.verdict).toBe(verdict);
});
