import { describe, expect, test } from 'vitest';
import { TestHistory } from '../../../domain/facts/history.testkit.ts';
import type { EffectCounts } from '../../../nemesis/contract/effects.ts';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { kill, pause as pauseOf, Scenario } from '../common/scenario.testkit.ts';
import { createFaultEffectChecker } from './fault-effect.ts';

const window = { atMs: 1000, untilMs: 2000 };
const LOSS: PlannedFault = { id: 'loss-1', type: 'loss', links: 'all', probability: 0.1, ...window };
const KILL: PlannedFault = { id: 'kill-1', type: 'kill', targets: ['n1'], restart: 'with-state', ...window };

/** Runs the checker on the given faults. Without `counts`, the history has no `effects` line. */
function check(faults: readonly PlannedFault[], counts?: EffectCounts) {
  const history = new TestHistory({ channels: [], faults });
  if (counts !== undefined) history.add({ type: 'effects', time: 14e9, counts });
  return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
}

test('is valid if every fault had an effect, and reports the counts', () => {
  const result = check([LOSS, KILL], { 'loss-1': [200, 21], 'kill-1': [1, 1] });
  expect(result).toMatchObject({ verdict: 'valid', judged: 2, violations: 0 });
  expect(result.details).toMatchObject({
    effects: [
      { fault: 'loss-1', kind: 'loss', what: 'messages', met: 200, hit: 21 },
      { fault: 'kill-1', kind: 'kill', what: 'members', met: 1, hit: 1 },
    ],
  });
});

const INEFFECTIVE: readonly (readonly [name: string, counts: EffectCounts])[] = [
  ['saw no messages', { 'kill-1': [1, 1] }],
  ['affected none of the messages that it saw', { 'loss-1': [70, 0], 'kill-1': [1, 1] }],
];

test.each(INEFFECTIVE)('a fault that %s makes the run unknown, and is named in the reason', (_, counts) => {
  const result = check([LOSS, KILL], counts);
  expect(result).toMatchObject({ verdict: 'unknown', judged: 2, violations: 0 });
  expect(result.reason).toContain('loss-1');
  expect(result.reason).not.toContain('kill-1');
});

test('the reasons why a fault had no effect', () => {
  expect(INEFFECTIVE.map(([, counts]) => check([LOSS, KILL], counts).reason)).toMatchInlineSnapshot(`
    [
      "1 of 2 faults had no effect: loss-1 (there were no messages)",
      "1 of 2 faults had no effect: loss-1 (affected 0 of 70 messages)",
    ]
  `);
});

test("gives the system's error as the reason if it refused an operator step", () => {
  const promote: PlannedFault = { id: 'promote-1', type: 'operator', step: 'promote', targets: ['n1'], ...window };
  const refused = 'ERR You should send CLUSTER FAILOVER to a replica';
  const history = new TestHistory({ channels: [], faults: [promote] });
  history.observe(1100, 'n2', 'redis', { kind: 'operator', fault: 'promote-1', subject: 'n1', refused });
  history.add({ type: 'effects', time: 14e9, counts: { 'promote-1': [1, 0] } });
  const { verdict, reason } = history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  expect({ verdict, reason }).toEqual({ verdict: 'unknown', reason: expect.stringContaining(refused) });
});

test('does not skip an operator step because its target was down', () => {
  const promote: PlannedFault = {
    id: 'promote-1',
    type: 'operator',
    step: 'promote',
    targets: ['n1'],
    atMs: 1200,
    untilMs: 1800,
  };
  const history = new TestHistory({ channels: [], faults: [KILL, promote] });
  history.member('n1', 1000, 'crash');
  history
    .fault(1200, 'promote-1', 'operator', 'start')
    .fault(1800, 'promote-1', 'operator', 'end')
    .up('n1', 2000, 1, 2);
  history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
  const { verdict, reason } = history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  expect({ verdict, reason }).toEqual({ verdict: 'unknown', reason: expect.stringContaining('promote-1 (no result') });
});

test('skips a fault whose targets were all down', () => {
  const pause: PlannedFault = { id: 'pause-1', type: 'pause', targets: ['n1'], atMs: 1200, untilMs: 1800 };
  const checkPause = (isDown: boolean) => {
    const history = new TestHistory({ channels: [], faults: [KILL, pause] });
    if (isDown) history.member('n1', 1000, 'crash');
    history.fault(1200, 'pause-1', 'pause', 'start').fault(1800, 'pause-1', 'pause', 'end');
    if (isDown) history.up('n1', 2000, 1, 2);
    history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
    return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  };
  expect(checkPause(true)).toMatchObject({ verdict: 'valid', judged: 1 });
  expect(checkPause(false)).toMatchObject({ verdict: 'unknown', judged: 2 });
});

test('skips a partition around a member that was killed at the same time', () => {
  const cuts = [
    { from: ['n1'], to: ['n2', 'n3'] },
    { from: ['n2', 'n3'], to: ['n1'] },
  ];
  const partition: PlannedFault = {
    id: 'partition-1',
    type: 'partition',
    shape: 'one',
    cuts,
    atMs: 1000,
    untilMs: 9000,
  };
  const checkedCount = (crashMs: number): number => {
    const history = new TestHistory({ channels: [], faults: [KILL, partition] });
    history.fault(1000, 'partition-1', 'partition', 'start').member('n1', crashMs, 'crash');
    history.fault(9000, 'partition-1', 'partition', 'end').up('n1', 9100, 1, 2);
    history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
    return history.end(15_000).property(createFaultEffectChecker, 'fault-effect').judged;
  };
  expect([checkedCount(1200), checkedCount(5000)]).toEqual([1, 2]);
});

test('does not exempt a short, ineffective fault just because the run ends soon after it', () => {
  const cuts = [{ from: ['n1'], to: ['n2', 'n3'] }];
  const partition: PlannedFault = {
    id: 'partition-1',
    type: 'partition',
    shape: 'one',
    cuts,
    atMs: 9500,
    untilMs: 9700,
  };
  const history = new TestHistory({ channels: [], faults: [KILL, partition] });
  history.fault(9500, 'partition-1', 'partition', 'start').fault(9700, 'partition-1', 'partition', 'end');
  for (const name of ['n1', 'n2', 'n3']) history.member(name, 10_000, 'stop');
  history.add({ type: 'effects', time: 10e9, counts: { 'kill-1': [1, 1] } });
  const result = history.end(10_000).property(createFaultEffectChecker, 'fault-effect');
  expect(result).toMatchObject({ verdict: 'unknown', judged: 2 });
});

test('is unknown if the run ended before the effects were counted', () => {
  const result = check([LOSS]);
  expect(result.verdict).toBe('unknown');
  expect(result.reason).toMatchInlineSnapshot(`"the run ended before the effects of its faults were counted"`);
});

test('is not applicable without a planned fault', () => {
  expect(check([], {})).toMatchObject({ verdict: 'not-applicable', judged: 0 });
});

test('is unknown if a fault missed one of its members, unless that member was down', () => {
  const pause: PlannedFault = { id: 'pause-1', type: 'pause', targets: ['n1', 'n2'], ...window };
  const checkPause = (isDown: boolean) => {
    const history = new TestHistory({ channels: [], faults: [pause] });
    history.fault(1000, 'pause-1', 'pause', 'start');
    if (isDown) history.member('n2', 1001, 'crash');
    history.fault(2000, 'pause-1', 'pause', 'end').add({ type: 'effects', time: 14e9, counts: { 'pause-1': [2, 1] } });
    return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  };
  expect(checkPause(false)).toMatchObject({
    verdict: 'unknown',
    reason: '1 of 1 fault missed targets: pause-1 (affected 1 of 2 members)',
  });
  expect(checkPause(true).verdict).toBe('valid');
});

test.each(['leave', 'join'] as const)('is unknown if a %s was refused, although the process was stopped', (action) => {
  const history = new TestHistory({ channels: [], faults: [KILL] });
  history.observe(1100, 'n1', 'redis', { kind: 'refusal', action, error: 'denied' });
  history.add({ type: 'effects', time: 14e9, counts: { 'kill-1': [1, 1] } });
  const result = history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  expect(result).toMatchObject({ verdict: 'unknown', reason: `n1 could not ${action} (denied)` });
});

const NO_SEEDS = {
  id: 'd',
  type: 'discovery',
  mode: 'empty',
  targets: ['n1', 'n2', 'n3'],
  atMs: 0,
  untilMs: 2000,
} as const;

test.each<readonly [string, PlannedFault, subject: string, atMs: number, verdict: string]>([
  ['finds a peer without seeds', NO_SEEDS, 'n2', 1999, 'unknown'],
  ['finds a peer while lookups fail', { ...NO_SEEDS, mode: 'failing' }, 'n2', 1999, 'unknown'],
  ['finds a peer once it has seeds', NO_SEEDS, 'n2', 2000, 'valid'],
  ['lists only itself', NO_SEEDS, 'n1', 1000, 'valid'],
  ['is found by a peer that has seeds', { ...NO_SEEDS, targets: ['n1'] }, 'n2', 1000, 'valid'],
  ['has stale seeds', { ...NO_SEEDS, mode: 'stale' }, 'n2', 1000, 'valid'],
  ['had seeds at the cold start', { ...NO_SEEDS, atMs: 500 }, 'n2', 1000, 'valid'],
])('a discovery fault, if a member %s', (_, fault, subject, atMs, verdict) => {
  const run = new Scenario({ channels: [{ name: 'p', role: 'membership' }], faults: [fault] });
  run.mark(atMs, 'n1', subject, 'alive').add({ type: 'effects', time: 14e9, counts: { d: [3, 3] } });
  expect(run.finish().property(createFaultEffectChecker, 'fault-effect').verdict).toBe(verdict);
});

test.each<readonly [why: string, (run: Scenario) => Scenario]>([
  ['kill-1 had not finished in time; try a longer --time', (run) => run],
  ['n1 stayed down after kill-1', (run) => run.member('n1', 1000, 'crash')],
  ['n2 did not stay ready', (run) => run.event(3000, 'n2', 'unready')],
])('is unknown if a step was skipped because %s', (why, build) => {
  const run = new Scenario({ channels: [], faults: [KILL] }, { skipped: [{ ...KILL, id: 'kill-2', after: 'kill-1' }] });
  expect(build(run).finish().property(createFaultEffectChecker, 'fault-effect')).toMatchObject({
    verdict: 'unknown',
    reason: `kill-2 never started, because ${why}`,
  });
});

const runOf = (faults: readonly PlannedFault[], counts: EffectCounts) =>
  new Scenario({ channels: [{ name: 'p', role: 'membership' }], faults }).add({ type: 'effects', time: 14e9, counts });
const resultOf = (run: Scenario) => run.finish(30_000).property(createFaultEffectChecker, 'fault-effect');
const ALL_DOWN = 'all members that the faults target were down';

test('a twin without effect is not excused because its original was down', () => {
  const twin: PlannedFault = {
    id: 'byzantine-1',
    type: 'twin',
    targets: ['n1'],
    peers: ['n2'],
    channel: 'p',
    ...window,
  };
  const run = runOf([KILL, twin], { 'kill-1': [1, 1] }).member('n1', 1000, 'crash');
  expect(resultOf(run)).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('byzantine-1') });
});

describe('the reason', () => {
  const MTU: PlannedFault = { id: 'mtu-1', type: 'mtu', links: 'all', bytes: 500, ...window };
  const PAUSE: PlannedFault = { id: 'pause-1', type: 'pause', targets: ['n1', 'n2'], ...window };
  const attack = (id: string, behaviour = 'forge'): PlannedFault => {
    return { id, type: 'byzantine', targets: ['n1'], channel: 'p', behaviour, ...window };
  };
  const BELOW = 'injected; members stayed below the limit of mtu-1 (largest datagram 400 bytes)';

  test.each<readonly [string, PlannedFault[], EffectCounts]>([
    ['the fault took effect', [LOSS], { 'loss-1': [9, 1] }],
    ['all 2 faults took effect', [LOSS, MTU], { 'loss-1': [9, 2], 'mtu-1': [9, 2, 600] }],
    [`the fault was ${BELOW}`, [MTU], { 'mtu-1': [9, 0, 400] }],
    [`all 2 faults were ${BELOW}`, [LOSS, MTU], { 'loss-1': [9, 2], 'mtu-1': [9, 0, 400] }],
    ['1 of 1 fault had no effect: mtu-1 (affected 0 of 9 messages)', [MTU], { 'mtu-1': [9, 0] }],
    ['the fault took effect', [PAUSE], { 'pause-1': [1, 1] }],
    ['the fault took effect', [{ ...PAUSE, type: 'clock-skew', skewMs: 100 }], { 'pause-1': [9, 1] }],
    [
      '2 of 2 faults missed targets: loss-1 (there were no messages), pause-1 (affected 1 of 2 members)',
      [LOSS, PAUSE],
      { 'pause-1': [2, 1] },
    ],
    [
      'the fault took effect; b affected nothing, because the targets were down or sent no messages to tamper with',
      [attack('a'), attack('b')],
      { a: [9, 1] },
    ],
    [
      '1 of 2 faults had no effect: b (affected 0 of 9 messages)',
      [attack('a'), attack('b', 'replay')],
      { a: [9, 1], b: [9, 0] },
    ],
    [
      '1 of 2 faults had no effect: pause-1 (no member was leader)',
      [LOSS, { ...PAUSE, targets: [], found: { role: 'leader', members: [] } }],
      { 'loss-1': [9, 1] },
    ],
    [
      '1 of 1 fault had no effect: p (there were no messages)',
      [{ id: 'p', type: 'partition', shape: 'few', cuts: [], ...window }],
      {},
    ],
  ])('is: %s', (reason, faults, counts) => {
    expect(resultOf(runOf(faults, counts)).reason).toBe(reason);
  });

  test('comes with the peak of a limit, the holders of a role, and times that the run decided', () => {
    const extended = { ...KILL, extendMs: 500, found: { role: 'leader', members: ['n1'] } };
    expect(resultOf(runOf([MTU, extended], { 'mtu-1': [9, 0, 400], 'kill-1': [1, 1] })).details).toEqual({
      effects: [
        {
          fault: 'mtu-1',
          kind: 'mtu',
          asked: 'at most 500 bytes',
          what: 'messages',
          met: 9,
          hit: 0,
          peak: 'largest datagram 400 bytes',
        },
        {
          fault: 'kill-1',
          kind: 'kill',
          asked: expect.any(String),
          what: 'members',
          met: 1,
          hit: 1,
          found: 'n1 (leader)',
          ...window,
        },
      ],
    });
  });

  test('names an operator step that another attempt made redundant', () => {
    const step = (id: string): PlannedFault => ({
      id,
      type: 'operator',
      step: 'promote',
      group: 'g',
      targets: ['n1'],
      ...window,
    });
    const run = runOf([step('a'), step('b')], {})
      .observe(1100, 'n2', 'p', { kind: 'operator', fault: 'a', subject: 'n1' })
      .observe(1200, 'n2', 'p', { kind: 'operator', fault: 'b', subject: 'n1', refused: 'done', response: 'rejected' });
    expect(resultOf(run).reason).toBe('all 2 faults took effect; b arrived, but another attempt did the work');
  });

  test('names an operator step that missed one of its targets', () => {
    const step: PlannedFault = { id: 'a', type: 'operator', step: 'promote', targets: ['n1', 'n2'], ...window };
    const run = runOf([step], {}).observe(1100, 'n2', 'p', { kind: 'operator', fault: 'a', subject: 'n1' });
    expect(resultOf(run).reason).toBe(
      '1 of 1 fault missed targets: a (on n2: no result was reported before the run ended)',
    );
  });

  test('lists a refusal after a fault without effect', () => {
    const run = runOf([LOSS], {}).observe(1100, 'n1', 'p', { kind: 'refusal', action: 'join', error: 'denied' });
    expect(resultOf(run).reason).toBe(
      '1 of 1 fault had no effect: loss-1 (there were no messages); n1 could not join (denied)',
    );
  });

  test('does not blame a skipped step on a member that was meant to stay down', () => {
    const faults = [kill(['n1'], 1000, 2000, 'never'), kill(['n2'], 3000, 4000)];
    const run = new Scenario({ channels: [], faults }, { skipped: [{ ...KILL, after: 'kill-n1-1000' }] });
    expect(resultOf(run.member('n1', 1000, 'crash').member('n2', 3000, 'crash')).reason).toBe(
      'kill-1 never started, because kill-n1-1000 had not finished in time; try a longer --time',
    );
  });
});

describe('targets that were down', () => {
  test.each([
    [3000, 1200, 3000, true],
    [3000, 1201, 3000, false],
    [3000, 1200, 2999, false],
    [21_000, 2000, 21_000, true],
    [21_000, 2001, 21_000, false],
  ])(
    'a pause from 1000 to %i ms is exempt if its target is down from %i to %i ms: %s',
    (untilMs, downMs, upMs, isExempt) => {
      const result = resultOf(
        runOf([pauseOf('n1', 1000, untilMs)], {})
          .member('n1', downMs, 'crash')
          .up('n1', upMs),
      );
      expect(result).toMatchObject({ verdict: 'unknown', judged: isExempt ? 0 : 1 });
      expect(result.reason === ALL_DOWN).toBe(isExempt);
    },
  );

  const cut = (...cuts: { from: string[]; to: string[] }[]): PlannedFault => ({
    id: 'p',
    type: 'partition',
    shape: 'few',
    cuts,
    ...window,
  });

  test.each<readonly [string, PlannedFault]>([
    ['a pause of n1 and n2', { id: 'p', type: 'pause', targets: ['n1', 'n2'], ...window }],
    ['a partition from n1 and n2', cut({ from: ['n1', 'n2'], to: ['n3'] })],
    ['a partition to n1 and n2', cut({ from: ['n3'], to: ['n1', 'n2'] })],
    ['a partition with a second link', cut({ from: ['n1'], to: ['n2'] }, { from: ['n2'], to: ['n3'] })],
  ])('%s is not exempt if only n1 is down', (_, fault) => {
    expect(resultOf(runOf([fault], {}).member('n1', 500, 'crash')).judged).toBe(1);
  });

  test('are named, unless the fault affected something anyway', () => {
    const run = runOf([KILL, pauseOf('n1', 1200, 1800)], { 'kill-1': [1, 1] }).member('n1', 1000, 'crash');
    expect(resultOf(run).reason).toBe(
      'the fault took effect; pause-1200 affected nothing, because the targets were down or sent no messages',
    );
  });
});

describe('members that exchange no messages', () => {
  /** n1 receives nothing, and n2 this many messages. */
  function withTraffic(run: Scenario, messages = 0): Scenario {
    const line = {
      type: 'traffic',
      time: 3e9,
      life: 1,
      since: 0,
      sent: {},
      dropped: {},
      wallAheadMs: 0,
      monotonicMs: 3000,
    } as const;
    return run
      .add({ ...line, member: 'n1', received: {} })
      .add({ ...line, member: 'n2', received: { 'p.ping': [messages, 0] } });
  }

  test('leave network faults open', () => {
    expect(resultOf(withTraffic(runOf([LOSS], {})))).toMatchObject({
      verdict: 'not-applicable',
      reason: 'members exchanged no messages, so network faults had no effect',
      isOpen: true,
    });
  });

  test.each<readonly [string, string, () => Scenario]>([
    ['one member received a message', 'unknown', () => withTraffic(runOf([LOSS], {}), 1)],
    ['the fault saw messages', 'unknown', () => withTraffic(runOf([LOSS], { 'loss-1': [3, 0] }))],
    ['nothing was counted', 'unknown', () => withTraffic(new Scenario({ channels: [], faults: [LOSS] }))],
    ['a kill had no effect', 'unknown', () => withTraffic(runOf([KILL], {}))],
    ['a kill had an effect', 'valid', () => withTraffic(runOf([LOSS, KILL], { 'kill-1': [1, 1] }))],
    ['the target of a kill was down', 'unknown', () => withTraffic(runOf([LOSS, KILL], {})).member('n1', 500, 'crash')],
  ])('if %s: %s', (_, verdict, build) => {
    expect(resultOf(build()).verdict).toBe(verdict);
  });
});

describe('a cold start without seeds', () => {
  test('had no effect if a member found a peer, whatever it marked it later', () => {
    const run = runOf([KILL, NO_SEEDS], { d: [3, 3], 'kill-1': [1, 1] });
    expect(resultOf(run.mark(500, 'n1', 'n2', 'alive').mark(600, 'n1', 'n2', 'dead')).reason).toBe(
      'd had no effect: n1 found n2 without any seeds',
    );
  });

  test('is not blamed for a peer that another discovery fault may have supplied', () => {
    const run = runOf([NO_SEEDS, { ...NO_SEEDS, id: 'e', mode: 'stale' }], { d: [3, 3], e: [3, 3] });
    expect(resultOf(run.mark(500, 'n1', 'n2', 'alive')).verdict).toBe('valid');
  });
});

describe('a fault on links that affected nothing', () => {
  const CUT = { type: 'partition', shape: 'one', cuts: [{ from: ['n2'], to: ['n3'] }], ...window };
  const cut = (id: string, more = {}) => ({ id, ...CUT, ...more }) as PlannedFault;
  const KILLED = { 'kill-1': [1, 1] } as const;

  /** n2 sends this many datagrams a second. */
  function checkWithTraffic(
    perSecond: number,
    faults: readonly PlannedFault[],
    counts: EffectCounts,
    dependencies: string[] = [],
  ) {
    const history = new TestHistory({ channels: [{ name: 'x', role: 'membership', dependencies }], faults });
    for (const { id, type, atMs } of faults) history.fault(atMs, id, type, 'start');
    for (const { id, type, untilMs } of faults) history.fault(untilMs, id, type, 'end');
    const counted = { 'x.udp': [perSecond, 100] } as const;
    const line = { member: 'n2', life: 1, sent: counted, received: counted, dropped: {}, wallAheadMs: 0 };
    history.add({ type: 'traffic', since: 1e9, time: 2e9, monotonicMs: 1000, ...line });
    history.add({ type: 'effects', time: 14e9, counts });
    return history.end(15_000).property(createFaultEffectChecker, 'fault-effect');
  }

  test.each<[string, string, number, PlannedFault[], EffectCounts]>([
    ['10% loss that met 21 messages', 'valid', 2, [LOSS, KILL], { 'loss-1': [21, 0], ...KILLED }],
    ['10% loss that met 70 messages', 'unknown', 2, [LOSS, KILL], { 'loss-1': [70, 0], ...KILLED }],
    ['the only fault', 'unknown', 2, [LOSS], { 'loss-1': [21, 0] }],
    ['a cut of a quiet link', 'valid', 2, [cut('cut-1'), KILL], KILLED],
    ['a cut that a busy sender should have met', 'unknown', 200, [cut('cut-1'), KILL], KILLED],
    ['a cut within another', 'valid', 200, [cut('cut-1'), cut('cut-2')], { 'cut-2': [50, 50] }],
    [
      'a cut within one of another transport',
      'unknown',
      200,
      [cut('cut-1'), cut('cut-2', { transport: 'tcp' })],
      { 'cut-2': [1, 1] },
    ],
  ])('%s is %s', (_, verdict, perSecond, faults, counts) => {
    const result = checkWithTraffic(perSecond, faults, counts);
    expect([result.verdict, 'chanceNote' in (result.details ?? {})]).toEqual([verdict, verdict === 'valid']);
  });

  test('names a dependency only if no packet went between members', () => {
    expect(checkWithTraffic(200, [LOSS], {}, ['redis']).reason).toContain('--partition redis');
    expect(checkWithTraffic(200, [LOSS], { 'loss-1': [70, 0] }, ['redis']).reason).not.toContain('redis');
  });

  test('says that members never used its transport', () => {
    expect(checkWithTraffic(2, [cut('cut-1', { transport: 'tcp' }), KILL], KILLED)).toMatchObject({
      verdict: 'unknown',
      reason: '1 of 2 faults had no effect: cut-1 (members used only UDP, so remove transport: tcp)',
    });
  });
});
