import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { TestChannel } from '../../../domain/facts/history.testkit.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { alertmanager } from '../../../harness/app/subjects/builtin-systems.testkit.ts';
import type { Data, Exemption, Words } from '../../../impl/protocol.ts';
import { loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createFinalValuesChecker } from './final-values.ts';
import { createRegisterChecker } from './register.ts';

type Outcome = 'ok' | 'fail' | 'info';
type Step = readonly [f: string, value: Data, fromMs: number, untilMs: number, outcome: Outcome];

/**
 * Checks a sequence of updates to key k against its final value. An undefined `final` means that the key could not be
 * read.
 */
function check(steps: readonly Step[], final: Data | undefined, property = 'lost-writes', words?: Words) {
  const claims = ['lost-writes', 'phantom-values', 'stale-reads'].map((name) => claim(name));
  const history = new TestHistory({
    channels: [{ name: 'redis', role: 'membership', claims, ...(words === undefined ? {} : { words }) }],
  });
  for (const [f, value, fromMs, untilMs, outcome] of steps) {
    const op = history.invoke(
      fromMs,
      'n1',
      'register',
      'redis',
      f,
      value === null ? { key: 'k' } : { key: 'k', value },
    );
    history.complete(untilMs, op, outcome);
  }
  history.phase(10_000, 'heal').phase(11_000, 'final');
  const values = final === undefined ? {} : { k: final };
  history.view(11_100, 'n1', 9, 'redis', 'same', { alive: [], suspect: [], values }).end(12_000);
  return history.property(createRegisterChecker, property);
}

it.each([
  ['n1', [], 'unknown'],
  ['n1', ['linearizability'], 'invalid'],
  ['n3', [], 'invalid'],
])(
  'a write through n1 that the others lack while %s hangs, with the further claims %j, is %s',
  (hung, more, verdict) => {
    const claims = ['lost-writes', ...more].map((name) => claim(name));
    const run = new Scenario({ channels: [{ name: 'db', role: 'membership', claims }] });
    run.complete(1010, run.invoke(1000, 'n1', 'register', 'db', 'write', { key: 'k', value: 'a' }), 'ok');
    run.add({ type: 'process', event: 'unresponsive', member: hung, life: 1, since: 1.1e9, time: 5e9 });
    run.view(20_000, 'n2', 1, 'db', 'same', { alive: [], suspect: [], values: { k: null } });
    expect(run.finish().check(createFinalValuesChecker)[0]?.verdict).toBe(verdict);
  },
);

const WRITE_A: Step = ['write', 'a', 0, 10, 'ok'];

describe('unversioned keys', () => {
  it.each([
    [25, 'valid'],
    [500, 'invalid'],
  ])('may read as empty only once a delete has begun, here at %i ms', (atMs, verdict) => {
    const steps: Step[] = [WRITE_A, ['read', null, 20, 30, 'ok'], ['delete', null, atMs, atMs + 10, 'ok']];
    expect(check(steps, null, 'stale-reads').verdict).toBe(verdict);
  });

  const LOST: readonly (readonly [name: string, steps: readonly Step[], final: Data])[] = [
    ['a write that is gone', [WRITE_A], null],
    ['a write whose key holds an older value', [WRITE_A, ['write', 'b', 20, 30, 'ok']], 'a'],
    ['a deletion that is undone', [WRITE_A, ['delete', null, 20, 30, 'ok']], 'a'],
    [
      'a write, gone by a deletion before it',
      [
        ['delete', null, 0, 5, 'ok'],
        ['write', 'a', 10, 20, 'ok'],
      ],
      null,
    ],
    ['a write, gone by a deletion that failed', [WRITE_A, ['delete', null, 20, 30, 'fail']], null],
  ];

  it.each(LOST)('flag %s', (_, steps, final) => {
    const result = check(steps, final);
    expect(result).toMatchObject({ verdict: 'invalid', violations: 1, judged: 1 });
    expect(result.witness?.lines).toMatchObject([{ type: 'invoke' }, { type: 'ok' }, { type: 'view', value: final }]);
  });

  it('are described when a change is lost', () => {
    expect(
      Object.fromEntries(LOST.map(([name, steps, final]) => [name, check(steps, final).witness?.summary])),
    ).toMatchInlineSnapshot(`
      {
        "a deletion that is undone": "Lost: the deletion of k, acknowledged at 0.030 s; at the end the key contains a, which is older.",
        "a write that is gone": "Lost: the write of a to k, acknowledged at 0.010 s; at the end the key contains nothing.",
        "a write whose key holds an older value": "Lost: the write of b to k, acknowledged at 0.030 s; at the end the key contains a, which is older.",
        "a write, gone by a deletion before it": "Lost: the write of a to k, acknowledged at 0.020 s; at the end the key contains nothing.",
        "a write, gone by a deletion that failed": "Lost: the write of a to k, acknowledged at 0.010 s; at the end the key contains nothing.",
      }
    `);
  });

  it("are reported in the system's own vocabulary, if it has one", () => {
    const checkWithVocabulary = (steps: readonly Step[], final: Data) =>
      check(steps, final, 'lost-writes', alertmanager.words);
    const { witness, reason } = checkWithVocabulary([WRITE_A, ['delete', null, 20, 30, 'ok']], 'a');
    expect(witness?.summary).toMatch(/silence.*ended.*200 OK.*active/);
    expect(witness?.summary).toMatchInlineSnapshot(
      `"The silence k, ended at n1 with "200 OK" at 0.030 s, is still active at the end."`,
    );
    expect(reason).toContain('silence');
    expect(reason).toMatchInlineSnapshot(`"1 of 1 silence lost the last acknowledged change"`);
    expect(checkWithVocabulary([WRITE_A], null).witness?.summary).toMatchInlineSnapshot(
      `"The silence k, set at n1 with "200 OK" at 0.010 s, is not active at the end."`,
    );
  });

  it.each<readonly [string, readonly Step[], Data]>([
    ['the last write', [WRITE_A, ['write', 'b', 20, 30, 'ok']], 'b'],
    ['either of two writes at one time', [WRITE_A, ['write', 'b', 5, 30, 'ok']], 'a'],
    [
      'a write without a known end, even very late',
      [
        ['write', 'b', 0, 5, 'info'],
        ['write', 'a', 10, 20, 'ok'],
      ],
      'b',
    ],
    [
      'a deletion without a known end',
      [
        ['delete', null, 0, 5, 'info'],
        ['write', 'a', 10, 20, 'ok'],
      ],
      null,
    ],
    ['the write before one that failed', [WRITE_A, ['write', 'b', 20, 30, 'fail']], 'a'],
  ])('accept %s', (_, steps, final) => {
    expect(check(steps, final)).toMatchObject({ verdict: 'valid', judged: 1 });
  });

  it('are unknown if they could not be read at the end', () => {
    const result = check([WRITE_A], undefined);
    expect(result.verdict).toBe('unknown');
    expect(result.reason).toMatchInlineSnapshot(`"1 key could not be read at the end: k"`);
  });

  it('must not hold a value whose write failed or was never sent', () => {
    expect(check([WRITE_A], 'x', 'phantom-values')).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(check([WRITE_A, ['write', 'b', 20, 30, 'fail']], 'b', 'phantom-values')).toMatchObject({
      verdict: 'invalid',
    });
    expect(check([WRITE_A], 'a', 'phantom-values')).toMatchObject({ verdict: 'valid' });
  });

  it.each<readonly [string, Data, number, string]>([
    ['the last value', 'b', 40, 'valid'],
    ['a value that a write at the same time replaces', 'a', 25, 'valid'],
    ['a value that had been replaced before', 'a', 40, 'invalid'],
    ['nothing, although a write had ended', null, 40, 'invalid'],
    ['nothing, before any write had ended', null, 5, 'valid'],
  ])('a read that returns %s', (_, found, atMs, verdict) => {
    const history = new TestHistory({
      channels: [{ name: 'consul', role: 'membership', claims: [claim('stale-reads')] }],
    });
    for (const [value, fromMs, untilMs] of [['a', 0, 10] as const, ['b', 20, 30] as const]) {
      history.complete(untilMs, history.invoke(fromMs, 'n1', 'register', 'consul', 'write', { key: 'k', value }), 'ok');
    }
    const read = history.invoke(atMs, 'n2', 'register', 'consul', 'read', { key: 'k' });
    history.complete(50, read, 'ok', { value: found }).end(12_000);
    expect(history.property(createRegisterChecker, 'stale-reads')).toMatchObject({ verdict, judged: 1 });
  });
});

it('an unversioned key has a lost write if and only if its final value predates the last acknowledged write', async () => {
  const ms = fc.integer({ min: 0, max: 60 });
  const outcome = fc.constantFrom<Outcome>('ok', 'ok', 'ok', 'fail', 'info');
  const change = fc.tuple(fc.boolean(), ms, ms, outcome);
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 8 }), fc.nat(8), (generated, pick) => {
      const steps = generated
        .map(([isWrite, from, length, ended]) => ({ isWrite, from, until: from + length, ended }))
        .sort((a, b) => a.from - b.from)
        .map(({ isWrite, from, until, ended }, i): Step => {
          return isWrite ? ['write', `v${i}`, from, until, ended] : ['delete', null, from, until, ended];
        });
      const final = steps[pick]?.[1] ?? null;
      const notFailed = steps.filter(([, , , , ended]) => ended !== 'fail');
      const last = notFailed.filter(([, , , , ended]) => ended === 'ok').at(-1);
      const isLegal = notFailed.some(
        ([, value, , until, ended]) => value === final && (ended !== 'ok' || until >= (last?.[2] ?? 0)),
      );
      expect(check(steps, final).violations).toBe(last === undefined || isLegal ? 0 : 1);
    }),
    { seed: 1, numRuns: 100 },
  );
});

interface Setup {
  readonly channel?: Partial<TestChannel>;
  readonly exempt?: readonly Omit<Exemption, 'why'>[];
  readonly plan?: Partial<Plan>;
}

/** A store that has a fault from 5 to 6 s. Its operations take 10 ms. */
class Store extends Scenario {
  constructor({ channel, exempt = [], plan }: Setup = {}) {
    const exemptions = () => exempt.map((one) => ({ why: 'documented', ...one }));
    const claims = ['lost-writes', 'phantom-values', 'stale-reads'].map((name) => claim(name, { exemptions }));
    super({ channels: [{ name: 'db', role: 'membership', claims, ...channel }], faults: [loss(5000, 6000)] }, plan);
  }

  operate(atMs: number, f: string, input: Data, outcome: Outcome = 'ok', response?: Data): this {
    return this.complete(atMs + 10, this.invoke(atMs, 'n1', 'register', 'db', f, input), outcome, response);
  }

  write(atMs: number, key: string, value: string, outcome?: Outcome): this {
    return this.operate(atMs, 'write', { key, value }, outcome);
  }

  read(atMs: number, key: string, value: Data, outcome?: Outcome): this {
    return this.operate(atMs, 'read', { key }, outcome, { value });
  }

  final(member: string, values: Data, round = 2, stored: Data = null): this {
    return this.view(20_000, member, round, 'db', member, { values, stored });
  }

  results(name: string) {
    return this.finish()
      .check(createFinalValuesChecker)
      .filter((result) => result.name === name);
  }

  get counts() {
    return this.finish().amounts(createFinalValuesChecker);
  }
}

describe('final reads of several keys', () => {
  /** a is lost, b differs, c and d are kept, e is lost at its only reader, and nobody can read f. */
  function mixed(): Store {
    const store = new Store();
    for (const key of 'abcdef') store.write(100, key, 'old').write(200, key, 'new');
    return store
      .write(300, 'unacknowledged', 'new', 'info')
      .final('n1', { a: 'old', b: 'new', c: 'new', d: 'new', e: null })
      .final('n2', { a: 'old', b: 'old', c: 'new', d: 'new' });
  }

  it('tell lost keys from unreplicated and unreadable ones', () => {
    expect(mixed().results('lost-writes')).toMatchObject([
      {
        judged: 5,
        reason: '3 of 5 keys lost the last acknowledged write',
        missing: '1 key could not be read at the end: f',
        forms: [
          { form: 'fault-free', count: 2 },
          { form: 'unreplicated', count: 1 },
        ],
      },
    ]);
  });

  it('are counted', () => {
    expect(mixed().counts).toEqual([
      ['lost_keys', 2, 5],
      ['unreadable_keys', 1, 6],
      ['diverged_keys', 1, 4],
    ]);
  });

  it('count nothing in an incomplete run', () => {
    expect(mixed().amounts(createFinalValuesChecker)).toEqual([
      ['lost_keys', 0, 0],
      ['unreadable_keys', 0, 0],
      ['diverged_keys', 0, 0],
    ]);
  });

  it('cannot diverge with one reader', () => {
    expect(new Store().write(100, 'k', 'a').final('n1', { k: 'a' }).counts).toEqual([
      ['lost_keys', 0, 1],
      ['unreadable_keys', 0, 1],
    ]);
  });

  it('are due only for a real system, and only with writes', () => {
    const channel = { isSystem: true };
    expect(new Store().write(100, 'k', 'a').counts).toEqual([]);
    expect(new Store({ channel }).counts).toEqual([]);
    expect(new Store({ channel }).write(100, 'k', 'a').counts).toEqual([
      ['lost_keys', 0, 0],
      ['unreadable_keys', 1, 1],
      ['diverged_keys', 0, 0],
    ]);
  });

  it('come from the latest round', () => {
    const store = new Store().write(100, 'k', 'a').final('n1', { k: null }, 1).final('n2', { k: 'a' });
    expect(store.results('lost-writes')).toMatchObject([
      { verdict: 'valid', reason: '1 key had the last acknowledged write, or a later one, at the end' },
    ]);
  });

  it.each<[Data]>([[null], [['x']], ['x']])('ignore a later view whose values are %j', (values) => {
    const store = new Store().write(100, 'k', 'a').final('n1', { k: 'a' }).final('n1', values, 3);
    expect(store.results('lost-writes')).toMatchObject([{ verdict: 'valid' }]);
  });

  it('are no evidence without an acknowledged write', () => {
    expect(new Store().write(100, 'k', 'a', 'info').final('n1', { k: null }).results('lost-writes')).toMatchObject([
      { verdict: 'unknown', reason: 'no write was acknowledged: timeout' },
    ]);
  });

  it('accept the value of a compare-and-set', () => {
    const store = new Store().write(100, 'k', 'a').operate(200, 'cas', { key: 'k', from: 'a', to: 'b' });
    expect(store.final('n1', { k: 'b' }).results('lost-writes')).toMatchObject([{ verdict: 'valid' }]);
  });

  it('classify a lost write by its time', () => {
    expect(new Store().write(5500, 'k', 'a').final('n1', { k: null }).results('lost-writes').map(outcomeOf)).toEqual([
      'during-fault',
    ]);
  });

  it("describe an older value in the system's vocabulary", () => {
    const data = { item: 'route', done: { write: 'set', delete: 'dropped' }, there: 'active', answer: 'OK' };
    const store = new Store({ channel: { words: { data } } }).write(100, 'k', 'a').write(200, 'k', 'b');
    expect(store.final('n1', { k: 'a' }).results('lost-writes')[0]?.witness?.summary).toBe(
      'The route k, set at n1 with OK at 0.210 s, is as before: a, which is older at the end.',
    );
  });

  it('skip a key whose writes are all exempt, unless it is unreadable', () => {
    const exempt = [{ fromMs: 5000, untilMs: 6000, writes: { sinceMs: 4000 } }];
    const resultsWith = (values: Data) =>
      new Store({ exempt }).write(100, 'j', 'a').write(4500, 'k', 'b').final('n1', values).results('lost-writes');
    expect(resultsWith({ j: 'a', k: null })).toMatchObject([
      {
        verdict: 'valid',
        reason: expect.stringMatching(/^1 key had the last acknowledged write that is not exempt, /),
      },
      { verdict: 'not-applicable', violations: 1 },
    ]);
    expect(resultsWith({ j: 'a' })).toMatchObject([{ reason: '1 key could not be read at the end: k' }]);
  });
});

describe('keys that were stored before the faults', () => {
  const plan = { systemData: { isCompared: false, writeOnceKeys: 6 } };
  /** `wrong` has what n1 and n2 return in place of the stored values. A client's key k is kept. */
  function stored(wrong: readonly [Data, Data], unread: string[] = [], exempt: Setup['exempt'] = []): Store {
    const store = new Store({ plan, exempt }).write(100, 'k', 'a');
    for (const [index, found] of wrong.entries())
      store.final(`n${index + 1}`, { k: 'a' }, 2, { writeOnce: 6, preload: 0, wrong: found, unread });
    return store;
  }
  const damaged = () =>
    stored(
      [
        { once0: null, once1: 'x', once2: 'x' },
        { once0: null, once2: 'y' },
      ],
      ['once5'],
    );

  it('are reported among the lost keys', () => {
    expect(damaged().results('lost-writes')).toMatchObject([
      {
        reason: '3 of 6 keys lost the last acknowledged write, including 3 of the 5 stored before the faults',
        missing: '1 key could not be read at the end: once5',
        witness: { lines: [{ type: 'view', time: 20e9, member: 'n1', key: 'once0', value: null }] },
        forms: [
          {
            count: 2,
            witness: { summary: 'Lost: once0, written once before the faults; at the end n1 returns nothing for it.' },
          },
          {
            count: 1,
            witness: { summary: 'Lost: once1, written once before the faults; at the end n1 returns x for it.' },
          },
        ],
      },
    ]);
  });

  it('are counted', () => {
    expect(damaged().counts).toEqual([
      ['lost_keys', 2, 6],
      ['unreadable_keys', 1, 7],
      ['diverged_keys', 2, 6],
    ]);
  });

  it('may be lost under an exemption, but must be readable', () => {
    const exempt = [{ fromMs: 5000, untilMs: 6000, writes: { sinceMs: 0, key: 'once0' } }];
    expect(stored([{ once0: null }, {}], [], exempt).results('lost-writes')[0]).toMatchObject({
      verdict: 'valid',
      judged: 6,
    });
    expect(stored([{}, {}], ['once0'], exempt).results('lost-writes')[0]?.verdict).toBe('unknown');
  });
});

describe('reads of clients', () => {
  const written = (setup?: Setup) => new Store(setup).write(100, 'k', 'a').write(200, 'k', 'b');
  const withStale = (setup?: Setup) =>
    written(setup).read(300, 'k', 'b').read(400, 'other', null).read(500, 'k', 'a', 'info').read(5500, 'k', 'a');

  it('are stale if they return a replaced value', () => {
    expect(withStale().results('stale-reads')).toMatchObject([
      {
        reason: '1 of 3 reads returned a value older than the last acknowledged write',
        forms: [{ form: 'during-fault' }],
        witness: {
          summary:
            'A read of k on n1 began at 5.500 s and returned a; the key had contained b since 0.210 s at the latest.',
          lines: [
            { type: 'invoke', op: 1 },
            { type: 'ok', op: 1 },
            { type: 'ok', time: 5510e6, key: 'k', value: 'a' },
          ],
        },
      },
    ]);
    expect(withStale().counts).toEqual([['stale_reads', 1, 3]]);
  });

  it('are skipped during an exemption', () => {
    const exempt = [{ fromMs: 5000, untilMs: 6000, writes: { sinceMs: 4000 } }];
    expect(withStale({ exempt }).results('stale-reads')[0]?.reason).toMatch(/^no stale value in 2 reads; /);
  });

  it('are no evidence if none completed', () => {
    expect(
      ['stale-reads', 'phantom-values'].flatMap((name) => written().read(300, 'k', 'x', 'fail').results(name)),
    ).toMatchObject([
      { verdict: 'unknown', reason: 'no read completed' },
      { verdict: 'unknown', reason: 'no key was read' },
    ]);
  });

  it('may return nothing, or the value of an indeterminate write', () => {
    const store = written()
      .write(300, 'k', 'c', 'info')
      .read(50, 'k', null)
      .read(400, 'k', 'c')
      .final('n1', { k: 'b' });
    expect(store.results('phantom-values')).toMatchObject([
      { verdict: 'valid', reason: 'every value in 3 reads was written' },
    ]);
  });

  it('must not return the value of a failed write, or of another key', () => {
    const store = written()
      .write(300, 'k', 'c', 'fail')
      .read(400, 'k', 'c')
      .read(500, 'j', 'a')
      .final('n1', { j: 'b' });
    expect(store.results('phantom-values')).toMatchObject([
      {
        reason: '3 values read that no client wrote',
        witness: { summary: 'k contained c at 0.410 s, but no client wrote it.' },
        forms: [
          { form: 'failed-write', count: 1 },
          { form: 'unwritten', count: 2 },
        ],
      },
    ]);
  });
});

it.each<readonly [string, number, string[], Setup]>([
  ['keys', 3, ['write'], {}],
  ['keys without claims', 0, ['write'], { channel: { claims: [] } }],
  ['a versioned map', 0, ['write'], { channel: { role: 'map' } }],
  ['a set beside keys that are not read at the end', 0, ['add', 'write'], {}],
  ['a set beside keys that are read at the end', 3, ['add', 'write'], { plan: { systemData: { isCompared: false } } }],
  ['only a set', 0, ['add'], { plan: { systemData: { isCompared: false } } }],
])('for %s there are %i results', (_, count, kinds, setup) => {
  const store = new Store(setup);
  for (const f of kinds) store.operate(100, f, f === 'add' ? 7 : { key: 'k', value: 'a' });
  expect(store.finish().check(createFinalValuesChecker)).toHaveLength(count);
});
