import { describe, expect, it } from 'vitest';
import { claim, TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import type { Witness } from '../../../domain/model/verdict.ts';
import type { Data, Exemption } from '../../../impl/protocol.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { outcomeOf, Scenario } from '../common/scenario.testkit.ts';
import { createLogChecker } from './log.ts';

type Step = readonly [member: string, f: string, value: Data, response: Data | 'fail'];

const send = (member: string, msg: number, offset: Data): Step => [member, 'send', { key: 'a', msg }, { offset }];
const poll = (member: string, from: number, ...msgs: readonly Data[]): Step => [
  ...([member, 'poll', ['a']] as const),
  { asked: { a: from }, msgs: { a: msgs } },
];
const commit = (member: string, offset: number): Step => [member, 'commit', ['a'], { asked: { a: offset } }];
const list = (member: string, offsets: Data): Step => [member, 'list-committed', ['a'], { offsets }];

/** Runs the steps sequentially and returns the first violation's summary, or undefined if there is none. */
function firstViolation(...steps: readonly Step[]): Witness | undefined {
  const history = new TestHistory({ channels: [{ name: 'node', role: 'dissemination', claims: [claim('log')] }] });
  for (const [i, [member, f, value, response]] of steps.entries()) {
    const op = history.invoke(10 * i, member, 'kafka', 'node', f, value);
    if (response === 'fail') history.complete(10 * i + 5, op, 'fail');
    else history.complete(10 * i + 5, op, 'ok', response);
  }
  history.phase(10_000, 'heal').phase(12_000, 'final').end(13_000);
  return history.property(createLogChecker, 'log').witness;
}

it('accepts a log with gaps in its offsets, read in several polls', () => {
  const sent = [send('n1', 7, 3), send('n2', 8, 9), send('n1', 9, 10)];
  expect(
    firstViolation(...sent, poll('n1', 0, [3, 7], [9, 8]), poll('n1', 10, [10, 9]), poll('n2', 0, [3, 7])),
  ).toBeUndefined();
});

const VIOLATIONS: readonly (readonly [name: string, witnessOperations: readonly number[], steps: readonly Step[]])[] = [
  ['a message that a poll left out', [0, 2], [send('n1', 7, 3), send('n2', 8, 5), poll('n2', 0, [5, 8])]],
  ['two messages at one offset', [0, 1], [send('n1', 7, 3), send('n2', 8, 3)]],
  ['a message that was refused', [1], [['n1', 'send', { key: 'a', msg: 7 }, 'fail'], poll('n1', 0, [0, 7])]],
  ['messages out of order', [2], [send('n1', 7, 3), send('n1', 8, 4), poll('n1', 0, [4, 8], [3, 7])]],
  ['offsets that fall', [0, 1], [send('n1', 7, 9), send('n1', 8, 4)]],
  ['no offset', [0], [send('n1', 7, null)]],
  ['a commit that went back', [0, 1], [commit('n1', 5), list('n1', { a: 2 })]],
];

const witnessOf = (steps: readonly Step[]) => firstViolation(...steps, send('n3', 99, 99));

it.each(VIOLATIONS)('finds %s', (_, witnessOperations, steps) => {
  const completions = witnessOf(steps)?.lines.filter((line) => (line as { type: string }).type === 'ok');
  expect(completions).toMatchObject(witnessOperations.map((op) => ({ op })));
});

it('describes each violation', () => {
  expect(
    Object.fromEntries(VIOLATIONS.map(([name, , steps]) => [name, witnessOf(steps)?.summary])),
  ).toMatchInlineSnapshot(`
    {
      "a commit that went back": "n1 reported at 0.015 s that 2 is the committed offset of log a, but 5 was committed by 0.005 s.",
      "a message that a poll left out": "n2 polled log a from offset 0 to 5 at 0.025 s, but skipped message 7 at offset 3, which n1 acknowledged at 0.005 s.",
      "a message that was refused": "n1 read 7 from log a at 0.015 s, which no client sent, or which was rejected.",
      "messages out of order": "n1 polled log a from offset 0 at 0.025 s, and got 3 after 4.",
      "no offset": "n1 returned no offset for message 7 at 0.005 s.",
      "offsets that fall": "n1 assigned offset 9 in log a by 0.005 s, and offset 4 to a later message.",
      "two messages at one offset": "Offset 3 of log a was assigned to two messages: 7 by n1 at 0.005 s, and 8 by n2 at 0.015 s.",
    }
  `);
});

it("accepts a node that lags behind another node's commit, and a consumer that restarts lower", () => {
  const read = [send('n3', 1, 0), poll('n3', 0, [0, 1])];
  expect(firstViolation(...read, commit('n1', 5), list('n2', {}), list('n1', { a: 5 }))).toBeUndefined();
  expect(firstViolation(...read, commit('n1', 5), commit('n1', 2), list('n1', { a: 2 }))).toBeUndefined();
  expect(firstViolation(...read, commit('n1', 0), list('n1', {}))).toBeUndefined();
});

interface Setup {
  readonly exempt?: readonly Omit<Exemption, 'why'>[];
  readonly faults?: readonly PlannedFault[];
  readonly plan?: Partial<Plan>;
}

class Log extends Scenario {
  constructor({ exempt = [], faults = [], plan }: Setup = {}) {
    const claims = [claim('log', { exemptions: () => exempt.map((one) => ({ why: 'documented', ...one })) })];
    super({ channels: [{ name: 'node', role: 'dissemination', claims }], faults }, plan);
  }

  at(fromMs: number, untilMs: number, [member, f, value, response]: Step, outcome: 'ok' | 'info' = 'ok'): this {
    return this.complete(untilMs, this.invoke(fromMs, member, 'kafka', 'node', f, value), outcome, response);
  }

  /** Runs the steps one after the other, from 100 ms on. */
  inOrder(...steps: readonly Step[]): this {
    for (const [index, step] of steps.entries()) this.at(100 + 10 * index, 105 + 10 * index, step);
    return this;
  }

  get results() {
    return this.finish().check(createLogChecker);
  }
}

const formsOf = (log: Log) =>
  log.results.flatMap(({ forms = [] }) => forms.map(({ form, count }) => `${count} ${form}`));

describe('logs', () => {
  it('report how many messages were read, and how many exist', () => {
    const sendToB: Step = ['n1', 'send', { key: 'b', msg: 7 }, { offset: 2 }];
    const polls = [poll('n1', 3, [3, 7], [5, 8]), poll('n2', 4, [5, 8]), poll('n3', 0, [3, 7])];
    expect(new Log().inOrder(send('n1', 7, 3), send('n1', 8, 5), sendToB, ...polls).results).toMatchObject([
      { verdict: 'valid', judged: 4, reason: 'polls returned 4 messages in order, and skipped none of 3' },
    ]);
  });

  it('are not checked if no poll returned a message, or without a claim', () => {
    const log = new Log().inOrder(send('n1', 7, 3), poll('n1', 3));
    expect(log.results).toMatchObject([{ verdict: 'not-applicable', reason: 'no poll returned a message' }]);
    const channels = log.context().channels.map((channel) => ({ ...channel, claims: [] }));
    expect(log.check((context) => createLogChecker({ ...context, channels }))).toEqual([]);
  });

  it('must not contain a message twice', () => {
    expect(
      new Log().inOrder(send('n1', 7, 3), poll('n2', 0, [3, 7], [5, 7]), poll('n2', 0, [3, 7])).results,
    ).toMatchObject([
      {
        reason: '1 violation in logs with 2 messages',
        forms: [{ form: 'duplicate' }],
        witness: { summary: 'Log a contains message 7 twice, at offsets 3 and 5.', lines: [{ op: 1 }, { op: 1 }] },
      },
    ]);
  });

  it.each<readonly [string, string[], Step[]]>([
    ['one offset twice in a poll', ['1 reordered-poll'], [send('n1', 7, 3), poll('n1', 0, [3, 7], [3, 7])]],
    ['an offset below the requested one', ['1 reordered-poll'], [send('n1', 7, 3), poll('n1', 4, [3, 7])]],
    ['a skip of the requested offset', ['1 skipped'], [send('n1', 7, 3), send('n1', 8, 5), poll('n1', 3, [5, 8])]],
    [
      'skips among offsets that were assigned out of order',
      ['2 skipped'],
      [send('n1', 7, 9), send('n2', 8, 3), send('n3', 9, 4), send('n2', 6, 5), poll('n1', 0, [5, 6])],
    ],
    ['one offset for two messages of a member', ['1 reused'], [send('n1', 7, 3), send('n1', 8, 3)]],
    ['two offsets below an earlier one', ['2 reordered-send'], [send('n1', 7, 9), send('n1', 8, 4), send('n1', 9, 6)]],
    ['an offset below the highest', ['1 reordered-send'], [send('n1', 7, 3), send('n1', 8, 9), send('n1', 9, 6)]],
    ['an offset that is no integer', ['1 malformed'], [send('n1', 7, 3), send('n1', 8, 1.5)]],
  ])('with %s have %j', (_, forms, steps) => {
    expect(formsOf(new Log().inOrder(...steps))).toEqual(forms);
  });

  it('contain the message of an indeterminate send once a poll has returned it', () => {
    const log = new Log().at(0, 5, send('n1', 7, null), 'info');
    expect(log.inOrder(send('n1', 8, 5), poll('n2', 0, [3, 7]), poll('n3', 0, [5, 8])).results).toMatchObject([
      {
        violations: 1,
        witness: {
          summary:
            'n3 polled log a from offset 0 to 5 at 0.125 s, but skipped message 7 at offset 3, which n2 read at 0.115 s.',
        },
      },
    ]);
  });

  it('must not return a message before it was sent', () => {
    const sentAt = (atMs: number) =>
      new Log().at(10, 20, poll('n2', 0, [3, 7])).at(atMs, 30, send('n1', 7, 3)).results[0];
    expect([20, 21].map(sentAt)).toMatchObject([
      { verdict: 'valid' },
      {
        witness: {
          summary: 'n2 read 7 from log a at 0.020 s, before it was sent.',
          lines: [{ op: 0 }, { op: 0 }, { op: 1 }, { op: 1 }],
        },
      },
    ]);
  });

  it.each([
    [15, []],
    [20, []],
    [21, ['1 reordered-send']],
  ])('after a send from 10 to 20 ms, a lower offset for one from %i ms is %j', (atMs, forms) => {
    expect(formsOf(new Log().at(10, 20, send('n1', 7, 9)).at(atMs, 30, send('n1', 8, 4)))).toEqual(forms);
  });

  it.each([
    [30, 40, ['malformed']],
    [30, 41, ['valid', 'not-applicable']],
    [50, 60, ['malformed']],
    [49, 60, ['valid', 'not-applicable']],
  ])(
    'a send without an offset from 40 to 50 ms, with an exemption from %i to %i ms, is %j',
    (fromMs, untilMs, outcomes) => {
      const log = new Log({
        exempt: [
          { fromMs, untilMs },
          { fromMs: 500, untilMs: 600 },
        ],
      });
      expect(
        log
          .at(40, 50, send('n1', 7, null))
          .inOrder(poll('n2', 0, [3, 7]))
          .results.map(outcomeOf),
      ).toEqual(outcomes);
    },
  );
});

describe('the final read of logs', () => {
  const plan = { workloads: [{ name: 'kafka', channel: 'node', ratePerSecond: 1, hasFinalRead: true } as const] };
  /** 7 and 8 are acknowledged, and clients read only 7. */
  const sent = (setup?: Setup) =>
    new Log({ plan, ...setup }).inOrder(send('n1', 7, 3), send('n1', 8, 5), poll('n1', 0, [3, 7]));
  const readByN3 = (log: Log) =>
    log.observe(15_000, 'n3', 'node', { kind: 'poll', key: 'a', from: 4, messages: [[5, 8]] });

  it('must return what no other poll did', () => {
    expect(sent().results.map(outcomeOf)).toEqual(['unseen']);
    expect(readByN3(sent()).results).toMatchObject([{ verdict: 'valid', judged: 2 }]);
  });

  it('does not count at a Byzantine member', () => {
    const fault = {
      id: 'b',
      type: 'byzantine',
      targets: ['n3'],
      channel: 'node',
      behaviour: 'forge',
      atMs: 0,
      untilMs: 90,
    } as const;
    expect(readByN3(sent({ faults: [fault] })).results.map(outcomeOf)).toEqual(['unseen']);
  });

  it('may miss messages after an exemption', () => {
    expect(sent({ exempt: [{ fromMs: 500, untilMs: 600 }] }).results.map(outcomeOf)).toEqual([
      'valid',
      'not-applicable',
    ]);
  });
});
