import { describe, expect, it } from 'vitest';
import type { TestChannel } from '../../../domain/facts/history.testkit.ts';
import { claim, MEMBERS, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { split } from '../../../util/rng.ts';
import { outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { chernoffBound } from '../common/tail-bound.ts';
import { createDeliveryChecker } from './delivery.ts';

function history(rate = 0.01, extra: Partial<TestOptions> = {}, outOfModelReason?: string): TestHistory {
  const claimOptions = outOfModelReason === undefined ? {} : { beyond: () => outOfModelReason };
  const claims = [
    claim('delivery', claimOptions),
    claim('coverage', { strength: 'probable', rate: () => rate, ...claimOptions }),
  ];
  return new TestHistory({
    channels: [{ name: 'r', role: 'dissemination', claims, bounds: { deliveryMs: 100 } }],
    ...extra,
  });
}

function send(test: TestHistory, atMs: number, origin: string, sequence: number, value: string): number {
  const op = test.invoke(atMs, origin, 'broadcast', 'r', 'broadcast', value);
  test.observe(atMs, origin, 'r', { kind: 'broadcast', operation: op, sequence });
  test.complete(atMs, op, 'ok', { origin, life: 1, sequence });
  return op;
}

function deliver(
  test: TestHistory,
  atMs: number,
  to: string,
  origin: string,
  sequence: number,
  value: string,
  life = 1,
) {
  return test.observe(atMs, to, 'r', { kind: 'deliver', origin, originLife: life, sequence, value });
}

function finish(test: TestHistory): TestHistory {
  return test.phase(10_000, 'heal').phase(11_000, 'final').end(11_100);
}

/** Sends `count` broadcasts 150 ms apart. Those selected by `isLost` reach only their origin. */
function sendBroadcasts(test: TestHistory, count: number, isLost: (i: number) => boolean): TestHistory {
  for (let i = 0; i < count; i++) {
    const at = 100 + i * 150;
    send(test, at, 'n1', i, `x${i}`);
    for (const member of MEMBERS) if (member === 'n1' || !isLost(i)) deliver(test, at + 10, member, 'n1', i, `x${i}`);
  }
  return test;
}

const check = (test: TestHistory, name: string) => test.property(createDeliveryChecker, name);

describe('delivery checker', () => {
  it('flags a view that lists a broadcast its member never delivered', () => {
    const listing = (list: string) => {
      const test = sendBroadcasts(history(), 3, (i) => i === 1)
        .phase(10_000, 'heal')
        .phase(11_000, 'final');
      for (const member of MEMBERS) test.view(11_050, member, 1, 'r', member, { 'n1/1': member === 'n2' ? list : '0' });
      return check(test.end(11_100), 'delivery');
    };
    expect(listing('0,2')).toMatchObject({ verdict: 'valid', details: { listed: 4 } });
    const result = listing('0-2');
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n2's view at 11.050 s lists broadcast 1 of n1, which n2 never delivered."`,
    );
    // A huge range must not be enumerated.
    expect(listing('0-900000000000')).toMatchObject({ verdict: 'invalid', violations: 1 });
  });

  it('accepts a correct history', () => {
    const test = finish(sendBroadcasts(history(), 20, () => false));
    expect(check(test, 'delivery')).toMatchObject({ verdict: 'valid', judged: 60, violations: 0 });
    expect(check(test, 'coverage')).toMatchObject({
      verdict: 'valid',
      judged: 20,
      details: { residue: 0, overlap: 1 },
    });
  });

  it('accepts the delivery of an indeterminate broadcast, but only with the requested value', () => {
    for (const [outcome, value, violations] of [
      ['info', 'a', 0],
      [undefined, 'a', 0],
      ['fail', 'a', 1],
      ['info', 'b', 1],
    ] as const) {
      const test = history();
      const op = test.invoke(100, 'n1', 'broadcast', 'r', 'broadcast', 'a');
      if (outcome !== undefined) test.complete(150, op, outcome);
      deliver(test, 200, 'n2', 'n1', 0, value);
      expect(check(finish(test), 'delivery'), `${outcome} ${value}`).toMatchObject({ violations });
    }
  });

  it('flags a duplicate delivery within one life, but not after state loss', () => {
    const twice = check(
      finish(
        deliver(
          sendBroadcasts(history(), 3, () => false),
          900,
          'n2',
          'n1',
          1,
          'x1',
        ),
      ),
      'delivery',
    );
    expect(twice).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(twice.witness?.summary).toMatchInlineSnapshot(`"n2 delivered broadcast 1 of n1 twice, again at 0.900 s."`);
    const restarted = sendBroadcasts(history(), 3, () => false)
      .member('n2', 800, 'crash')
      .up('n2', 850, 2);
    expect(check(finish(deliver(restarted, 900, 'n2', 'n1', 1, 'x1')), 'delivery').verdict).toBe('valid');
  });

  function checkInvented(sequence: number) {
    const test = sendBroadcasts(history(), 2, () => false);
    send(test, 800, 'n1', 2, 'x2');
    return check(finish(deliver(test, 900, 'n2', 'n1', sequence, 'ghost')), 'delivery');
  }

  it.each([7, 2])('flags an invented delivery (sequence %i)', (sequence) => {
    const result = checkInvented(sequence);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(result.witness?.lines).toContainEqual(expect.objectContaining({ member: 'n2', sequence, value: 'ghost' }));
  });

  it('describes an invented delivery', () => {
    expect([7, 2].map((sequence) => checkInvented(sequence).witness?.summary)).toMatchInlineSnapshot(`
      [
        "n2 delivered broadcast 7 of n1 as "ghost" at 0.900 s, which its origin never broadcast.",
        "n2 delivered broadcast 2 of n1 as "ghost" at 0.900 s, but its origin broadcast "x2".",
      ]
    `);
  });

  it('flags a value altered in transit, and the delivery of a failed broadcast', () => {
    const test = history();
    send(test, 100, 'n1', 0, 'a');
    deliver(deliver(test, 110, 'n2', 'n1', 0, 'a'), 120, 'n3', 'n1', 0, 'b');
    const changed = check(finish(test), 'delivery');
    expect(changed.verdict).toBe('invalid');
    expect(changed.witness?.summary).toMatchInlineSnapshot(`"n3 delivered broadcast 0 of n1 as "b", others as "a"."`);
    const refused = history();
    const op = refused.invoke(100, 'n1', 'broadcast', 'r', 'broadcast', 'a');
    refused.observe(100, 'n1', 'r', { kind: 'broadcast', operation: op, sequence: 0 }).complete(101, op, 'fail');
    const delivered = check(finish(deliver(refused, 110, 'n2', 'n1', 0, 'a')), 'delivery');
    expect(delivered.verdict).toBe('invalid');
    expect(delivered.witness?.summary).toMatchInlineSnapshot(
      `"n2 delivered broadcast 0 of n1 as "a" at 0.110 s, but its origin had rejected the broadcast."`,
    );
  });

  it('is not applicable without broadcasts, unless something is delivered', () => {
    expect(check(finish(history()), 'delivery').verdict).toBe('not-applicable');
    expect(check(finish(deliver(history(), 900, 'n2', 'n1', 0, 'a')), 'delivery').verdict).toBe('invalid');
  });

  it('is unknown if nothing was delivered', () => {
    const test = history();
    test.complete(101, test.invoke(100, 'n1', 'broadcast', 'r', 'broadcast', 'a'), 'fail');
    const delivery = check(finish(test), 'delivery');
    expect(delivery.verdict).toBe('unknown');
    expect(delivery.reason).toMatchInlineSnapshot(`"no broadcast was delivered: refused"`);
    const coverage = check(finish(test), 'coverage');
    expect(coverage.verdict).toBe('unknown');
    expect(coverage.reason).toMatchInlineSnapshot(`"no broadcast was accepted: refused"`);
  });
});

describe('coverage', () => {
  it('flags a residue far above the claim, and names the worst broadcast', () => {
    const result = check(finish(sendBroadcasts(history(0.01), 30, (i) => i % 2 === 0)), 'coverage');
    expect(result).toMatchObject({ verdict: 'invalid', judged: 30, violations: 15 });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"broadcast 0 of n1, sent at 0.100 s with no severe fault active, never reached n2, n3."`,
    );
  });

  it('accepts a residue that is within the claim, or not significantly above it', () => {
    expect(check(finish(sendBroadcasts(history(0.01), 30, (i) => i === 3)), 'coverage').verdict).toBe('valid');
    expect(check(finish(sendBroadcasts(history(0.5), 30, (i) => i % 2 === 0)), 'coverage').verdict).toBe('valid');
  });

  it('reduces the effective sample size for concurrent broadcasts', () => {
    const reasons = [];
    for (const [rate, missed, verdict] of [
      [0.02, 30, 'valid'],
      [0.005, 30, 'unknown'],
      [0.005, 0, 'valid'],
    ] as const) {
      const test = history(rate);
      for (let i = 0; i < 30; i++) send(test, 100, 'n1', i, `x${i}`);
      for (const member of MEMBERS) {
        for (let i = member === 'n1' ? 0 : missed; i < 30; i++) deliver(test, 110, member, 'n1', i, `x${i}`);
      }
      const result = check(finish(test), 'coverage');
      expect(result).toMatchObject({ verdict, details: { overlap: 30 } });
      reasons.push(result.reason);
    }
    expect(reasons).toMatchInlineSnapshot(`
      [
        "100 % of deliveries missing in 30 fault-free broadcasts; claimed: at most 2 %; the difference is not statistically significant",
        "100 % of deliveries missing in 30 fault-free broadcasts; claimed: at most 0.5 %. 30 fault-free broadcasts is too small a sample: increase --time, or inject fewer faults",
        "0 % of deliveries missing in 30 fault-free broadcasts; claimed: at most 0.5 %",
      ]
    `);
  });

  it('gives no p-value if the claim allows no miss', () => {
    const test = history(0);
    send(test, 100, 'n1', 0, 'x');
    deliver(test, 110, 'n1', 'n1', 0, 'x');
    expect(check(finish(test), 'coverage')).toMatchObject({
      verdict: 'invalid',
      reason: expect.not.stringContaining('p <'),
    });
  });

  it('checks only fault-free broadcasts, and measures the others', () => {
    const fault = { id: 'f', type: 'loss', links: 'all', probability: 0.5, atMs: 0, untilMs: 9000 } as const;
    const all = history(0.01, { faults: [fault] })
      .fault(0, 'f', 'loss', 'start')
      .fault(9000, 'f', 'loss', 'end');
    const disturbed = check(finish(sendBroadcasts(all, 30, (i) => i % 2 === 0)), 'coverage');
    expect(disturbed).toMatchObject({
      verdict: 'not-applicable',
      judged: 0,
      details: { touched: 30, touchedPairs: 90, touchedMissed: 30 },
    });
    const part = history(0.01, { faults: [fault] })
      .fault(0, 'f', 'loss', 'start')
      .fault(700, 'f', 'loss', 'end');
    expect(check(finish(sendBroadcasts(part, 30, (i) => i < 3)), 'coverage')).toMatchObject({
      verdict: 'valid',
      judged: 26,
      details: { touched: 4 },
    });
  });

  it('skips broadcasts sent while a member is down, or too late to propagate', () => {
    const down = sendBroadcasts(history(0.01).member('n3', 50, 'crash').up('n3', 9000, 1, 2), 30, (i) => i % 2 === 0);
    expect(check(finish(down), 'coverage').verdict).toBe('not-applicable');
    const interrupted = history(0.01);
    send(interrupted, 100, 'n1', 0, 'x');
    expect(check(interrupted.end(150, 'interrupted'), 'coverage')).toMatchObject({ verdict: 'unknown' });
  });

  it('with a membership protocol, skips broadcasts until all members list each other as alive', () => {
    const channels = [
      { name: 's', role: 'membership' },
      {
        name: 'r',
        role: 'dissemination',
        claims: [claim('coverage', { strength: 'probable' as const, rate: () => 0.01 })],
        bounds: { deliveryMs: 100 },
      },
    ];
    const test = history(0.01, { channels });
    for (const member of MEMBERS) {
      for (const subject of MEMBERS) {
        const atMs = member === 'n3' ? 2000 : 10;
        test.observe(atMs, member, 's', { kind: 'status', subject, subjectLife: 1, status: 'alive', incarnation: 0 });
      }
    }
    const result = check(finish(sendBroadcasts(test, 30, (i) => 100 + i * 150 < 2000)), 'coverage');
    expect(result).toMatchObject({ verdict: 'valid', judged: 17, details: { touched: 13 } });
  });

  it('is not applicable outside the fault model', () => {
    const result = check(finish(sendBroadcasts(history(0.01, {}, 'too small'), 30, (i) => i % 2 === 0)), 'coverage');
    expect(result).toMatchObject({
      verdict: 'not-applicable',
      beyondClaims: expect.stringContaining('too small'),
      violations: 15,
    });
  });

  it('never flags runs within the claimed rate, even if entire broadcasts are lost', () => {
    const random = split('coverage');
    const result = Array.from({ length: 200 }, () => {
      const test = finish(sendBroadcasts(history(0.1), 60, () => random.next() < 0.1));
      return check(test, 'coverage').verdict;
    });
    expect(result).not.toContain('invalid');
    // About 1% of runs have a residue high enough to be `unknown`.
    expect(result.filter((verdict) => verdict !== 'valid').length).toBeLessThanOrEqual(4);
  });
});

describe('chernoffBound', () => {
  it('is a reasonably tight upper bound on the exact binomial tail', () => {
    for (const [n, k, p] of [
      [20, 10, 0.1],
      [100, 20, 0.05],
      [50, 40, 0.5],
    ] as const) {
      const exact = binomialTail(n, k, p);
      const bound = chernoffBound(k / n, p, n);
      expect(bound).toBeGreaterThanOrEqual(exact);
      expect(bound).toBeLessThan(exact * 30);
    }
  });

  it('is 1 for a mean within the rate, and 0 for any excess over a rate of 0', () => {
    expect(chernoffBound(0.1, 0.1, 1000)).toBe(1);
    expect(chernoffBound(0.01, 0, 1)).toBe(0);
  });
});

function binomialTail(n: number, k: number, p: number): number {
  let term = (1 - p) ** n;
  let tail = k === 0 ? term : 0;
  for (let i = 1; i <= n; i++) {
    term *= ((n - i + 1) / i) * (p / (1 - p));
    if (i >= k) tail += term;
  }
  return tail;
}

describe('coverage through an adapter', () => {
  /** n3 is down from 1 to 2 s. The origin never delivers its own broadcasts, and the one at `lostMs` reaches nobody. */
  function coverage(lostMs?: number) {
    const bounds = { deliveryMs: 500, convergenceMs: 3000 };
    const test = new TestHistory({
      channels: [{ name: 'r', role: 'dissemination', claims: [claim('coverage')], bounds, hasAdapterDeliveries: true }],
    });
    test.member('n3', 1000, 'crash').up('n3', 2000, 1, 2);
    for (const atMs of [100, 4000, 6000, 10_900]) {
      send(test, atMs, 'n1', atMs, `x${atMs}`);
      if (atMs !== lostMs) for (const to of MEMBERS.slice(1)) deliver(test, atMs + 10, to, 'n1', atMs, `x${atMs}`);
    }
    return finish(test).property(createDeliveryChecker, 'coverage');
  }

  it('counts a complete broadcast whose bound outlasts the run', () => {
    expect(coverage()).toMatchObject({ verdict: 'valid', judged: 3 });
  });

  it('allows a loss only while the system reconnects', () => {
    expect([100, 4000, 6000].map((lostMs) => coverage(lostMs).verdict)).toEqual(['invalid', 'valid', 'invalid']);
  });
});

const DISSEMINATION: TestChannel = { name: 'r', role: 'dissemination', claims: [claim('delivery')] };

function cluster(channel: Partial<TestChannel> = {}, options: Partial<TestOptions> = {}): Scenario {
  return new Scenario({ channels: [{ ...DISSEMINATION, ...channel }], ...options });
}

/** n1 broadcasts `a` at 100 ms, and these members deliver it. */
function broadcast(run: Scenario, ...receivers: string[]): Scenario {
  send(run, 100, 'n1', 0, 'a');
  for (const member of receivers) deliver(run, 110, member, 'n1', 0, 'a');
  return run;
}

const deliveryOf = (run: Scenario) =>
  run
    .finish()
    .check(createDeliveryChecker)
    .find(({ name }) => name === 'delivery');

describe('violations of delivery', () => {
  const byzantine = (member: string): Partial<TestOptions> => {
    const fault: PlannedFault = {
      id: 'b',
      type: 'byzantine',
      targets: [member],
      channel: 'r',
      behaviour: 'forge',
      atMs: 0,
      untilMs: 900,
    };
    return { faults: [fault] };
  };

  it.each<readonly [string, string, (run: Scenario) => unknown]>([
    ['altered', 'n1', (run) => deliver(run, 120, 'n3', 'n1', 0, 'b')],
    ['unwritten', 'n1', (run) => deliver(run, 120, 'n3', 'n1', 5, 'b')],
    ['reused', 'n1', (run) => send(run, 200, 'n1', 0, 'b')],
    ['undelivered', 'n3', (run) => run.view(15_000, 'n3', 1, 'r', 'd', { 'n1/1': '0' })],
  ])('have the form %s, unless %s is Byzantine', (form, member, violate) => {
    const outcomes = [{}, byzantine(member)].map((options) => {
      const run = broadcast(cluster({}, options), 'n2');
      violate(run);
      return outcomeOf(deliveryOf(run));
    });
    expect(outcomes).toEqual([form, 'valid']);
  });

  it('include a delivery before the request, beyond the scheduling margin', () => {
    const deliveredAt = (atMs: number) => {
      const run = broadcast(cluster({}, { conditions: { schedulingMs: 20 } }));
      deliver(run, atMs, 'n2', 'n1', 0, 'a');
      return deliveryOf(run);
    };
    expect([80, 79].map(deliveredAt)).toMatchObject([
      { reason: 'every broadcast was delivered unchanged and at most once (1 delivery)' },
      {
        reason: '1 of 1 delivery invalid: duplicated, never sent, or only listed in a view',
        witness: {
          summary: 'n2 delivered broadcast 0 of n1 as "a" at 0.079 s before it was requested at 0.100 s.',
          lines: [
            { type: 'invoke', op: 0 },
            { kind: 'deliver', member: 'n2' },
          ],
        },
      },
    ]);
  });

  it.each<readonly [Data, listed: number, violations: number]>([
    [{ '': { 'n1/1': '0' }, k: 'v' }, 1, 0],
    [{ '': { 'n1/2': '0' } }, 1, 1],
    [{ 'n1/1': '0-5' }, 2, 1],
    [{ 'n1/1': 3, n1: '3' }, 0, 0],
    ['n1/1', 0, 0],
  ])('the view %j lists %i broadcasts, of which %i were not delivered', (view, listed, violations) => {
    const run = broadcast(cluster(), 'n2').view(15_000, 'n2', 1, 'r', 'd', view);
    expect(deliveryOf(run)).toMatchObject({ violations, details: { broadcasts: 1, deliveries: 1, listed } });
  });
});

describe('the scope of delivery', () => {
  const adapter = { role: 'membership', hasAdapterDeliveries: true };

  it.each<readonly [string, string | undefined, Partial<TestChannel>]>([
    ['a map that claims it', 'valid', { role: 'map', claims: [claim('lost-writes'), claim('delivery')] }],
    ['a reliable broadcast', undefined, { role: 'reliable-broadcast' }],
    ['a protocol without the claim', undefined, { claims: [] }],
    ['a protocol that delivers only at the origin', 'valid', {}],
    ['a real system that delivers only at the origin', 'unknown', adapter],
  ])('for %s it is %s', (_, verdict, channel) => {
    expect(deliveryOf(broadcast(cluster(channel), 'n1'))?.verdict).toBe(verdict);
  });

  it('includes a map that claims only coverage', () => {
    const run = broadcast(
      cluster({ role: 'map', claims: [claim('coverage')], bounds: { deliveryMs: 100 } }),
      ...MEMBERS,
    );
    expect(run.finish().check(createDeliveryChecker)).toMatchObject([{ name: 'coverage' }]);
  });

  it('requires a real system to reach another member, if it has one', () => {
    const runs = [
      broadcast(cluster(adapter, { members: ['n1', 'n2'] }), 'n1'),
      broadcast(cluster(adapter, { members: ['n1', 'n2'] }), 'n2'),
      broadcast(cluster(adapter, { members: ['n1'] }), 'n1'),
    ];
    expect(runs.map(deliveryOf)).toMatchObject([
      { reason: 'no broadcast reached another member' },
      { verdict: 'valid' },
      { verdict: 'valid' },
    ]);
  });

  it.each([
    [
      ['n1', 'n2', 'n3', 'n4'],
      ['n2', 'n2', 'n3'],
      [
        ['missed_deliveries', 1, 3],
        ['duplicate_deliveries', 1, 3],
      ],
    ],
    [
      ['n1', 'n2'],
      ['n2'],
      [
        ['missed_deliveries', 0, 1],
        ['duplicate_deliveries', 0, 1],
      ],
    ],
    [['n1'], ['n1'], [['duplicate_deliveries', 0, 1]]],
  ])('among %j, deliveries at %j count as %j', (members, receivers, amounts) => {
    expect(
      broadcast(cluster(adapter, { members }), ...receivers)
        .finish()
        .amounts(createDeliveryChecker),
    ).toEqual(amounts);
  });

  it('counts nothing without planned broadcasts', () => {
    expect(cluster(adapter).finish().amounts(createDeliveryChecker)).toEqual([]);
  });
});
