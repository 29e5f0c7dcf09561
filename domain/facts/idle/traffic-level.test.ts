/**
 * Three members, whose idle level is measured from 1 s to 5 s. The heal is at 10 s, the final read at 11 s, and the
 * timeout at 15 s.
 */
import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { TrafficLine } from '../../model/history.ts';
import type { IdleBaseline, PlannedUpgrade } from '../../model/plan.ts';
import type { CheckContext } from '../checker.ts';
import { type TestChannel, TestHistory, type TestOptions } from '../history.testkit.ts';
import { assessTraffic, finalWindows } from './traffic-level.ts';

type Counts = TrafficLine['sent'];

interface Run extends Pick<TestOptions, 'faults' | 'conditions'> {
  /**
   * What each member sends in each second before 5 s, and from then on. By default the second is far above the first.
   */
  readonly idle?: Counts;
  readonly final?: Counts;
  /** What it sends in single seconds instead; null for no line. */
  readonly at?: Readonly<Record<number, Counts | null>>;
  /** By default, what it sends. */
  readonly received?: Counts;
  /** The fragments among those packets, before 5 s and from then on. */
  readonly fragments?: readonly [idle: number, final: number];
  readonly countedUntilS?: number;
  readonly endS?: number;
  readonly baseline?: Partial<IdleBaseline>;
  readonly channel?: Partial<TestChannel>;
  readonly upgrade?: PlannedUpgrade;
  readonly write?: (history: TestHistory) => void;
}

const pings = (count: number): Counts => ({ 'c.ping': [count, 100] });

function contextOf(run: Run): CheckContext {
  const { idle = pings(10), final = pings(100), at = {}, endS = 15, countedUntilS = endS, upgrade } = run;
  const baseline: IdleBaseline = {
    fromMs: 1000,
    untilMs: 5000,
    isQuiet: true,
    retentionMs: 0,
    ...run.baseline,
  };
  const history = new TestHistory({
    channels: [{ name: 'c', role: 'dissemination', ...run.channel }],
    idle: { timeoutMs: 4000, baseline },
    faults: run.faults ?? [],
    conditions: run.conditions ?? {},
  });
  run.write?.(history);
  for (let second = 0; second < countedUntilS; second++) {
    const { [second]: sent = second < 5 ? idle : final } = at;
    if (sent === null) continue;
    const count = run.fragments?.[second < 5 ? 0 : 1];
    const fragments = count ? { sent: count, received: count } : undefined;
    const counts = { sent, received: run.received ?? sent, fragments, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
    for (const member of history.members)
      history.add({ type: 'traffic', member, life: 1, since: second * 1e9, time: (second + 1) * 1e9, ...counts });
  }
  const context = history
    .phase(10_000, 'heal')
    .phase(11_000, 'final')
    .end(endS * 1000)
    .context();
  for (const line of history.lines.sort((a, b) => ('time' in a && 'time' in b ? a.time - b.time : 0)))
    context.facts.line(line);
  return { ...context, channels: context.channels.map((one) => ({ ...one, plan: { ...one.plan, upgrade } })) };
}

/** Returns `idle`, `excess`, or why the protocol is not checked. */
function outcomeOf(run: Run, latest?: readonly [number, number]): string {
  const { checked, excesses, whyUnchecked } = assessTraffic(contextOf(run), latest);
  expect(checked).toBe(whyUnchecked === undefined ? 1 : 0);
  return whyUnchecked ?? (excesses.length > 0 ? 'excess' : 'idle');
}

const crash = (history: TestHistory) => history.member('n3', 6000, 'crash');
const leave = (history: TestHistory) => history.member('n3', 6000, 'leave');

it.each([
  ['larger datagrams', 10, 80, [0, 70], 'idle'],
  ['more and larger datagrams', 10, 240, [0, 210], 'excess'],
  ['more and smaller datagrams', 80, 80, [70, 0], 'excess'],
] as const)('IP fragments are no messages: %s', (_, idle, final, fragments, outcome) => {
  expect(outcomeOf({ idle: { 'c.udp': [idle, 100] }, final: { 'c.udp': [final, 100] }, fragments })).toBe(outcome);
});

describe('the final windows', () => {
  const faultsUntil = (...ends: number[]): Run => ({
    write: (history) => {
      for (const ms of ends) history.fault(6000, `f${ms}`, 'loss', 'start').fault(ms, `f${ms}`, 'loss', 'end');
    },
  });

  it.each<[string, Run, number, number, number[]]>([
    ['from 3 s before the final read until the timeout', { endS: 17 }, 3, 1, [8, 9, 10, 11, 12]],
    ['until the end of the history', { endS: 12 }, 1, 0, [8, 9, 10, 11, 12]],
    [
      'from the second in which most of the time is after the last fault',
      faultsUntil(7000, 9400),
      3,
      1,
      [9, 10, 11, 12],
    ],
    ['from the heal at the latest', faultsUntil(12_000), 3, 1, [10, 11, 12]],
    ['while the counts cover half', { countedUntilS: 12 }, 2, 0.5, [8, 9, 10, 11]],
    ['while the counts cover more than half', { countedUntilS: 12 }, 2, 0.6, [8, 9, 10]],
  ])('lie %s', (_, run, width, coverage, firsts) => {
    expect(finalWindows(contextOf(run), width, coverage)).toEqual(firsts.map((first) => [first, first + width]));
  });

  it('are covered only by live members', () => {
    const context = contextOf({ write: leave });
    expect([finalWindows(context, 7, 1), finalWindows(context, 7, 1.5)]).toEqual([[[8, 15]], []]);
  });
});

it('an excess has the lowest rate of any window, and the rates of the last one by kind', () => {
  const run: Run = {
    idle: { 'c.ping': [10, 100], 'c.ack': [4, 100], 'other.ping': [50, 100] },
    final: { 'c.ping': [25, 100], 'c.ack': [7, 100] },
    at: { 0: pings(1000), 14: { 'c.ping': [55, 100], 'c.ack': [7, 100] } },
  };
  expect(assessTraffic(contextOf(run))).toEqual({
    checked: 1,
    excesses: [
      {
        resource: 'traffic',
        cause: 'c',
        summary:
          'c kept sending 32 or more messages per member and second until 5.0 s after the heal; its idle level was at most 14',
        evidence: { idle: { 'c.ping': 10, 'c.ack': 4 }, final: { 'c.ping': 35, 'c.ack': 7 } },
        isOverdue: true,
      },
    ],
  });
});

describe('the limit', () => {
  const grown = { conditions: { added: [{ name: 'n3', place: 2 }] } };
  // Ten full segments a second. Of the 90 in a window, 89 are bulk, and so are their acknowledgements.
  const BULK = 10 * 1448;
  const hidden: Run = { idle: { 'c.udp': [10, 0], 'c.tcp': [100, 0] }, final: { 'c.udp': [24, 0], 'c.tcp': [100, 0] } };

  it.each<[string, Run, string]>([
    ['doubles with the number of peers', { ...grown, final: pings(43) }, 'idle'],
    ['only doubles with the number of peers', { ...grown, final: pings(44) }, 'excess'],
    ['leaves out bulk TCP segments', { idle: { 'c.tcp': [10, 0] }, final: { 'c.tcp': [42, BULK] } }, 'idle'],
    ['leaves out no other segments', { idle: { 'c.tcp': [10, 0] }, final: { 'c.tcp': [43, BULK] } }, 'excess'],
    ['leaves out no datagrams', { final: { 'c.ping': [24, BULK] } }, 'excess'],
    ['includes the bulk of the idle level', { idle: { 'c.tcp': [30, BULK] }, final: { 'c.tcp': [63, 0] } }, 'idle'],
    ['applies to datagrams alone', hidden, 'excess'],
    ['applies to what live members received', { received: pings(10) }, 'idle'],
    ['is based on all that was sent, received or not', { idle: { 'c.join': [50, 0] }, received: pings(100) }, 'idle'],
    ['applies to the rate of live members', { final: pings(24), write: leave }, 'excess'],
  ])('%s', (_, run, expected) => {
    expect(outcomeOf(run)).toBe(expected);
  });

  it.each<[Counts, Counts, string]>([
    [{ 'c.udp': [10, 0], 'c.tcp': [5, 0] }, { 'c.udp': [24, 0] }, 'datagrams'],
    [{ 'c.udp': [10, 0] }, { 'c.udp': [24, 0], 'c.tcp': [5, 0] }, 'datagrams'],
    [{ 'c.udp': [10, 0] }, { 'c.udp': [24, 0], 'c.tcp': [1, BULK] }, 'messages'],
  ])('from %j to %j is exceeded by %s', (idle, final, unit) => {
    expect(assessTraffic(contextOf({ idle, final })).excesses[0]?.summary).toBe(
      `c kept sending 24 or more ${unit} per member and second until 5.0 s after the heal; its idle level was at most 10`,
    );
  });
});

describe('traffic is not checked', () => {
  const TOO_SOON = 'the run ended too soon after the heal';
  const UNMEASURED = 'no traffic was measured before the first fault';

  it('without a baseline, or without counts in it', () => {
    expect(outcomeOf({ baseline: { untilMs: 10_001 } })).toBe('the load ended before the idle level was measured');
    expect(outcomeOf({ idle: {}, final: {} })).toBe(UNMEASURED);
    expect(outcomeOf({ at: { 1: null, 2: null, 3: null, 4: null } })).toBe(UNMEASURED);
  });

  it('without a final window, unless the latest window has counts', () => {
    expect(outcomeOf({ countedUntilS: 8 })).toBe(TOO_SOON);
    expect(outcomeOf({ countedUntilS: 8 }, [8, 9])).toBe(TOO_SOON);
    expect(outcomeOf({ countedUntilS: 8 }, [7, 8])).toBe('excess');
    expect(outcomeOf({}, [3, 4]), 'the final windows come first').toBe('excess');
  });
});

describe('exemptions', () => {
  const window = { targets: ['n3'], atMs: 6000, untilMs: 7000 };
  const faults: PlannedFault[] = [
    { id: 'move', type: 'replace', restart: 'with-state', ...window },
    { id: 'pause', type: 'pause', ...window },
  ];
  const started = (...ids: string[]): Run => ({
    faults,
    write: (history) => {
      for (const id of ids) history.fault(6000, id, id === 'move' ? 'replace' : id, 'start');
    },
  });
  const tcp = (bytes: number): Run => ({
    idle: { 'c.tcp': [10, 100] },
    final: { 'c.tcp': [50, bytes], 'c.udp': [1, 5000] },
  });
  const RESETS = 'the extra TCP packets had no payload, like refused connections to members that are gone';

  it.each<[string, Run, string]>([
    ['a member is gone', { ...tcp(1200), write: crash }, RESETS],
    ['a member has moved', { ...tcp(1200), ...started('pause', 'move') }, RESETS],
    ['the move never started', { ...tcp(1200), ...started('pause') }, 'excess'],
    ['they have a payload', { ...tcp(1201), write: crash }, 'excess'],
    ['they are datagrams', { write: crash }, 'excess'],
  ])('for extra packets if %s', (_, run, expected) => {
    expect(outcomeOf(run)).toBe(expected);
  });

  /** n1 has an entry that matches no member, and an old one of `subject`. n3 has crashed. */
  const listing = (subject: string, isSystem: boolean): Run => ({
    channel: { role: 'membership', isSystem },
    write: (history) =>
      crash(history)
        .observe(100, 'n1', 'c', { kind: 'entry', id: 'unknown', status: 'alive' })
        .observe(100, 'n1', 'c', { kind: 'entry', id: 'old', subject, status: 'dead' })
        .observe(200, subject, 'c', { kind: 'entry', id: 'new', subject, status: 'alive' }),
  });
  const restarting = (role: string, life: number): Run => ({
    channel: { role },
    write: (history) => crash(history).up('n3', 7000, life),
  });
  const converged = (firstWriteMs?: number): Run => ({
    channel: { role: 'map', converges: true },
    write: (history) => {
      if (firstWriteMs !== undefined) history.invoke(firstWriteMs, 'n1', 'register', 'c', 'write', null);
      for (const member of history.members) history.view(10_500, member, 0, 'c', 'equal');
    },
  });
  const BUSY_LEAD = { baseline: { isQuiet: undefined } };
  const SETTINGS = 'the idle level was measured with other settings than those of the upgrade';
  const VOTES = 'members may wait for the votes of those that lost their state';
  const NO_DATA = 'c had no data to synchronize when its idle level was measured';

  it.each<[string, Run, string]>([
    [
      'a real system has a ghost of a running member',
      listing('n2', true),
      'views still listed an earlier incarnation of a running member',
    ],
    ['a real system has a ghost of a crashed member', listing('n3', true), 'excess'],
    ['a protocol has a ghost of a running member', listing('n2', false), 'excess'],
    ['an upgrade changes a setting', { upgrade: { settings: { fanout: 2 } } }, SETTINGS],
    [
      'an upgrade changes the configuration',
      { upgrade: { settings: {}, config: { file: 'f', settings: {}, lines: [] } } },
      SETTINGS,
    ],
    ['an upgrade changes neither', { upgrade: { settings: {} } }, 'excess'],
    ['a member of consensus lost its state', restarting('consensus', 2), VOTES],
    ['a member of reliable broadcast lost its state', restarting('reliable-broadcast', 2), VOTES],
    ['a member of consensus kept its state', restarting('consensus', 1), 'excess'],
    ['a member of dissemination lost its state', restarting('dissemination', 2), 'excess'],
    ['the first write was under a second before the middle of the lead', { ...converged(1501), ...BUSY_LEAD }, NO_DATA],
    ['the first write was earlier', { ...converged(1500), ...BUSY_LEAD }, 'excess'],
    ['there was no write', { ...converged(), ...BUSY_LEAD }, 'excess'],
    ['a quiet lead had no traffic', { ...converged(6000), idle: {} }, NO_DATA],
    ['a quiet lead had traffic', converged(6000), 'excess'],
    ['a protocol that does not converge had no traffic', { ...converged(6000), idle: {}, channel: {} }, 'excess'],
  ])('if %s', (_, run, expected) => {
    expect(outcomeOf(run)).toBe(expected);
  });
});
