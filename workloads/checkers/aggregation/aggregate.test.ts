/** Tests the aggregation checker with hand-written histories: one for each violation, and a correct one. */
import { describe, expect, it } from 'vitest';
import { claim, TestHistory, type TestOptions } from '../../../domain/facts/history.testkit.ts';
import type { CheckedChannel } from '../../../domain/model/claims/channel-claims.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import type { Data } from '../../../impl/protocol.ts';
import { createAggregateChecker } from './aggregate.ts';

const CHANNEL = 'aggregation';
const SETTINGS = { intervalMs: 100, cyclesPerEpoch: 20, entryCycles: 5, leaders: 24 };
const OPTIONS: TestOptions = {
  members: ['n1', 'n2'],
  channels: [
    {
      name: CHANNEL,
      role: 'aggregation',
      claims: [claim('mass-conservation'), claim('estimate', { strength: 'probable', rate: () => 0.01 })],
      bounds: { convergenceMs: 5000 },
    },
  ],
};

interface Changes {
  readonly responderSide?: Partial<{ value: number; exchange: number; silent: boolean; twice: boolean }>;
  readonly final?: Partial<{ value: number; average: number; max: number; count: number | null; pending: number }>;
  readonly input?: number;
  readonly read?: number;
  readonly only?: string;
  /** n2 ran an earlier epoch with the same number alone, then lost its state. */
  readonly hasLostState?: boolean;
}

/**
 * Builds a history in which n1 (input 10) and n2 (20) exchange once and both end with 15. `changes` apply to n2, the
 * responder.
 */
function history(changes: Changes = {}, options: TestOptions = OPTIONS): TestHistory {
  const test = new TestHistory(options);
  const set = (atMs: number, member: string, value: number): void => {
    const op = test.invoke(atMs, member, 'aggregate', CHANNEL, 'set', value);
    test.complete(atMs + 1, op, 'ok');
  };
  set(10, 'n1', 10);
  set(20, 'n2', 7);
  set(30, 'n2', 20);
  if (changes.hasLostState === true) {
    test.observe(100, 'n2', CHANNEL, { kind: 'epoch', epoch: 1, input: 20, part: 1 });
    test.member('n2', 200, 'crash').up('n2', 300, 2);
  }
  const input = changes.input ?? 20;
  const healAtMs = 10_000;
  test.phase(healAtMs, 'heal');
  const from = healAtMs + 1000;
  test.observe(from, 'n1', CHANNEL, { kind: 'epoch', epoch: 1, input: 10, part: 1 });
  if (changes.only !== 'n1') test.observe(from, 'n2', CHANNEL, { kind: 'epoch', epoch: 1, input, part: 1 });
  const ids = { epoch: 1, initiator: 'n1', initiatorLife: 1, responder: 'n2', exchange: 1 };
  const seconds = { value: -5, weight: 0, part: 0, ...changes.responderSide };
  const { silent = false, twice = false, ...moved } = seconds;
  if (!silent) test.observe(from + 50, 'n2', CHANNEL, { kind: 'transfer', ...ids, ...moved });
  if (twice) test.observe(from + 60, 'n2', CHANNEL, { kind: 'transfer', ...ids, ...moved });
  test.observe(from + 52, 'n1', CHANNEL, { kind: 'transfer', ...ids, value: 5, weight: 0, part: 0 });
  const estimate = {
    average: 15,
    sum: 30,
    count: 2,
    max: changes.only === 'n1' ? 10 : 20,
    min: 10,
    cycles: 20,
    pending: 0,
    value: 15,
    weight: 1,
    part: 1,
  };
  test.observe(from + 2000, 'n1', CHANNEL, { kind: 'estimate', epoch: 1, ...estimate });
  if (changes.only !== 'n1') {
    test.observe(from + 2000, 'n2', CHANNEL, { kind: 'estimate', epoch: 1, ...estimate, ...changes.final });
  }
  const read = test.invoke(from + 2100, 'n2', 'aggregate', CHANNEL, 'read', null);
  const { average, sum, count, max, min } = { ...estimate, ...changes.final };
  const found = { epoch: 1, average: changes.read ?? average, sum, count, max, min };
  test.complete(from + 2101, read, 'ok', changes.only === 'n1' ? null : found);
  return test.phase(healAtMs + 9000, 'final').end(healAtMs + 9100);
}

/** Runs the checker with realistic protocol settings. */
function check(test: TestHistory): readonly PropertyResult[] {
  return test.check((context) => {
    const channels = context.channels.map(
      (channel): CheckedChannel => ({ ...channel, plan: { ...channel.plan, settings: SETTINGS } }),
    );
    return createAggregateChecker({ ...context, channels });
  });
}

function verdicts(test: TestHistory): Record<string, [verdict: string, summary: string | undefined]> {
  return Object.fromEntries(
    check(test).map((result) => [result.name, [result.verdict, result.witness?.summary] as const]),
  );
}

const resultOf = (name: string, changes: Changes) => check(history(changes)).find((result) => result.name === name);

describe('mass-conservation', () => {
  const mass = (changes: Changes) => verdicts(history(changes))['mass-conservation'];

  it('accepts a correct history', () => {
    expect(mass({})).toEqual(['valid', undefined]);
  });

  const VIOLATIONS: readonly (readonly [name: string, changes: Changes, lines: readonly Data[]])[] = [
    ['sides that differ', { responderSide: { value: -4 }, final: { value: 16 } }, [{ value: 5 }, { value: -4 }]],
    [
      'a side twice',
      { responderSide: { twice: true }, final: { value: 10 } },
      [
        { member: 'n2', value: -5 },
        { member: 'n2', value: -5 },
      ],
    ],
    [
      'a side that is missing',
      { responderSide: { silent: true }, final: { value: 20 } },
      [{ kind: 'transfer' }, { member: 'n1', pending: 0 }],
    ],
    ['mass that no exchange explains', { final: { value: 15.1 } }, [{ kind: 'epoch' }, { value: 15.1 }]],
  ];

  it.each(VIOLATIONS)('flags %s', (_, changes, lines) => {
    expect(resultOf('mass-conservation', changes)).toMatchObject({ verdict: 'invalid', witness: { lines } });
  });

  it('describes each violation', () => {
    expect(Object.fromEntries(VIOLATIONS.map(([name, changes]) => [name, mass(changes)?.[1]]))).toMatchInlineSnapshot(`
      {
        "a side that is missing": "n1/1 ended epoch 1 at 13.000 s with 0 exchanges pending, but 1 of its exchanges took effect on only one side. Mass was not conserved.",
        "a side twice": "n2/1 applied exchange 1 of n1 with n2 in epoch 1 twice, at 11.050 s and at 11.060 s.",
        "mass that no exchange explains": "n2/1 ended epoch 1 at 13.000 s with value 15.1, but its input and its exchanges add up to 15.",
        "sides that differ": "In exchange 1 of epoch 1, n1 got 5 of value and n2 -4: the sum must be 0.",
      }
    `);
  });

  it('accepts a one-sided exchange that its initiator reports as pending', () => {
    const test = new TestHistory(OPTIONS);
    test.planned(1, 'n1', 'aggregate', CHANNEL, 'set', 1);
    for (const member of ['n1', 'n2'])
      test.observe(10, member, CHANNEL, { kind: 'epoch', epoch: 1, input: 0, part: 0 });
    const ids = { epoch: 1, initiator: 'n1', initiatorLife: 1, responder: 'n2', exchange: 1 };
    test.observe(20, 'n2', CHANNEL, { kind: 'transfer', ...ids, value: 1, weight: 0, part: 0 });
    const estimate = { average: 0, sum: 0, count: 2, max: 0, min: 0, cycles: 20, weight: 1, part: 0 };
    test.observe(2000, 'n1', CHANNEL, { kind: 'estimate', epoch: 1, ...estimate, value: 0, pending: 1 });
    test.observe(2000, 'n2', CHANNEL, { kind: 'estimate', epoch: 1, ...estimate, value: 1, pending: 0 });
    expect(verdicts(test.end(3000))['mass-conservation']).toEqual(['valid', undefined]);
  });

  it('is unknown if no exchange happened', () => {
    const test = new TestHistory(OPTIONS).planned(1, 'n1', 'aggregate', CHANNEL, 'set', 1).end(100);
    expect(verdicts(test)['mass-conservation']?.[0]).toBe('unknown');
  });
});

describe('estimate', () => {
  const estimate = (changes: Changes) => verdicts(history(changes)).estimate;

  it('accepts a correct history', () => {
    expect(estimate({})).toEqual(['valid', undefined]);
    expect(estimate({ final: { average: 15.09 } })?.[0]).toBe('valid');
  });

  it('separates two epochs that reuse a number after state loss', () => {
    expect(estimate({ hasLostState: true })).toEqual(['valid', undefined]);
    expect(resultOf('estimate', { hasLostState: true, final: { average: 15.2 } })?.witness?.lines[0]).toMatchObject({
      average: 15.2,
    });
  });

  it('counts a member that crashed before the others entered as a participant if its messages arrived later', () => {
    const test = new TestHistory({ ...OPTIONS, conditions: { livesLost: ['n1'] } });
    const enter = (atMs: number, member: string) =>
      test.observe(atMs, member, CHANNEL, { kind: 'epoch', epoch: 1, input: 0, part: 1 });
    test.phase(10_000, 'heal');
    enter(11_000, 'n1');
    test.member('n1', 11_100, 'crash');
    enter(11_200, 'n2');
    const ids = { epoch: 1, initiator: 'n1', initiatorLife: 1, responder: 'n2', exchange: 1 };
    test.observe(11_200, 'n2', CHANNEL, { kind: 'transfer', ...ids, value: 0, weight: 0, part: 0 });
    const found = { average: 0, sum: 0, count: 2, max: 0, min: 0, value: 0, weight: 1, part: 1 };
    test.observe(13_200, 'n2', CHANNEL, { kind: 'estimate', epoch: 1, cycles: 20, pending: 0, ...found });
    expect(verdicts(test.phase(14_000, 'final').end(14_100)).estimate?.[1]).toBeUndefined();
  });

  const VIOLATIONS: readonly (readonly [name: string, changes: Changes, lines: readonly Data[]])[] = [
    ['an average that is off', { final: { average: 15.2 } }, [{ average: 15.2 }, { input: 10 }, { input: 20 }]],
    ['a maximum that is out of date', { final: { max: 21 } }, [{ max: 21 }, { input: 10 }, { input: 20 }]],
    ['a count that is off', { final: { count: 3 } }, [{ count: 3 }, { input: 10 }, { input: 20 }]],
    ['no count where every member leads', { final: { count: null } }, [{ count: null }, { input: 10 }, { input: 20 }]],
    ['an input that was replaced', { input: 7 }, [{ input: 7 }]],
    ['an input that no client set', { input: 8 }, [{ input: 8 }]],
    ['a read of what was not found', { read: 14 }, [{ f: 'read', value: { average: 14 } }, { average: 15 }]],
    ['a member left out for longer than the bound', { only: 'n1' }, []],
  ];

  it.each(VIOLATIONS)('flags %s', (_, changes, lines) => {
    expect(resultOf('estimate', changes)).toMatchObject({ verdict: 'invalid', witness: { lines } });
  });

  it('describes each violation', () => {
    expect(
      Object.fromEntries(VIOLATIONS.map(([name, changes]) => [name, estimate(changes)?.[1]])),
    ).toMatchInlineSnapshot(`
      {
        "a count that is off": "n2/1 ended epoch 1 at 13.000 s with count 3; the true value for the 2 participants is 2 (tolerance: 0.058).",
        "a maximum that is out of date": "n2/1 ended epoch 1 at 13.000 s with max 21; the true value for the 2 participants is 20 (tolerance: 0.0).",
        "a member left out for longer than the bound": "No epoch completed on all members within 19 s of the heal (bound: 5 s).",
        "a read of what was not found": "A read on n2 returned {"average":14,"count":2,"epoch":1,"max":20,"min":10,"sum":30}, which is not its estimate for that epoch.",
        "an average that is off": "n2/1 ended epoch 1 at 13.000 s with average 15.2; the true value for the 2 participants is 15 (tolerance: 0.10).",
        "an input that no client set": "n2 entered epoch 1 at 11.000 s with the input 8, which no client set; 20 was acknowledged at 0.031 s.",
        "an input that was replaced": "n2 entered epoch 1 at 11.000 s with the input 7, which had already been replaced; 20 was acknowledged at 0.031 s.",
        "no count where every member leads": "n2/1 ended epoch 1 at 13.000 s with count null; the true value for the 2 participants is 2 (tolerance: 0.058).",
      }
    `);
  });

  it('distinguishes a missed time bound from wrong estimates', () => {
    const late = history({ only: 'n1' });
    const both = history({ only: 'n1' });
    both.observe(18_000, 'n1', CHANNEL, { kind: 'epoch', epoch: 2, input: 8, part: 1 });
    for (const [test, violations, isLate] of [
      [late, 1, true],
      [both, 2, undefined],
      // Three violations: the input, and each member's estimate.
      [history({ input: 8 }), 3, undefined],
    ] as const) {
      const found = check(test).find(({ name }) => name === 'estimate');
      expect([found?.verdict, found?.violations, found?.isLate]).toEqual(['invalid', violations, isLate]);
    }
  });

  it('does not check an epoch that overlaps a fault', () => {
    const faults = [
      { id: 'loss-1', type: 'loss', atMs: 11_500, untilMs: 11_600, links: 'all', probability: 0.5 } as never,
    ];
    const faulted = history({ final: { average: 16 } }, { ...OPTIONS, faults });
    faulted.lines.splice(3, 0, { type: 'fault', time: 11_500e6, fault: 'loss-1', kind: 'loss', event: 'start' });
    faulted.lines.splice(4, 0, { type: 'fault', time: 11_600e6, fault: 'loss-1', kind: 'loss', event: 'end' });
    const found = check(faulted).find(({ name }) => name === 'estimate');
    expect(found).toMatchObject({ judged: 0, details: { wholeEpochs: 0, worstAverageErrorShare: 0 } });
    expect(found?.witness?.lines ?? []).toEqual([]);
  });
});
