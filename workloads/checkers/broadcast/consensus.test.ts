import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { createConsensusChecker } from './consensus.ts';

function history(extra: Partial<TestOptions> = {}, outOfModelReason?: string): TestHistory {
  const claims = ['consensus-safety', 'consensus-termination'].map((name) =>
    claim(name, outOfModelReason === undefined ? {} : { beyond: () => outOfModelReason }),
  );
  return new TestHistory({
    channels: [{ name: 'c', role: 'consensus', claims, bounds: { deliveryMs: 1000 } }],
    ...extra,
  });
}

/** Records a proposal that the member accepts immediately. Returns the operation id. */
function propose(test: TestHistory, atMs: number, member: string, instance: number, value: string): number {
  const op = test.invoke(atMs, member, 'consensus', 'c', 'propose', { instance, value });
  test.observe(atMs, member, 'c', { kind: 'propose', operation: op, instance });
  return op;
}

function decide(
  test: TestHistory,
  atMs: number,
  members: readonly string[],
  instance: number,
  value: Data,
): TestHistory {
  for (const member of members) test.observe(atMs, member, 'c', { kind: 'decide', instance, value });
  return test;
}

function finish(test: TestHistory, finalMs = 12_000): TestHistory {
  return test
    .phase(10_000, 'heal')
    .phase(finalMs, 'final')
    .end(finalMs + 100);
}

const safety = (test: TestHistory) => test.property(createConsensusChecker, 'consensus-safety');
const termination = (test: TestHistory) => test.property(createConsensusChecker, 'consensus-termination');

describe('consensus checker', () => {
  it('accepts a correct history with competing and late proposals, and a restart with state', () => {
    const test = history();
    const first = propose(test, 100, 'n1', 1, 'a');
    propose(test, 100, 'n2', 1, 'b');
    decide(test, 200, MEMBERS, 1, 'b').complete(201, first, 'ok', { decided: 'b' });
    test.member('n3', 300, 'crash').up('n3', 400, 1, 2);
    const late = test.invoke(500, 'n3', 'consensus', 'c', 'propose', { instance: 1, value: 'c' });
    finish(test.complete(501, late, 'ok', { decided: 'b' }));
    expect(safety(test)).toMatchObject({ verdict: 'valid', judged: 1, violations: 0, details: { decisions: 3 } });
    expect(termination(test)).toMatchObject({ verdict: 'valid', judged: 1, violations: 0 });
  });

  it('flags two values for an instance (agreement), even if one decider later loses its state', () => {
    const test = history({ conditions: { livesLost: ['n3'] } });
    propose(test, 100, 'n1', 1, 'a');
    propose(test, 100, 'n2', 1, 'b');
    decide(decide(test, 200, ['n3'], 1, 'b'), 300, ['n1', 'n2'], 1, 'a');
    const result = safety(finish(test));
    expect(result).toMatchObject({ verdict: 'invalid', details: { agreement: 1, validity: 0, irrevocability: 0 } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Agreement: n3 has "b" for instance 1, and n1 decided "a" at 0.300 s."`,
    );
    expect(result.isLate).toBeUndefined();
  });

  it('flags a response that differs from the decision (agreement)', () => {
    const test = history();
    const op = propose(test, 100, 'n1', 1, 'a');
    propose(test, 100, 'n2', 1, 'b');
    decide(test, 200, MEMBERS, 1, 'b').complete(201, op, 'ok', { decided: 'a' });
    const result = safety(finish(test));
    expect(result).toMatchObject({ verdict: 'invalid', details: { agreement: 1 } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Agreement: n1 has "b" for instance 1, and n1 returned "a" at 0.201 s."`,
    );
  });

  it('flags a decided value that was proposed only for another instance (validity)', () => {
    const test = history();
    propose(test, 100, 'n1', 1, 'a');
    propose(test, 100, 'n1', 2, 'b');
    decide(decide(test, 200, MEMBERS, 1, 'b'), 200, MEMBERS, 2, 'b');
    const result = safety(finish(test));
    expect(result).toMatchObject({ verdict: 'invalid', details: { agreement: 0, validity: 1 } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Validity: n1 has "b" for instance 1, which no client proposed for it."`,
    );
  });

  it('flags a second decision after a restart with state (irrevocability), but not after state loss', () => {
    for (const life of [1, 2]) {
      const test = history(life === 1 ? {} : { conditions: { livesLost: ['n2'] } });
      propose(test, 100, 'n1', 1, 'a');
      decide(test, 200, MEMBERS, 1, 'a');
      test.member('n2', 300, 'crash').up('n2', 400, life, life === 1 ? 2 : 1);
      const result = safety(finish(decide(test, 500, ['n2'], 1, 'a')));
      if (life === 1) {
        expect(result.details).toMatchObject({ irrevocability: 1 });
        expect(result.witness?.summary).toMatchInlineSnapshot(
          `"Irrevocability: n2 decided instance 1 as "a", and again at 0.500 s as "a"."`,
        );
      }
      expect(result.verdict).toBe(life === 1 ? 'invalid' : 'valid');
    }
  });

  it('flags instances that some correct member does not decide within the bound (termination)', () => {
    const never = history();
    propose(never, 100, 'n1', 1, 'a');
    const undecided = termination(finish(never));
    expect(undecided.verdict).toBe('invalid');
    expect(undecided.witness?.summary).toMatchInlineSnapshot(
      `"Termination: instance 1 was never decided by n1, n2, n3; n1 accepted a proposal for it at 0.100 s."`,
    );
    const partial = history({ conditions: { livesLost: ['n3'] } });
    propose(partial, 100, 'n3', 1, 'a');
    const result = termination(finish(decide(partial, 200, ['n1'], 1, 'a')));
    expect(result).toMatchObject({ verdict: 'invalid', isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Termination: instance 1 was never decided by n2; n1 decided it at 0.200 s."`,
    );
  });

  it('requires no decision if the only member that accepted the proposal loses its state', () => {
    const test = history({ conditions: { livesLost: ['n3'] } });
    propose(test, 100, 'n1', 1, 'a');
    propose(test, 100, 'n3', 2, 'b');
    expect(termination(finish(decide(test, 200, ['n1', 'n2'], 1, 'a')))).toMatchObject({ verdict: 'valid', judged: 1 });
  });

  it('is unknown if the run ended early, or after an unplanned crash', () => {
    const endedEarly = history();
    propose(endedEarly, 9800, 'n1', 1, 'a');
    expect(termination(finish(endedEarly, 10_500))).toMatchObject({ verdict: 'unknown', details: { pending: 1 } });
    const interrupted = history();
    propose(interrupted, 100, 'n1', 1, 'a');
    expect(termination(interrupted.end(300, 'interrupted')).verdict).toBe('unknown');
    const crashed = history();
    propose(crashed, 100, 'n1', 1, 'a');
    decide(crashed, 200, ['n1', 'n2'], 1, 'a').member('n3', 150, 'crash');
    expect(termination(finish(crashed))).toMatchObject({ verdict: 'unknown', reason: 'n3 crashed' });
  });

  it('is unknown without decisions, and not applicable outside the fault model or without proposals', () => {
    const none = history();
    propose(none, 100, 'n1', 1, 'a');
    expect(safety(finish(none)).verdict).toBe('unknown');
    const outOfModel = history({}, 'too few voters');
    propose(outOfModel, 100, 'n1', 1, 'a');
    expect(termination(finish(outOfModel))).toMatchObject({ verdict: 'not-applicable', violations: 1 });
    expect(safety(finish(history())).verdict).toBe('not-applicable');
  });

  it('never flags random legal histories', () => {
    for (let seed = 0; seed < 100; seed++) {
      const random = split('consensus', seed);
      const test = history();
      for (let instance = 1; instance <= 10; instance++) {
        const proposers = random.sample(MEMBERS, 1 + random.int(3));
        const ops = proposers.map((member) => propose(test, 100 + random.int(100), member, instance, `${member}!`));
        const value = `${proposers[0]}!`;
        for (const member of random.shuffle([...MEMBERS]))
          decide(test, 300 + random.int(9000), [member], instance, value);
        for (const op of ops) test.complete(9500, op, 'ok', { decided: value });
      }
      finish(test);
      expect(safety(test), String(seed)).toMatchObject({ verdict: 'valid', violations: 0 });
      expect(termination(test), String(seed)).toMatchObject({ verdict: 'valid', violations: 0 });
    }
  });
});

describe('consensus safety', () => {
  it('counts decided instances and decisions', () => {
    const test = history();
    for (const instance of [1, 2, 3]) propose(test, 100, 'n1', instance, 'a');
    finish(decide(decide(test, 200, MEMBERS, 1, 'a'), 200, MEMBERS, 2, 'a'));
    expect(safety(test)).toMatchObject({
      judged: 2,
      reason: '2 instances decided with the same value everywhere, in 6 decisions',
    });
    expect(termination(test).reason).toBe('1 of 3 instances not decided by every correct member in time');
  });

  it('counts each conflicting value, and each instance once for each sub-property', () => {
    const test = history();
    for (const value of ['a', 'b', 'c']) propose(test, 100, 'n1', 1, value);
    decide(decide(decide(test, 200, ['n1'], 1, 'a'), 300, ['n2'], 1, 'b'), 400, ['n3'], 1, 'c');
    decide(decide(test, 500, MEMBERS, 2, 'x'), 600, ['n1', 'n1'], 3, 'x');
    expect(safety(finish(test))).toMatchObject({
      violations: 5,
      reason:
        'in 1 of 3 instances members decided different values; in 1 of 3 instances a member decided twice; in 2 of 3 instances members decided a value that no client proposed',
      witness: { lines: [{ member: 'n1' }, { member: 'n2' }] },
      details: { agreement: 2, validity: 2, irrevocability: 1, decisions: 8 },
    });
  });

  it('reads only proposals with an instance, and their first response', () => {
    const test = history();
    const op = propose(test, 100, 'n1', 1, 'a');
    test.complete(110, test.invoke(100, 'n1', 'consensus', 'c', 'read', { instance: 1 }), 'ok', { decided: 'b' });
    test.complete(110, test.invoke(100, 'n1', 'consensus', 'c', 'propose', { value: 'b' }), 'ok', { decided: 'b' });
    test.complete(200, op, 'ok', { decided: 'a' }).complete(300, op, 'ok', { decided: 'b' });
    expect(safety(finish(test))).toMatchObject({ verdict: 'valid', judged: 1 });
  });

  it('ignores the decisions and responses of a Byzantine member', () => {
    const faults: PlannedFault[] = [
      { id: 'b', type: 'byzantine', targets: ['n3'], channel: 'c', behaviour: 'x', atMs: 0, untilMs: 9000 },
    ];
    const test = history({ faults });
    test.complete(150, propose(test, 100, 'n3', 1, 'a'), 'ok', { decided: 'x' });
    finish(decide(decide(test, 200, ['n1', 'n2'], 1, 'a'), 200, ['n3'], 1, 'y'));
    expect(safety(test)).toMatchObject({ verdict: 'valid', details: { decisions: 2 } });
    expect(termination(test)).toMatchObject({
      reason: '1 instance decided by all 2 correct members',
      details: { pending: 0, correct: 2 },
    });
  });
});

describe('consensus termination', () => {
  it.each([
    [11_000, 100, 'invalid'],
    [11_001, 100, 'unknown'],
    [100, 11_000, 'invalid'],
    [100, 11_001, 'unknown'],
  ])('with a proposal at %i ms, a fault until %i ms and final reads at 12 s is %s', (atMs, untilMs, verdict) => {
    const test = history().fault(50, 'f', 'loss', 'start').fault(untilMs, 'f', 'loss', 'end');
    propose(test, atMs, 'n1', 1, 'a');
    expect(termination(finish(test)).verdict).toBe(verdict);
  });

  it('is due from the earliest proposal, and tells undecided instances from partly decided ones', () => {
    const test = history();
    for (const [atMs, member] of [
      [300, 'n1'],
      [200, 'n2'],
      [200, 'n3'],
      [400, 'n1'],
    ] as const)
      propose(test, atMs, member, 1, 'a');
    expect(termination(finish(decide(test, 500, ['n1'], 2, 'a'))).forms).toMatchObject([
      {
        form: 'undecided',
        witness: {
          summary: 'Termination: instance 1 was never decided by n1, n2, n3; n2 accepted a proposal for it at 0.200 s.',
        },
      },
      { form: 'partly-decided' },
    ]);
  });

  it('says which evidence is missing', () => {
    const [early, interrupted, unaccepted] = [history(), history(), history()];
    for (const test of [early, interrupted]) propose(test, 9800, 'n1', 1, 'a');
    unaccepted.invoke(100, 'n1', 'consensus', 'c', 'propose', { instance: 1, value: 'a' });
    const tests = [finish(early, 10_500), interrupted.end(9900, 'interrupted'), finish(unaccepted)];
    expect(tests.map((test) => termination(test).reason)).toEqual([
      '1 instance had not been decided by every correct member: the run ended before the termination bound expired',
      '1 instance had not been decided by every correct member: the run was interrupted',
      'no proposal was accepted',
    ]);
    expect(safety(unaccepted).reason).toBe('no instance was decided');
  });
});
