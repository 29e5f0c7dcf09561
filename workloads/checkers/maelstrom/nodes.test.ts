import { describe, expect, it } from 'vitest';
import type { TestChannel, TestOptions } from '../../../domain/facts/history.testkit.ts';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import { TIMEOUT_ERROR } from '../../../domain/model/history.ts';
import type { Data } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, loss, outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createNodesChecker } from './nodes.ts';

type Outcome = 'ok' | 'fail' | 'info';
type Step = readonly [value: Data, outcome: Outcome, response?: Data];

const OPERATION_BY_WORKLOAD: Readonly<Record<string, string>> = {
  echo: 'echo',
  'unique-ids': 'generate',
  broadcast: 'broadcast',
};

/** Checks sequential operations on n1 against the final reads of n1, n2 and so on. */
function check(workload: string, steps: readonly Step[], finals: readonly Data[], property: string) {
  const claims = ['lost-writes', 'phantom-values', 'answers'].map((name) => claim(name));
  const history = new TestHistory({
    channels: [{ name: 'node', role: 'dissemination', claims, bounds: { convergenceMs: 1000 } }],
  });
  steps.forEach(([value, outcome, response], i) => {
    const op = history.invoke(10 * i, 'n1', workload, 'node', OPERATION_BY_WORKLOAD[workload] ?? 'add', value);
    history.complete(10 * i + 5, op, outcome, response);
  });
  history.phase(10_000, 'heal').phase(12_000, 'final');
  finals.forEach((view, i) => {
    history.view(12_100, `n${i + 1}`, 9, 'node', JSON.stringify(view), view);
  });
  return history.end(13_000).property(createNodesChecker, property);
}

describe('sets', () => {
  const steps: Step[] = [
    [1, 'ok'],
    [2, 'info'],
    [3, 'fail'],
  ];
  it('flag acknowledged values that are missing on any node, but not failed or indeterminate ones', () => {
    expect(check('g-set', steps, [{ values: [1] }, { values: [1, 2] }], 'lost-writes')).toMatchObject({
      verdict: 'valid',
    });
    const lost = check('g-set', steps, [{ values: [1] }, { values: [2] }], 'lost-writes');
    expect(lost).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(lost.witness?.summary).toMatchInlineSnapshot(
      `"n2 never received the value 1, which n1 acknowledged at 0.005 s."`,
    );
  });

  it('report a value as lost, rather than never received, if the node that acknowledged it lacks it', () => {
    const summary = (...finals: Data[]) => check('g-set', [[1, 'ok']], finals, 'lost-writes').witness?.summary;
    expect(summary({ values: [] }, { values: [] })).toMatchInlineSnapshot(
      `"At the end no member has the value 1, which n1 acknowledged at 0.005 s."`,
    );
    const partial = summary({ values: [] }, { values: [] }, { values: [1] });
    expect(partial).toContain('n1, n2');
    expect(partial).toMatchInlineSnapshot(
      `"At the end n1, n2 do not have the value 1, which n1 acknowledged at 0.005 s."`,
    );
  });

  it('of a real system are checked too, ignoring membership reads on the same channel', () => {
    const claims = [claim('lost-writes'), claim('phantom-values')];
    const channels = [{ name: 'pekko', role: 'membership', claims, bounds: { convergenceMs: 1000 } }];
    const history = new TestHistory({ channels });
    history.complete(5, history.invoke(0, 'n1', 'membership', 'pekko', 'members', null), 'ok', { alive: ['n1'] });
    history.complete(15, history.invoke(10, 'n1', 'g-set', 'pekko', 'add', 7), 'ok');
    history.phase(10_000, 'heal').phase(12_000, 'final');
    for (const member of ['n1', 'n2']) history.view(12_100, member, 9, 'pekko', 'same', { alive: [], values: [7] });
    history.end(13_000);
    expect(history.property(createNodesChecker, 'lost-writes')).toMatchObject({ verdict: 'valid', judged: 1 });
    expect(history.property(createNodesChecker, 'phantom-values')).toMatchObject({ verdict: 'valid' });
  });

  it('flag values that were never sent, whose add failed, or that are listed twice', () => {
    const phantoms = (view: Data) => check('g-set', steps, [view, { values: [1] }], 'phantom-values');
    expect(phantoms({ values: [1, 2] })).toMatchObject({ verdict: 'valid' });
    expect(phantoms({ values: [1, 9] })).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(phantoms({ values: [1, 3] })).toMatchObject({ verdict: 'invalid', violations: 1 });
    expect(phantoms({ values: [1], twice: [1] })).toMatchObject({ verdict: 'invalid', violations: 1 });
  });
});

it('a counter must be within the range that acknowledged and indeterminate adds allow', () => {
  const steps: Step[] = [
    [5, 'ok'],
    [-2, 'info'],
    [4, 'info'],
    [3, 'fail'],
  ];
  const verdict = (value: number, property: string) => check('pn-counter', steps, [{ value }], property).verdict;
  for (const value of [3, 5, 9]) {
    expect([verdict(value, 'lost-writes'), verdict(value, 'phantom-values')]).toEqual(['valid', 'valid']);
  }
  expect(verdict(2, 'lost-writes')).toBe('invalid');
  expect(verdict(10, 'phantom-values')).toBe('invalid');
});

it('echo responses match their requests, and generated ids are unique', () => {
  const checkResponses = (workload: string, steps: readonly Step[]) => check(workload, steps, [], 'answers');
  expect(checkResponses('echo', [['a', 'ok', { echo: 'a' }]])).toMatchObject({ verdict: 'valid' });
  expect(checkResponses('echo', [['a', 'ok', { echo: 'b' }]])).toMatchObject({ verdict: 'invalid' });
  expect(checkResponses('echo', [['a', 'ok']])).toMatchObject({ verdict: 'invalid' });
  const ids = (...given: readonly Data[]) =>
    checkResponses(
      'unique-ids',
      given.map((id) => [null, 'ok', { id }]),
    );
  expect(ids(1, '1', [1])).toMatchObject({ verdict: 'valid' });
  const duplicate = ids('a', 'b', 'a');
  expect(duplicate.verdict).toBe('invalid');
  expect(duplicate.witness?.summary).toMatchInlineSnapshot(
    `""a" was returned twice: by n1 at 0.005 s, and by n1 at 0.025 s."`,
  );
  expect(checkResponses('unique-ids', [[null, 'ok']])).toMatchObject({ verdict: 'invalid' });
});

describe('an unresponsive node', () => {
  const checkTimeouts = (timeouts: number, faultUntilMs: number) => {
    const fault = {
      id: 'loss-1',
      type: 'loss',
      links: 'all',
      probability: 0.1,
      atMs: 0,
      untilMs: faultUntilMs,
    } as const;
    const channels = [{ name: 'node', role: 'dissemination', claims: [claim('answers'), claim('answered')] }];
    const history = new TestHistory({ channels, faults: [fault] }).fault(0, 'loss-1', 'loss', 'start');
    history.fault(faultUntilMs, 'loss-1', 'loss', 'end');
    for (let i = 0; i < 20; i++) {
      const op = history.invoke(100 * i, 'n1', 'g-set', 'node', 'add', i);
      if (i < 20 - timeouts) history.complete(100 * i + 5, op, 'ok');
      else history.add({ type: 'info', time: 9e9, process: op, op, member: 'n1', f: 'add', error: TIMEOUT_ERROR });
    }
    history.phase(10_000, 'heal').phase(12_000, 'final');
    return history.end(13_000).property(createNodesChecker, 'answered');
  };

  it('is flagged if its last requests all time out', () => {
    const result = checkTimeouts(12, 1850);
    expect(result).toMatchObject({ verdict: 'invalid', isLate: true });
    expect(result.witness?.summary).toMatchInlineSnapshot(
      `"n1 responded to none of its last 12 requests, starting at 0.800 s."`,
    );
  });

  it('is not flagged after only a few timeouts, or if all were sent during a fault', () => {
    expect(checkTimeouts(4, 1000)).toMatchObject({ verdict: 'valid' });
    expect(checkTimeouts(12, 1950)).toMatchObject({ verdict: 'valid' });
  });
});

const DATA_CLAIMS = [claim('lost-writes'), claim('phantom-values')];
const BYZANTINE: PlannedFault = {
  id: 'b',
  type: 'byzantine',
  channel: 'node',
  behaviour: 'lie',
  targets: ['n3'],
  atMs: 0,
  untilMs: 9000,
};

/** A Maelstrom program with a convergence bound of 1 s. */
class Nodes extends Scenario {
  constructor(options: Partial<TestOptions> = {}, channel: Partial<TestChannel> = {}) {
    const claims = [...DATA_CLAIMS, claim('answers')];
    super({
      channels: [{ name: 'node', role: 'dissemination', claims, bounds: { convergenceMs: 1000 }, ...channel }],
      ...options,
    });
  }

  /** The operation lasts from 100 to 105 ms. */
  send(member: string, value: number, outcome: Outcome = 'ok', workload = 'g-set'): this {
    const op = this.invoke(100, member, workload, 'node', OPERATION_BY_WORKLOAD[workload] ?? 'add', value);
    return this.complete(105, op, outcome, { origin: member, life: 1, sequence: value });
  }

  /** A read returns a value that was sent to n1. */
  read(atMs: number, member: string, value: number): this {
    return this.observe(atMs, member, 'node', { kind: 'deliver', origin: 'n1', originLife: 1, sequence: value, value });
  }

  /** Ends the run with the final reads of n1, n2 and so on. */
  endWith(views: readonly Data[], atMs = 12_000): this {
    for (const [index, view] of views.entries())
      this.view(atMs, `n${index + 1}`, 9, 'node', JSON.stringify(view), view);
    return this.finish(atMs);
  }

  get lost() {
    return this.property(createNodesChecker, 'lost-writes');
  }

  get phantoms() {
    return this.property(createNodesChecker, 'phantom-values');
  }
}

const sets = (...all: number[][]): Data[] => all.map((values) => ({ values }));
const finalRead = (member: string, fields = {}) => ({ type: 'view', member, time: 12e9, round: 9, ...fields });

describe('the final reads of a set', () => {
  it('are valid if they have all acknowledged values', () => {
    const run = new Nodes()
      .send('n1', 4)
      .send('n2', 5)
      .endWith(sets([4, 5], [4, 5], [4, 5]));
    const valid = { channel: 'node', verdict: 'valid', violations: 0 };
    expect(run.check(createNodesChecker)).toEqual([
      { ...valid, name: 'lost-writes', judged: 2, reason: 'every member had all 2 acknowledged values at the end' },
      {
        ...valid,
        name: 'phantom-values',
        judged: 3,
        reason: 'the final reads of 3 members contain only values that clients sent, each once',
      },
    ]);
  });

  it.each([
    [sets([], [], []), 'fault-free', undefined, 'At the end no member has', ['n1', 'n2', 'n3']],
    [sets([], [7], [7]), 'unreplicated', true, 'At the end n1 does not have', ['n1']],
    [sets([7], [], []), 'unreplicated', true, 'n2, n3 never received', ['n2', 'n3']],
  ])('%j lack an acknowledged value: %s', (views, form, isLate, text, members) => {
    const { lost } = new Nodes().send('n1', 7).endWith(views);
    expect([outcomeOf(lost), lost.isLate]).toEqual([form, isLate]);
    expect(lost.reason).toBe('1 of 1 acknowledged value were missing from at least one member: 7');
    expect(lost.witness).toMatchObject({
      summary: `${text} the value 7, which n1 acknowledged at 0.105 s.`,
      lines: [{ type: 'invoke' }, { type: 'ok' }, ...members.map((member) => finalRead(member, { missing: 7 }))],
    });
  });

  it('attribute a loss to a fault that was active then', () => {
    expect(outcomeOf(new Nodes({ faults: [loss(0, 200)] }).send('n1', 7).endWith(sets([], [], [])).lost)).toBe(
      'during-fault',
    );
  });

  it('do not report a value as never received by a member that had read it', () => {
    const { lost } = new Nodes()
      .send('n1', 7)
      .read(500, 'n2', 7)
      .endWith(sets([7], [], []));
    expect(lost.witness?.summary).toBe('At the end n2, n3 do not have the value 7, which n1 acknowledged at 0.105 s.');
  });

  it.each([
    [5, '5 of 6 acknowledged values were missing from at least one member: 1, 2, 3, 4, 5'],
    [6, '6 of 7 acknowledged values were missing from at least one member: 1, 2, 3, 4, 5, ...'],
  ])('list at most five of %i lost values', (count, reason) => {
    const run = new Nodes().send('n1', 9);
    for (let value = 1; value <= count; value++) run.send('n1', value);
    expect(run.endWith(sets([9], [9], [9])).lost).toMatchObject({ reason, judged: count + 1, violations: count });
  });

  it('identify a broadcast by its operation', () => {
    const run = new Nodes()
      .send('n1', 7, 'ok', 'broadcast')
      .send('n1', 8, 'ok', 'broadcast')
      .endWith(sets([0]));
    expect(run.lost.reason).toBe('1 of 2 acknowledged values were missing from at least one member: 1');
    expect(run.amounts(createNodesChecker)).toEqual([]);
  });

  it('report values that were never sent, and duplicates', () => {
    const { phantoms } = new Nodes().send('n1', 7).endWith([{ values: [7, 9] }, { values: [7], twice: [7] }]);
    expect(phantoms).toMatchObject({ judged: 2, reason: '2 values in the final reads duplicated or never sent' });
    expect(phantoms.isLate).toBeUndefined();
    expect(phantoms.forms).toEqual([
      {
        form: 'unwritten',
        count: 1,
        witness: {
          summary: 'n1 had 9 at the end, which no client sent, or which was rejected.',
          lines: [finalRead('n1', { invented: 9 })],
        },
      },
      {
        form: 'duplicate',
        count: 1,
        witness: { summary: 'n2 listed 7 more than once at the end.', lines: [finalRead('n2')] },
      },
    ]);
  });

  it.each<readonly [string, string, () => Nodes]>([
    [
      'a later poll has only a digest',
      'valid',
      () => new Nodes().endWith(sets([7])).view(12_000, 'n1', 10, 'node', 'd'),
    ],
    ['the view has keys too', 'valid', () => new Nodes().endWith([{ values: { k: 'v' }, numbers: [7] }])],
    ['the view has numbers, but no values', 'fault-free', () => new Nodes().endWith([{ numbers: [7] }])],
    [
      'the view that lacks a value is of an earlier life',
      'valid',
      () =>
        new Nodes()
          .view(200, 'n3', 1, 'node', 'd', { values: [] })
          .member('n3', 300, 'crash')
          .up('n3', 400, 2)
          .endWith(sets([7], [7])),
    ],
    ['a Byzantine member lacks a value', 'valid', () => new Nodes({ faults: [BYZANTINE] }).endWith(sets([7], [7], []))],
    [
      'a Byzantine member acknowledged a missing value',
      'valid',
      () => new Nodes({ faults: [BYZANTINE] }).send('n3', 8).endWith(sets([7], [7])),
    ],
    ['views differ just before the bound', 'unknown', () => new Nodes().endWith(sets([7], [7], []), 10_999)],
    ['views differ at the bound', 'unreplicated', () => new Nodes().endWith(sets([7], [7], []), 11_000)],
    ['views are equal before the bound', 'fault-free', () => new Nodes().endWith(sets([], [], []), 10_999)],
  ])('if %s: %s', (_, expected, build) => {
    expect(outcomeOf(build().send('n1', 7).lost)).toBe(expected);
  });

  it.each<readonly [string, () => Nodes]>([
    ['the history is truncated', () => new Nodes().send('n1', 7)],
    ['no member responded to the final read', () => new Nodes().send('n1', 7).endWith([])],
    ['no member acknowledged a value', () => new Nodes().send('n1', 7, 'fail').endWith(sets([], [], []))],
    [
      'the run ended before the convergence bound (1 s after the heal)',
      () => new Nodes().send('n1', 7).endWith(sets([7], []), 10_500),
    ],
  ])('are inconclusive if %s', (reason, build) => {
    expect(build().lost).toMatchObject({ verdict: 'unknown', reason, violations: 0 });
  });
});

describe('a value that was not acknowledged', () => {
  const indeterminate = (options?: Partial<TestOptions>) => new Nodes(options).send('n1', 4).send('n1', 7, 'info');

  it.each([
    [sets([4], [4], [4]), 'fault-free', ['n1', 'n2', 'n3']],
    [sets([4, 7], [4], [4, 7]), 'unreplicated', ['n2']],
  ])('is lost if a read returned it, and the final reads are %j', (views, form, members) => {
    const { lost } = indeterminate().read(500, 'n2', 7).read(600, 'n3', 7).endWith(views);
    expect(outcomeOf(lost)).toBe(form);
    expect(lost).toMatchObject({
      violations: 1,
      reason: '1 of the values that were acknowledged or read were missing from at least one member: 7',
      witness: {
        summary: `n2 read the value 7 at 0.500 s, but it is missing from ${members.join(', ')} at the end.`,
        lines: [{ type: 'invoke' }, { type: 'info' }, ...members.map((member) => finalRead(member, { missing: 7 }))],
      },
    });
  });

  it('is not lost if all members have it, or only a Byzantine one read it', () => {
    expect(
      indeterminate()
        .read(500, 'n2', 7)
        .endWith(sets([4, 7], [4, 7])).lost.verdict,
    ).toBe('valid');
    expect(
      indeterminate({ faults: [BYZANTINE] })
        .read(500, 'n3', 7)
        .endWith(sets([4], [4])).lost.verdict,
    ).toBe('valid');
  });

  it.each([
    ['n2', 'invalid'],
    ['n3', 'valid'],
  ])('must survive the crash of n3 only if another member read it: read by %s, %s', (reader, verdict) => {
    const run = indeterminate({ faults: [kill(['n3'], 200, 10_000, 'never')] }).member('n3', 200, 'crash');
    expect(run.read(150, reader, 7).endWith(sets([4], [4])).lost.verdict).toBe(verdict);
  });
});

describe('a value whose member crashes before it can replicate it', () => {
  const KILLED = { faults: [kill(['n3'], 200, 10_000, 'never')] };
  const crashed = (options: Partial<TestOptions> = KILLED, channel: Partial<TestChannel> = {}) =>
    new Nodes(options, channel).send('n1', 4).send('n3', 7).member('n3', 200, 'crash');

  it.each<readonly [string, string, () => Nodes]>([
    ['the plan kills the member', 'valid', crashed],
    ['the plan has other faults too', 'valid', () => crashed({ faults: [...KILLED.faults, loss(5000, 6000)] })],
    ['the member is outside the liveness core', 'valid', () => crashed({ core: ['n1', 'n2'] })],
    ['the plan takes no member down', 'invalid', () => crashed({})],
    ['the program is durable', 'invalid', () => crashed(KILLED, { settings: { durable: true } })],
    ['the subject is a real system', 'invalid', () => crashed(KILLED, { claims: DATA_CLAIMS })],
    ['a surviving member had read it', 'invalid', () => crashed().read(150, 'n2', 7)],
  ])('and is lost, if %s: %s', (_, verdict, build) => {
    expect(build().endWith(sets([4], [4])).lost.verdict).toBe(verdict);
  });

  it('must reach all members if one has it at the end', () => {
    expect(crashed().endWith(sets([4, 7], [4])).lost).toMatchObject({ verdict: 'invalid', judged: 2, violations: 1 });
  });

  it('is reported as exempt', () => {
    const one = '1 acknowledged value was lost with n3, which went down before replicating it';
    const two = '2 acknowledged values were lost with n3, which went down before replicating them';
    expect(
      crashed()
        .send('n3', 8)
        .endWith(sets([4], [4])).lost,
    ).toMatchObject({
      judged: 1,
      reason: `every member had all 1 acknowledged value at the end; ${two}`,
      details: { goneWithNodes: 2 },
    });
    const alone = new Nodes(KILLED).send('n3', 7).member('n3', 200, 'crash').endWith(sets([], []));
    expect(alone.lost).toMatchObject({ verdict: 'unknown', reason: one });
  });

  it.each([10, 14])('may or may not count in a counter: %i', (value) => {
    const run = new Nodes(KILLED).send('n1', 10, 'ok', 'g-counter').send('n3', 4, 'ok', 'g-counter');
    expect(run.member('n3', 200, 'crash').endWith([{ value }, { value }]).lost).toMatchObject({
      verdict: 'valid',
      reason:
        'the final reads of 2 members match the total that clients added (10 to 14); 1 acknowledged value may be lost with n3, which went down before replicating it',
    });
  });
});

describe('a counter with 6 and 4 acknowledged, and 4 and -3 indeterminate', () => {
  function counter(...views: Data[]): Nodes {
    const run = new Nodes();
    for (const [value, outcome] of [
      [6, 'ok'],
      [4, 'ok'],
      [4, 'info'],
      [-3, 'info'],
      [2, 'fail'],
    ] as const)
      run.send('n1', value, outcome, 'pn-counter');
    return run.endWith(views);
  }

  it.each([7, 10, 11, 14])('may be %i', (value) => {
    const reason = 'the final reads of 2 members match the total that clients added (7 to 14)';
    const valid = { verdict: 'valid', judged: 2, reason };
    expect(counter({ value }, { value }).check(createNodesChecker)).toMatchObject([valid, valid]);
  });

  const NO_SUM = [
    "1 member read a value at the end that is no sum of the clients' additions",
    "no combination of the clients' additions totals that",
  ] as const;

  it.each<readonly [number, string, string, string]>([
    [
      6,
      'low-count',
      '1 member read less at the end than clients had added (7 to 14)',
      "the clients' additions total 7 to 14",
    ],
    [
      15,
      'unwritten',
      '1 member read more at the end than clients had added (7 to 14)',
      "the clients' additions total 7 to 14",
    ],
    [8, 'unwritten', ...NO_SUM],
    [9, 'unwritten', ...NO_SUM],
    [10.5, 'unwritten', ...NO_SUM],
    [12, 'unwritten', ...NO_SUM],
  ])('must not be %d: %s', (value, form, reason, why) => {
    const run = counter({ value }, { value: 10 }, {});
    const [violated, other] = form === 'low-count' ? [run.lost, run.phantoms] : [run.phantoms, run.lost];
    const witness = { summary: `n1 read ${value} at the end, but ${why}.`, lines: [finalRead('n1', { read: value })] };
    expect(violated).toMatchObject({ reason, forms: [{ form, count: 1, witness }] });
    expect(other.verdict).toBe('valid');
  });
});

it('a counter without indeterminate additions has one possible total', () => {
  const run = new Nodes()
    .send('n1', 6, 'ok', 'g-counter')
    .send('n2', 4, 'ok', 'g-counter')
    .endWith([{ value: 10 }]);
  expect(run.lost.reason).toBe('the final reads of 1 member match the total that clients added (10)');
  expect(run.amounts(createNodesChecker)).toEqual([]);
});

describe('lost and diverged keys', () => {
  const added = () =>
    [1, 2, 3, 4, 5, 6].reduce((run, value) => run.send('n1', value), new Nodes()).send('n1', 7, 'info');

  it('count the acknowledged values that no member has, and that only some have', () => {
    expect(
      added()
        .endWith(sets([1, 2, 3, 4], [1, 2], [1, 3]))
        .amounts(createNodesChecker),
    ).toEqual([
      ['lost_keys', 2, 6],
      ['diverged_keys', 3, 6],
    ]);
  });

  it('need two sets to diverge', () => {
    expect(
      added()
        .endWith([{ values: [1, 2] }, {}])
        .amounts(createNodesChecker),
    ).toEqual([['lost_keys', 4, 6]]);
  });

  it('are not counted in an incomplete run', () => {
    expect(added().view(500, 'n1', 1, 'node', 'd', { values: [] }).amounts(createNodesChecker)).toEqual([
      ['lost_keys', 0, 0],
      ['diverged_keys', 0, 0],
    ]);
  });
});

it('requests lines only for sets and programs, and deliveries only for programs', () => {
  const kinds = (run: Nodes) => createNodesChecker(run.context()).lineKinds;
  const system = () => new Nodes({}, { claims: DATA_CLAIMS });
  expect(kinds(system())).toEqual([]);
  expect(kinds(system().send('n1', 7))).toEqual(['invoke', 'ok', 'fail', 'info', 'view']);
  const channels = [
    { name: 'node', role: 'dissemination', claims: [claim('answers')] },
    { name: 'swim', role: 'membership' },
  ];
  expect(kinds(new Nodes({ channels }))).toEqual(['invoke', 'ok', 'fail', 'info', 'view', 'deliver']);
});

it('has no result without operations, for another workload, or without a claim', () => {
  const results = (run: Nodes) => run.endWith(sets([])).check(createNodesChecker);
  const onlyMembers = new Nodes({}, { claims: [claim('answers'), claim('answered')] });
  onlyMembers.invoke(50, 'n1', 'membership', 'node', 'members', null);
  expect(results(onlyMembers)).toEqual([]);
  expect(results(new Nodes().send('n1', 7, 'ok', 'kafka'))).toEqual([]);
  expect(results(new Nodes({}, { claims: [] }).send('n1', 7))).toEqual([]);
});
