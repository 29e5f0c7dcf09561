/** Which broadcasts `coverage` samples, and what it concludes from them. */
import { describe, expect, it } from 'vitest';
import { claim, MEMBERS, type TestChannel, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { TrafficLine } from '../../../domain/model/history.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createDeliveryChecker } from './delivery.ts';

interface Setup extends Partial<TestOptions> {
  readonly rate?: number;
  readonly exemptUntilMs?: number;
  readonly channel?: Partial<TestChannel>;
}

/** By default the claim allows no miss. A broadcast is due after 100 ms. */
class Broadcasts extends Scenario {
  #sequence = 0;

  constructor({ rate = 0, exemptUntilMs = 0, channel, channels = [], ...options }: Setup = {}) {
    const exemptions = () => [{ why: 'documented', fromMs: 0, untilMs: exemptUntilMs }];
    const claims = [claim('coverage', { strength: 'probable', rate: () => rate, exemptions })];
    const rumor = { name: 'r', role: 'dissemination', claims, bounds: { deliveryMs: 100 }, ...channel };
    super(
      { ...options, channels: [...channels, rumor] },
      { closing: { healAtMs: 10_000, pollEveryMs: 100, deadlineMs: 5000, hasFinalBroadcasts: true } },
    );
  }

  send(atMs: number, receivers = this.members, { origin = 'n1', afterMs = 10, isRejected = false } = {}): this {
    const sequence = this.#sequence++;
    const op = this.invoke(atMs, origin, 'broadcast', 'r', 'broadcast', sequence);
    this.observe(atMs, origin, 'r', { kind: 'broadcast', operation: op, sequence });
    this.complete(atMs, op, isRejected ? 'fail' : 'ok', { origin, life: 1, sequence });
    for (const member of receivers)
      this.observe(atMs + afterMs, member, 'r', { kind: 'deliver', origin, originLife: 1, sequence, value: sequence });
    return this;
  }

  /** Sends broadcasts that do not overlap. */
  series(fromMs: number, count: number, receivers = this.members): this {
    for (let index = 0; index < count; index++) this.send(fromMs + 200 * index, receivers);
    return this;
  }

  get coverage() {
    return this.finish().property(createDeliveryChecker, 'coverage');
  }

  /** The final reads are at 12 s, and the run ends at 40 s. */
  get finalCoverage() {
    return this.phase(10_000, 'heal').phase(12_000, 'final').end(40_000).property(createDeliveryChecker, 'coverage');
  }
}

const LOST = ['n1'];
const ADAPTER = { hasAdapterDeliveries: true, bounds: { deliveryMs: 100, convergenceMs: 3000 } };

it.each([
  [1899, 'fault-free', 0, 0],
  [1900, 'not-applicable', 1, 0],
  [2999, 'not-applicable', 1, 0],
  [3000, 'fault-free', 0, 0],
  [9000, 'fault-free', 0, 0],
  [19_900, 'fault-free', 0, 0],
  [19_901, 'not-applicable', 0, 1],
])('with heavy loss from 2 to 3 s, a broadcast that is lost at %i ms is %s', (atMs, expected, touched, unfinished) => {
  const { coverage } = new Broadcasts({ faults: [loss(2000, 3000)] }).send(atMs, ['n1']);
  expect(outcomeOf(coverage)).toBe(expected);
  expect(coverage.details).toMatchObject({
    touched,
    touchedPairs: 3 * touched,
    touchedMissed: 2 * touched,
    unfinished,
  });
});

it('counts missed pairs, caps the residue of a broadcast at 1, and cites the worst', () => {
  const { coverage } = new Broadcasts().send(1000, ['n1', 'n2']).send(2000, []).send(3000).send(3010);
  expect(coverage).toMatchObject({
    judged: 4,
    violations: 2,
    details: { pairs: 8, missed: 3, residue: 3 / 8, overlap: 2 },
  });
  expect(coverage.witness?.summary).toContain('sent at 2.000 s');
});

it.each([
  [0.01, 0, 'valid'],
  [0.01, 1, 'valid'],
  [0.01, 5, 'unknown'],
  [0.01, 20, 'during-fault'],
  [0.11, 20, 'not-applicable'],
])('under loss of %d, with %i of 20 broadcasts lost: %s', (probability, lost, expected) => {
  const run = new Broadcasts({ faults: [loss(0, 9000, probability)] });
  for (let index = 0; index < 20; index++) run.send(1000 + 200 * index, index < lost ? ['n1'] : MEMBERS);
  expect(outcomeOf(run.coverage)).toBe(expected);
});

describe('the sample', () => {
  it('says why no broadcast could be checked', () => {
    const run = new Broadcasts({ faults: [loss(2000, 3000)] }).send(2100, LOST).send(2500).send(19_950);
    expect(run.coverage.reason).toBe(
      'faults affected 2 broadcasts (33.3 % of their deliveries missing), and 1 came too late to check',
    );
    expect(new Broadcasts().send(19_950).coverage.reason).toBe(
      'faults affected 0 broadcasts (0 % of their deliveries missing), and 1 came too late to check',
    );
  });

  it('counts no delivery as due at a member that is down', () => {
    const { coverage } = new Broadcasts().member('n3', 500, 'crash').send(1000, LOST);
    expect(coverage.details).toMatchObject({ touched: 1, touchedPairs: 2, touchedMissed: 1, pairs: 0, residue: 0 });
  });

  it('leaves out rejected broadcasts, and deliveries that no client requested', () => {
    const run = new Broadcasts().send(1000).send(2000, [], { isRejected: true });
    run.observe(3000, 'n2', 'r', { kind: 'deliver', origin: 'n3', originLife: 1, sequence: 9, value: 9 });
    expect(run.coverage).toMatchObject({ verdict: 'valid', judged: 1, details: { touched: 0, unfinished: 0 } });
  });

  it('leaves out Byzantine origins and receivers', () => {
    const faults: PlannedFault[] = [
      { id: 'b', type: 'byzantine', targets: ['n3'], channel: 'r', behaviour: 'x', atMs: 0, untilMs: 9000 },
    ];
    const run = new Broadcasts({ faults }).send(1000, ['n1', 'n2']).send(2000, [], { origin: 'n3' });
    expect(run.coverage).toMatchObject({ verdict: 'valid', judged: 1, details: { pairs: 1, missed: 0 } });
  });

  it.each([
    [false, 1],
    [true, 0],
  ])(
    'with adapter deliveries %s, an origin that skips its own broadcast is %i misses',
    (hasAdapterDeliveries, missed) => {
      const run = new Broadcasts({ channel: { hasAdapterDeliveries } }).send(1000, ['n2', 'n3']);
      expect(run.coverage.details).toMatchObject({ pairs: 2, missed });
    },
  );

  it.each([
    [10, 1010, 2],
    [10, 1011, 1],
    [500, 1100, 2],
    [500, 1101, 1],
  ])('a broadcast at 1 s that takes %i ms and one at %i ms have an overlap of %i', (afterMs, atMs, overlap) => {
    const run = new Broadcasts().send(1000, MEMBERS, { afterMs }).send(atMs).send(5000);
    expect(run.coverage.details).toMatchObject({ overlap });
  });

  it('cites the first of the worst broadcasts, with its first delivery if it has one', () => {
    expect(new Broadcasts().send(1000, ['n1', 'n2']).series(2000, 2, LOST).coverage.witness).toMatchObject({
      summary: 'broadcast 1 of n1, sent at 2.000 s with no severe fault active, never reached n2, n3.',
      lines: [
        { type: 'invoke', time: 2e9 },
        { kind: 'deliver', member: 'n1' },
      ],
    });
    expect(new Broadcasts().send(1000, []).coverage.witness?.lines).toMatchObject([{ type: 'invoke' }]);
  });

  it.each([
    [5999, 'not-applicable'],
    [6000, 'fault-free'],
    [19_901, 'not-applicable'],
  ])('a system that reconnects for 3 s after a fault ends at 3 s loses a broadcast at %i ms: %s', (atMs, expected) => {
    const run = new Broadcasts({ faults: [loss(2000, 3000)], channel: ADAPTER }).send(atMs, []);
    expect(outcomeOf(run.coverage)).toBe(expected);
  });

  it('allows a system to reconnect after a start at which discovery failed', () => {
    const founder: PlannedFault = {
      id: 'd',
      type: 'discovery',
      mode: 'founder',
      targets: ['n1'],
      atMs: 0,
      untilMs: 100,
    };
    const outcome = (...faults: PlannedFault[]) =>
      outcomeOf(new Broadcasts({ faults, channel: ADAPTER }).send(1000, []).coverage);
    expect([outcome(), outcome(founder)]).toEqual(['fault-free', 'not-applicable']);
  });
});

describe('missing evidence', () => {
  const malformed = "members rejected all 7 messages as malformed: check the protocol's decode function";
  const held = '0 % of deliveries missing in 1 fault-free broadcast; claimed: at most 0 %';
  const membership = [{ name: 'swim', role: 'membership' }];
  const traffic = (counts: Partial<TrafficLine>): TrafficLine => ({
    type: 'traffic',
    time: 2e9,
    since: 1e9,
    member: 'n1',
    life: 1,
    wallAheadMs: 0,
    monotonicMs: 1000,
    sent: {},
    received: {},
    dropped: {},
    ...counts,
  });

  it.each<readonly [Partial<TrafficLine>, string]>([
    [{ sent: { 'other.push': [7, 70] } }, 'no member sent a message'],
    [{ sent: { 'r.push': [7, 70] } }, held],
    [{ sent: { 'r.push': [7, 70] }, dropped: { malformed: 7 } }, malformed],
    [{ sent: { 'r.push': [9, 90] }, received: { 'r.push': [2, 20] }, dropped: { malformed: 7 } }, held],
  ])('with the traffic %j: %s', (counts, reason) => {
    expect(new Broadcasts().send(1000).add(traffic(counts)).coverage.reason).toBe(reason);
  });

  it('needs membership views', () => {
    expect(new Broadcasts({ channels: membership }).send(1000).coverage).toMatchObject({
      verdict: 'unknown',
      reason: 'no member reported its membership view',
    });
  });

  it('needs neither views nor traffic from a single member', () => {
    const run = new Broadcasts({ channels: membership, members: ['n1'] }).send(1000).add(traffic({}));
    expect(run.coverage).toMatchObject({ verdict: 'valid', reason: held });
  });

  it('needs the id of each accepted broadcast', () => {
    const run = new Broadcasts().send(1000);
    run.complete(2001, run.invoke(2000, 'n1', 'broadcast', 'r', 'broadcast', 'x'), 'ok');
    expect(run.coverage.reason).toBe('the response to 1 accepted broadcast has no broadcast id');
  });
});

describe('significance', () => {
  // If all 8 broadcasts are lost, p = rate^8. The mean is tested at 5e-10, and each member at 1e-9 / 6.
  it.each([
    [0.07, 'unknown', '7 %. 8 fault-free broadcasts is too small a sample: increase --time, or inject fewer faults'],
    [0.065, 'invalid', '6.5 %; the difference is statistically significant (p < 3.2e-10)'],
    [0.055, 'invalid', '5.5 %; n2 missed 8 of 8 broadcasts from other members (p < 8.4e-11)'],
    [0, 'invalid', '0 %; n2 missed 8 of 8 broadcasts from other members (the claim allows no miss)'],
  ])('8 lost broadcasts at a claimed rate of %d are %s', (rate, verdict, rest) => {
    expect(new Broadcasts({ rate }).series(1000, 8, LOST).coverage).toMatchObject({
      verdict,
      reason: `100 % of deliveries missing in 8 fault-free broadcasts; claimed: at most ${rest}`,
    });
  });

  it('finds a member whose misses the mean hides', () => {
    // The mean has p = 7e-6. For n3, p = exp(-10 (0.8 ln 80 + 0.2 ln (0.2 / 0.99))).
    const { coverage } = new Broadcasts({ rate: 0.01 }).series(1000, 8, ['n1', 'n2']).series(5000, 2);
    expect(coverage).toMatchObject({ verdict: 'invalid', violations: 8 });
    expect(coverage.reason).toContain('n3 missed 8 of 10 broadcasts from other members (p < 1.5e-14)');
  });

  it('halves the sample if broadcasts overlap in pairs', () => {
    const { coverage } = new Broadcasts({ rate: 0.055 }).series(1000, 4, LOST).series(1000, 4, LOST);
    expect(coverage).toMatchObject({ verdict: 'unknown', details: { chance: expect.closeTo(0.055 ** 4, 12) } });
  });

  it.each([
    [0.004, 0.008, 'unknown'],
    [0.005, 0.01, 'valid'],
    [0.1, 0.2, 'valid'],
    [0.5, 1, 'valid'],
  ])(
    "at a claimed rate of %d, Markov's inequality gives a residue of 50 percent p = %d: %s",
    (rate, chance, verdict) => {
      const { coverage } = new Broadcasts({ rate }).send(1000, ['n1', 'n2']);
      expect(coverage).toMatchObject({ verdict, details: { chance } });
      expect(coverage.witness).toBeUndefined();
    },
  );

  it('shows no p-value that has underflowed', () => {
    expect(new Broadcasts({ rate: 1e-200 }).series(1000, 2, LOST).coverage.reason).toContain('(p < 1.0e-300)');
  });
});

describe('mild faults', () => {
  const duplicate = (probability: number): PlannedFault => ({
    id: 'd',
    type: 'duplicate',
    links: 'all',
    probability,
    atMs: 500,
    untilMs: 5000,
  });

  it('add the highest combined rate of loss and duplication, for each of n - 1 hops', () => {
    const faults = [loss(500, 5000, 0.01), duplicate(0.02), loss(6000, 7000, 0.01)];
    expect(new Broadcasts({ rate: 0.02, faults }).send(1000).coverage).toMatchObject({
      verdict: 'valid',
      reason:
        '0 % of deliveries missing in 1 broadcast without severe faults; claimed: at most 2 %, plus 5.91 % for the faults',
      details: { rate: expect.closeTo(0.02 + 1 - 0.97 ** 2, 9) },
    });
  });

  it.each([
    [0.0625, 'valid'],
    [0.07, 'not-applicable'],
  ])('with an allowance of 7/16, a claimed rate of %d is %s', (rate, verdict) => {
    expect(new Broadcasts({ rate, faults: [duplicate(0.25)] }).send(1000).coverage.verdict).toBe(verdict);
  });

  it.each<readonly [during: readonly string[], after: readonly string[], outcome: string, judged: number]>([
    [MEMBERS, MEMBERS, 'valid', 1],
    [LOST, MEMBERS, 'during-fault', 11],
    [LOST, LOST, 'fault-free', 1],
  ])('if broadcasts reach %j under them and %j afterwards: %s', (during, after, outcome, judged) => {
    const { coverage } = new Broadcasts({ faults: [duplicate(0.01)] }).series(1000, 10, during).send(8000, after);
    expect([outcomeOf(coverage), coverage.judged]).toEqual([outcome, judged]);
  });
});

describe('final broadcasts', () => {
  const faults = [loss(2000, 3000)];

  it('do not hide a late delivery from a view that lists it', () => {
    const verdictWith = (receivers: string[]) => {
      const run = new Broadcasts({ channel: { claims: [claim('delivery')] } });
      run.send(1000, ['n1']).send(1100, receivers, { afterMs: 11_950 }).send(13_000);
      run.view(13_100, 'n2', 9, 'r', 'late', { 'n1/1': '1' });
      return run.finish().property(createDeliveryChecker, 'delivery').verdict;
    };
    expect([verdictWith(['n2']), verdictWith([])]).toEqual(['valid', 'invalid']);
  });

  it.each<readonly [name: string, verdict: string, judged: number, build: () => Broadcasts]>([
    ['both pass', 'valid', 2, () => new Broadcasts().send(1000).series(13_000, 2)],
    ['the load has none', 'valid', 2, () => new Broadcasts().series(13_000, 2)],
    ['only they fail', 'invalid', 2, () => new Broadcasts().send(1000).series(13_000, 2, LOST)],
    ['only the load fails', 'invalid', 1, () => new Broadcasts().send(1000, LOST).series(13_000, 2)],
    ['both fail', 'invalid', 1, () => new Broadcasts().send(1000, LOST).series(13_000, 2, LOST)],
    [
      'the load is inconclusive',
      'unknown',
      1,
      () => new Broadcasts({ rate: 0.005 }).send(1000, LOST).series(13_000, 2),
    ],
    [
      'they fail after an inconclusive load',
      'invalid',
      6,
      () => new Broadcasts({ rate: 0.005 }).send(1000, LOST).series(13_000, 6, LOST),
    ],
    [
      'an exemption ends with the final reads',
      'valid',
      2,
      () => new Broadcasts({ exemptUntilMs: 12_000 }).send(1000, LOST).series(13_000, 2),
    ],
    [
      'an exemption outlasts the final reads',
      'not-applicable',
      1,
      () => new Broadcasts({ exemptUntilMs: 12_001 }).send(1000, LOST).series(13_000, 2),
    ],
    ['they are not due by the end', 'valid', 1, () => new Broadcasts().send(1000).send(39_950, LOST)],
    ['they arrive before the end', 'valid', 2, () => new Broadcasts().send(13_000).send(39_950)],
    // The fault began 8 s before the heal, so members may back off until 18 s.
    ['they arrive during recovery', 'valid', 2, () => new Broadcasts({ faults }).send(13_000).send(19_000)],
    ['one is lost during recovery', 'valid', 1, () => new Broadcasts({ faults }).send(17_999, LOST).send(19_000)],
    ['one is lost after recovery', 'invalid', 1, () => new Broadcasts({ faults }).send(13_000).send(18_000, LOST)],
    [
      'a system loses one after its recovery',
      'invalid',
      1,
      () => new Broadcasts({ faults, channel: ADAPTER }).send(18_000, []),
    ],
  ])('if %s, the verdict is %s for %i broadcasts', (_, verdict, judged, build) => {
    expect(build().finalCoverage).toMatchObject({ verdict, judged });
  });
});
