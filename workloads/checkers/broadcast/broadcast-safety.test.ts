import { describe, expect, it } from 'vitest';
import { claim, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import { UNKNOWN_ORIGIN } from '../../../domain/model/claims/broadcast-claims.ts';
import type { Claim } from '../../../impl/protocol.ts';
import { split } from '../../../util/rng.ts';
import { loss, outcomeOf } from '../common/scenario.testkit.ts';
import { createBroadcastSafetyChecker } from './broadcast-safety.ts';

const MEMBERS = ['n1', 'n2', 'n3', 'n4'];

function history(extra: Partial<TestOptions> = {}, outOfModelReason?: string): TestHistory {
  const claims = [claim('broadcast-safety', outOfModelReason === undefined ? {} : { beyond: () => outOfModelReason })];
  return new TestHistory({
    members: MEMBERS,
    channels: [{ name: 'b', role: 'reliable-broadcast', claims, bounds: { deliveryMs: 1000 } }],
    ...extra,
  });
}

function send(test: TestHistory, atMs: number, origin: string, sequence: number, value: string): TestHistory {
  const op = test.invoke(atMs, origin, 'reliable-broadcast', 'b', 'broadcast', value);
  test.observe(atMs, origin, 'b', { kind: 'broadcast', operation: op, sequence });
  return test.complete(atMs, op, 'ok', { origin, life: 1, sequence });
}

function deliver(
  test: TestHistory,
  atMs: number,
  to: readonly string[],
  origin: string,
  sequence: number,
  value: string,
) {
  for (const member of to) test.observe(atMs, member, 'b', { kind: 'deliver', origin, originLife: 1, sequence, value });
  return test;
}

function finish(test: TestHistory, finalMs = 12_000): TestHistory {
  return test
    .phase(10_000, 'heal')
    .phase(finalMs, 'final')
    .end(finalMs + 100);
}

const check = (test: TestHistory) => test.property(createBroadcastSafetyChecker, 'broadcast-safety');

describe('broadcast-safety checker', () => {
  it('accepts a correct history, even with identical payloads', () => {
    const test = history();
    send(test, 100, 'n1', 0, 'a');
    send(test, 200, 'n1', 1, 'a');
    send(test, 300, 'n2', 0, 'a');
    deliver(test, 400, MEMBERS, 'n1', 0, 'a');
    deliver(test, 400, MEMBERS, 'n1', 1, 'a');
    deliver(test, 400, MEMBERS, 'n2', 0, 'a');
    expect(check(finish(test))).toMatchObject({ verdict: 'valid', judged: 3, violations: 0 });
  });

  it('flags an accepted broadcast that is delivered nowhere (validity)', () => {
    const result = check(finish(send(history(), 100, 'n1', 0, 'a')));
    expect(result).toMatchObject({ verdict: 'invalid', isLate: true, details: { validity: 1, totality: 0 } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Validity: broadcast 0 of n1 never reached n1, n2, n3, n4."`,
    );
  });

  it('flags a partial delivery (totality), even from a Byzantine origin', () => {
    const test = history({ conditions: { byzantine: ['n4'] } });
    const result = check(finish(deliver(test.planned(1, 'n4', 'w', 'b', 'broadcast', 'a'), 100, ['n1'], 'n4', 0, 'a')));
    expect(result).toMatchObject({ verdict: 'invalid', isLate: true, details: { validity: 0, totality: 1 } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Totality: n1 delivered broadcast 0 of n4, and n2, n3 never did."`,
    );
  });

  it('flags a second delivery (no duplication)', () => {
    const test = deliver(send(history(), 100, 'n1', 0, 'a'), 200, MEMBERS, 'n1', 0, 'a');
    const result = check(finish(deliver(test, 300, ['n3'], 'n1', 0, 'a')));
    expect(result).toMatchObject({ verdict: 'invalid', details: { noDuplication: 1 } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"No duplication: n3 delivered broadcast 0 of n1 twice, again at 0.300 s."`,
    );
    expect(result.isLate).toBeUndefined();
  });

  it('does not report a safety violation as merely late when a time bound is missed too', () => {
    const test = deliver(send(history(), 100, 'n1', 0, 'a'), 200, ['n1', 'n2'], 'n1', 0, 'a');
    const result = check(finish(deliver(test, 300, ['n2'], 'n1', 0, 'a')));
    expect(result).toMatchObject({ verdict: 'invalid', details: { noDuplication: 1, totality: 1 } });
    expect(result.isLate).toBeUndefined();
  });

  it('flags a value that a correct origin never sent (integrity), but exempts a Byzantine origin', () => {
    const planned = (test: TestHistory) => test.planned(1, 'n4', 'w', 'b', 'broadcast', 'a');
    const invented = check(finish(deliver(planned(history()), 200, MEMBERS, 'n1', 5, 'ghost')));
    expect(invented).toMatchObject({ verdict: 'invalid', details: { integrity: 1 } });
    expect(invented.witness?.summary).toMatchInlineSnapshot(
      `"Integrity: n1 delivered broadcast 5 of n1 as "ghost", which its origin never broadcast."`,
    );
    const other = check(finish(deliver(send(history(), 100, 'n1', 0, 'a'), 200, MEMBERS, 'n1', 0, 'b')));
    expect(other).toMatchObject({ verdict: 'invalid', details: { integrity: 1 } });
    expect(other.witness?.summary).toMatchInlineSnapshot(
      `"Integrity: n1 delivered broadcast 0 of n1 as "b", but its origin broadcast "a"."`,
    );
    const byzantineMember = planned(history({ conditions: { byzantine: ['n4'] } }));
    expect(check(finish(deliver(byzantineMember, 200, MEMBERS, 'n4', 5, 'ghost'))).verdict).toBe('valid');
  });

  it('accepts one delivered broadcast for each indeterminate request', () => {
    const withRequest = (outcome: 'info' | 'fail' | undefined, value: string, atMs = 100): TestHistory => {
      const test = history();
      const op = test.invoke(atMs, 'n1', 'reliable-broadcast', 'b', 'broadcast', value);
      return outcome === undefined ? test : test.complete(atMs + 50, op, outcome);
    };
    for (const outcome of ['info', undefined] as const) {
      const exempt = check(finish(deliver(withRequest(outcome, 'a'), 200, MEMBERS, 'n1', 0, 'a')));
      expect(exempt, outcome).toMatchObject({ verdict: 'valid', violations: 0, judged: 1 });
      // Totality still applies: once one member delivers it, all must.
      const partial = check(finish(deliver(withRequest(outcome, 'a'), 200, ['n2'], 'n1', 0, 'a')));
      expect(partial, outcome).toMatchObject({ details: { integrity: 0, validity: 0, totality: 1 } });
    }
    const twice = deliver(deliver(withRequest('info', 'a'), 200, MEMBERS, 'n1', 0, 'a'), 200, MEMBERS, 'n1', 1, 'a');
    for (const test of [
      twice,
      deliver(withRequest('fail', 'a'), 200, MEMBERS, 'n1', 0, 'a'),
      deliver(withRequest('info', 'a'), 200, MEMBERS, 'n1', 0, 'b'),
      deliver(withRequest('info', 'a'), 200, MEMBERS, 'n2', 0, 'a'),
      deliver(withRequest('info', 'a', 300), 200, MEMBERS, 'n1', 0, 'a'),
    ]) {
      expect(check(finish(test))).toMatchObject({ verdict: 'invalid', details: { integrity: 1 } });
    }
  });

  it('flags two values for one instance (consistency), unless a Byzantine member reports one of them', () => {
    const test = history({ conditions: { byzantine: ['n4'] } }).planned(1, 'n4', 'w', 'b', 'broadcast', 'a');
    deliver(deliver(test, 200, ['n1', 'n2'], 'n4', 0, 'a'), 210, ['n3'], 'n4', 0, 'b');
    const result = check(finish(test));
    expect(result).toMatchObject({ verdict: 'invalid', details: { consistency: 1, totality: 0 } });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"Consistency: n1 delivered broadcast 0 of n4 as "a", n3 as "b"."`,
    );
    const exempt = history({ conditions: { byzantine: ['n4'] } }).planned(1, 'n4', 'w', 'b', 'broadcast', 'a');
    deliver(deliver(exempt, 200, ['n1', 'n2', 'n3'], 'n4', 0, 'a'), 210, ['n4'], 'n4', 0, 'b');
    expect(check(finish(exempt)).verdict).toBe('valid');
  });

  it('is unknown if the run was interrupted or ended before the delivery bound', () => {
    for (const test of [
      finish(deliver(send(history(), 9600, 'n1', 0, 'a'), 9700, ['n1'], 'n1', 0, 'a'), 10_500),
      deliver(send(history(), 100, 'n1', 0, 'a'), 200, ['n1'], 'n1', 0, 'a').end(300, 'interrupted'),
      deliver(send(history(), 100, 'n1', 0, 'a'), 200, ['n1'], 'n1', 0, 'a'),
    ]) {
      expect(check(test)).toMatchObject({ verdict: 'unknown', violations: 0, details: { pending: 1 } });
    }
    const interrupted = deliver(send(history(), 100, 'n1', 0, 'a'), 200, MEMBERS, 'n1', 0, 'b');
    expect(check(interrupted.end(300, 'interrupted')).verdict).toBe('invalid');
  });

  it('exempts a member that loses its state, and lets its new life deliver again', () => {
    const test = history({ conditions: { livesLost: ['n4'] } });
    deliver(send(test, 100, 'n1', 0, 'a'), 200, ['n1', 'n2', 'n3', 'n4'], 'n1', 0, 'a');
    test.member('n4', 300, 'crash').up('n4', 400, 2);
    expect(check(finish(deliver(test, 500, ['n4'], 'n1', 0, 'a')))).toMatchObject({
      verdict: 'valid',
      details: { correct: 3 },
    });
  });

  it('is unknown after an unplanned crash', () => {
    const test = deliver(send(history(), 100, 'n1', 0, 'a'), 200, ['n1', 'n2', 'n3'], 'n1', 0, 'a');
    expect(check(finish(test.member('n4', 300, 'crash')))).toMatchObject({
      verdict: 'unknown',
      reason: 'n4 crashed',
    });
  });

  it('is not applicable outside the fault model, or without broadcasts', () => {
    expect(check(finish(send(history({}, 'f + 1 Byzantine members'), 100, 'n1', 0, 'a')))).toMatchObject({
      verdict: 'not-applicable',
      beyondClaims: expect.stringContaining('f + 1 Byzantine members'),
      violations: 1,
    });
    expect(check(finish(history())).verdict).toBe('not-applicable');
  });

  it('never flags random legal histories', () => {
    for (let seed = 0; seed < 200; seed++) {
      const random = split('bracha', seed);
      const test = history({ conditions: { byzantine: ['n4'] } });
      for (let i = 0; i < 20; i++) {
        const origin = MEMBERS[random.int(4)] ?? 'n1';
        const value = `v${random.int(3)}`;
        // A Byzantine origin may send anything; correct members either all deliver the same value, or none delivers.
        if (origin !== 'n4') send(test, 100 + i, origin, i, value);
        else test.planned(100 + i, origin, 'w', 'b', 'broadcast', value);
        if (origin === 'n4' && random.int(2) === 0) continue;
        for (const member of random.shuffle([...MEMBERS]))
          deliver(test, 200 + random.int(900), [member], origin, i, value);
      }
      expect(check(finish(test)), String(seed)).toMatchObject({ verdict: 'valid', violations: 0 });
    }
  });
});

function withClaim(
  extra: Partial<Claim>,
  options: Partial<TestOptions> = {},
  hasAdapterDeliveries = false,
): TestHistory {
  const role = hasAdapterDeliveries ? 'membership' : 'reliable-broadcast';
  const claims = [claim('broadcast-safety', extra)];
  return history({
    ...options,
    channels: [{ name: 'b', role, claims, bounds: { deliveryMs: 1000 }, hasAdapterDeliveries }],
  });
}

/** n1 broadcasts "a" at 100 ms, and these members deliver it at 200 ms. */
const reaching = (to: readonly string[], test = history()) =>
  deliver(send(test, 100, 'n1', 0, 'a'), 200, to, 'n1', 0, 'a');

describe('the result of broadcast-safety', () => {
  it('counts broadcasts, deliveries and correct members', () => {
    expect(check(finish(reaching(MEMBERS)))).toEqual({
      name: 'broadcast-safety',
      channel: 'b',
      verdict: 'valid',
      reason: '1 broadcast delivered by all 4 correct members, with the same value',
      judged: 1,
      violations: 0,
      details: {
        validity: 0,
        noDuplication: 0,
        integrity: 0,
        consistency: 0,
        timeliness: 0,
        totality: 0,
        deliveries: 4,
        pending: 0,
        correct: 4,
      },
    });
  });

  it('counts each broadcast once, however many sub-properties it violates', () => {
    const test = send(reaching(['n1', 'n2']), 300, 'n1', 1, 'b');
    deliver(send(test, 400, 'n2', 0, 'c'), 500, MEMBERS, 'n2', 0, 'c');
    expect(check(finish(test))).toMatchObject({
      violations: 3,
      isLate: true,
      reason: '2 of 3 broadcasts violated it: 2 accepted but not delivered by all, 1 delivered by only some members',
      witness: {
        lines: [
          { type: 'invoke', op: 0 },
          { kind: 'deliver', member: 'n1' },
        ],
      },
    });
  });

  it.each<readonly [string, () => TestHistory]>([
    ['no broadcast was accepted', () => finish(history().planned(100, 'n1', 'w', 'b', 'broadcast', 'a'))],
    ['the run was interrupted', () => reaching(MEMBERS).end(300, 'interrupted')],
    [
      '1 broadcast had not reached every correct member: the run was interrupted',
      () => reaching(['n1']).end(300, 'interrupted'),
    ],
    [
      '1 broadcast had not reached every correct member: the run ended before the delivery bound expired',
      () => finish(send(history(), 11_001, 'n1', 0, 'a')),
    ],
    [
      'the response to 1 accepted broadcast has no broadcast id',
      () => {
        const test = reaching(MEMBERS);
        return finish(test.complete(301, test.invoke(300, 'n1', 'w', 'b', 'broadcast', 'b'), 'ok'));
      },
    ],
  ])('is unknown because %s', (reason, build) => {
    expect(check(build())).toMatchObject({ verdict: 'unknown', reason });
  });
});

describe('a missing delivery', () => {
  it.each<readonly [string, string, () => TestHistory]>([
    ['the bound ends with the final reads', 'undelivered', () => send(history(), 11_000, 'n1', 0, 'a')],
    [
      'it was first delivered late',
      'late,undelivered',
      () => deliver(send(history(), 100, 'n1', 0, 'a'), 11_500, ['n1'], 'n1', 0, 'a'),
    ],
    ['a member restarts too late', 'unknown', () => reaching(['n1']).member('n2', 300, 'crash').up('n2', 11_001, 1, 2)],
    [
      'a fault ends too late',
      'unknown',
      () =>
        reaching(['n1'], history({ faults: [loss(300, 11_001)] }))
          .fault(300, 'loss-300', 'loss', 'start')
          .fault(11_001, 'loss-300', 'loss', 'end'),
    ],
    ['the origin crashed unexpectedly', 'unknown', () => reaching([]).member('n1', 300, 'crash')],
    ['the origin loses its state', 'unknown', () => reaching([], history({ conditions: { livesLost: ['n1'] } }))],
    ['only the origin of a real system lacks it', 'valid', () => reaching(['n2', 'n3', 'n4'], withClaim({}, {}, true))],
    ['another member of a real system lacks it', 'undelivered', () => reaching(['n2', 'n3'], withClaim({}, {}, true))],
    ['only the origin of a protocol lacks it', 'undelivered', () => reaching(['n2', 'n3', 'n4'])],
    [
      'only members of a real system that lose their state have it',
      'unknown',
      () => reaching(['n2'], withClaim({}, { conditions: { livesLost: ['n1', 'n2'] } }, true)),
    ],
  ])('if %s: %s', (_, expected, build) => {
    expect(outcomeOf(check(finish(build())))).toBe(expected);
  });
});

describe('integrity', () => {
  const accept = (test: TestHistory, member: string, operation: number, sequence: number) =>
    test.observe(100, member, 'b', { kind: 'broadcast', operation, sequence });

  it('flags the delivery of a rejected broadcast, which need not be delivered', () => {
    const rejected = () => {
      const test = history();
      const op = test.invoke(100, 'n1', 'w', 'b', 'broadcast', 'a');
      return accept(test, 'n1', op, 0).complete(110, op, 'fail');
    };
    expect(check(finish(rejected()))).toMatchObject({ judged: 0, violations: 0 });
    expect(check(finish(deliver(rejected(), 200, MEMBERS, 'n1', 0, 'a'))).witness).toMatchObject({
      summary: 'Integrity: n1 delivered broadcast 0 of n1 as "a", but its origin had rejected the broadcast.',
      lines: [{ type: 'invoke' }, { kind: 'deliver' }],
    });
  });

  it('flags a delivery that precedes the request', () => {
    const test = send(deliver(history(), 200, MEMBERS, 'n1', 0, 'a'), 300, 'n1', 0, 'a');
    expect(check(finish(test)).witness?.summary).toBe(
      'Integrity: n1 delivered broadcast 0 of n1 as "a" before it was requested at 0.300 s.',
    );
  });

  it('flags a message of unknown origin', () => {
    expect(check(finish(deliver(history(), 200, MEMBERS, UNKNOWN_ORIGIN, 0, 'a'))).witness).toMatchObject({
      summary: 'Integrity: n1 delivered an unknown message as "a", which nobody broadcast.',
      lines: [{ kind: 'deliver' }],
    });
  });

  it('flags two ids for one operation, unless the origin is Byzantine', () => {
    const twice = (test: TestHistory) =>
      check(finish(deliver(accept(reaching(MEMBERS, test), 'n1', 0, 1), 200, MEMBERS, 'n1', 1, 'a')));
    expect(twice(history())).toMatchObject({
      violations: 1,
      witness: { summary: 'Integrity: operation 0 is both broadcast 0 of n1 and broadcast 1 of n1.' },
    });
    expect(twice(history({ conditions: { byzantine: ['n1'] } })).verdict).toBe('valid');
  });
});

describe('outside the fault model', () => {
  const outside = (staysSafe = true) => withClaim({ beyond: () => 'why', staysSafe: () => staysSafe });
  const exempt = (fromMs: number, untilMs?: number) =>
    withClaim({ exemptions: () => [{ why: 'documented', fromMs, untilMs }] });
  const duplicated = [...MEMBERS, 'n2'];

  it.each<readonly [string, string[], () => TestHistory]>([
    ['all deliver', ['valid'], () => reaching(MEMBERS, outside())],
    ['some deliver', ['valid', 'not-applicable'], () => reaching(['n1'], outside())],
    [
      'a delivery is pending',
      ['valid', 'not-applicable'],
      () => send(reaching(MEMBERS, outside()), 11_500, 'n1', 1, 'b'),
    ],
    [
      'one is missing and one is pending',
      ['valid', 'not-applicable'],
      () => send(send(reaching(MEMBERS, outside()), 300, 'n1', 1, 'b'), 11_500, 'n1', 2, 'c'),
    ],
    ['nobody delivers', ['not-applicable'], () => reaching([], outside())],
    ['one delivers twice', ['duplicate'], () => reaching(duplicated, outside())],
    ['one delivers twice, and safety is not claimed', ['not-applicable'], () => reaching(duplicated, outside(false))],
    ['one delivers twice before the exemption', ['duplicate'], () => reaching(duplicated, exempt(5000))],
    ['a delivery is missing when the exemption begins', ['not-applicable'], () => reaching(['n1'], exempt(5000))],
    ['a delivery is missing after the exemption', ['undelivered'], () => reaching(['n1'], exempt(0, 5000))],
  ])('if %s, the results are %j', (_, expected, build) => {
    expect(finish(build()).check(createBroadcastSafetyChecker).map(outcomeOf)).toEqual(expected);
  });

  it('a claim that stays safe says that delivery was not checked', () => {
    expect(check(finish(reaching(MEMBERS, outside()))).reason).toBe(
      'none of 1 broadcast was duplicated or altered; their delivery is outside the fault model (not guaranteed in this configuration (why))',
    );
  });
});
