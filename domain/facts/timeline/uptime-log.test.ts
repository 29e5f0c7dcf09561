import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { formatExitReason } from '../../model/recorded/exit-reason.ts';
import type { TestHistory } from '../history.testkit.ts';
import {
  fold,
  HOST_FAILURE,
  history,
  KILL,
  LEAVE,
  MS,
  PAUSE,
  RESTART,
  type Scenario,
  span,
  TimelineFixture,
  UNTIL_HEAL,
} from './timeline.testkit.ts';
import { crashesOf, type UptimeInterval } from './uptimes.ts';

function partitionOf(a: string, b: string): PlannedFault {
  const cuts = [
    { from: [a], to: [b] },
    { from: [b], to: [a] },
  ];
  return { id: `${a}-${b}`, type: 'partition', shape: 'one', cuts, ...UNTIL_HEAL };
}

describe('uptime intervals', () => {
  const DOWNED = formatExitReason({ cause: 'downed', detail: 'minority' });
  const deployed = (test: TimelineFixture) => test.event(0, 'crash').event(0, 'up', { isDeployed: true });

  it.each<[string, Scenario, Partial<UptimeInterval>]>([
    ['the end of the run', (test) => test.end(900), { until: 900 * MS, endedBy: 'end' }],
    [
      'a crash, and nothing after it',
      (test) => test.event(200, 'crash').event(300, 'pause').end(900),
      { until: 200 * MS, endedBy: 'crash' },
    ],
    [
      'a shutdown by the system',
      (test) => test.event(200, 'crash', { reason: DOWNED }),
      { until: 200 * MS, endedBy: 'crash', isDeliberate: true },
    ],
    [
      'the first of a leave and SIGTERM',
      (test) => test.event(200, 'leave').event(300, 'terminate'),
      { leftAt: 200 * MS },
    ],
    [
      'a stop after SIGTERM',
      (test) => test.event(200, 'terminate').event(300, 'stop'),
      { leftAt: 200 * MS, until: 300 * MS, endedBy: 'stop' },
    ],
    [
      'each pause',
      (test) => test.pauses(200, 300).event(400, 'pause'),
      { pauses: [span(200, 300), span(400, Infinity)] },
    ],
    [
      'a repeated pause and resume once',
      (test) => test.event(200, 'pause').pauses(250, 300).event(350, 'resume'),
      { pauses: [span(200, 300)] },
    ],
    ['no resume without a pause', (test) => test.event(200, 'resume'), {}],
    [
      'a crash as the end of an open pause',
      (test) => test.event(200, 'pause').event(400, 'crash'),
      { until: 400 * MS, endedBy: 'crash', pauses: [span(200, 400)] },
    ],
    [
      'a crash after a pause',
      (test) => test.pauses(200, 300).event(400, 'crash'),
      { until: 400 * MS, endedBy: 'crash', pauses: [span(200, 300)] },
    ],
    ['a loss of readiness', (test) => test.event(200, 'unready'), { unreadySince: 200 * MS }],
    ['no readiness time without a deployment', (test) => test.event(200, 'unready').event(300, 'ready'), {}],
    [
      'when a deployed process first became ready',
      (test) => deployed(test).event(200, 'ready').event(300, 'unready').event(400, 'ready'),
      { isDeployed: true, readyAt: 200 * MS },
    ],
    ['the start of a kill', (test) => test.starts(200, KILL).ends(300, KILL), { killedAt: 200 * MS }],
    [
      'the start of a planned restart',
      (test) => test.starts(200, RESTART),
      { killedAt: 200 * MS, isMaintenance: true },
    ],
    [
      'only the first fault that kills',
      (test) => test.starts(200, KILL).starts(300, RESTART).starts(400, HOST_FAILURE),
      { killedAt: 200 * MS },
    ],
    ['no kill for other faults', (test) => test.starts(200, PAUSE).starts(300, LEAVE), {}],
    [
      'no kill of a member that is down',
      (test) => test.event(200, 'crash').starts(300, KILL),
      { until: 200 * MS, endedBy: 'crash' },
    ],
    [
      'a host that has not returned',
      (test) => test.starts(200, HOST_FAILURE).starts(250, PAUSE).ends(300, PAUSE),
      { killedAt: 200 * MS, silentUntil: Infinity },
    ],
    [
      "a host's return",
      (test) => test.starts(200, HOST_FAILURE).ends(300, HOST_FAILURE),
      { killedAt: 200 * MS, silentUntil: 300 * MS },
    ],
    [
      "a host's return with the last fault that keeps its member down",
      (test) => test.starts(200, HOST_FAILURE).starts(250, LEAVE).ends(300, HOST_FAILURE).ends(400, LEAVE),
      { killedAt: 200 * MS, silentUntil: 400 * MS },
    ],
  ])('record %s', (_, scenario, fields) => {
    const running = { life: 1, boot: 1, from: 0, until: Infinity, endedBy: 'running', pauses: [] };
    expect(fold(scenario(new TimelineFixture())).uptimes.get('n1')?.at(-1)).toEqual({ ...running, ...fields });
  });

  it('are kept for a member that is not in the plan', () => {
    const timeline = fold(history().up('n9', 200).member('n9', 300, 'crash'));
    expect(timeline.uptimes.get('n9')).toMatchObject([span(200, 300)]);
    expect(timeline.actualUptimes.get('n9')).toMatchObject([span(200, 300)]);
  });
});

describe('members outside the liveness core', () => {
  const [N1_ISOLATED, N2_ISOLATED] = [partitionOf('n1', 'n3'), partitionOf('n2', 'n3')];
  const fixture = () => new TimelineFixture([N1_ISOLATED, N2_ISOLATED, PAUSE], { core: ['n3'] });
  const crashTimes = (test: TestHistory) => crashesOf(fold(test, 20)).map(({ member, at }) => [member, at / MS]);

  it('count as crashed one margin after the last of them is partitioned from the core', () => {
    const test = fixture().starts(100, N1_ISOLATED);
    expect(crashTimes(test)).toEqual([]);
    expect(crashTimes(test.starts(300, N2_ISOLATED))).toEqual([
      ['n1', 320],
      ['n2', 320],
    ]);
    expect(fold(test, 20).actualUptimes.get('n1')).toMatchObject([{ until: Infinity, endedBy: 'running' }]);
    expect(fold(test, 20).ranThroughout('n1', 0, 900 * MS)).toBe(true);
  });

  it('count as crashed one margin after a permanent pause', () => {
    expect(crashTimes(fixture().starts(100, PAUSE))).toEqual([['n1', 120]]);
  });

  it('keep the time of an earlier crash, and stay crashed when they restart', () => {
    const test = fixture().event(50, 'crash').starts(100, N1_ISOLATED).starts(300, N2_ISOLATED).event(500, 'up');
    expect(fold(test).uptimes.get('n1')).toMatchObject([span(0, 50), { ...span(500, 500), endedBy: 'crash' }]);
    expect(fold(test).actualUptimes.get('n1')).toMatchObject([span(0, 50), span(500, Infinity)]);
  });

  it('are isolated in their latest boot', () => {
    const test = fixture().event(30, 'crash').event(60, 'up').starts(100, PAUSE);
    expect(fold(test).uptimes.get('n1')).toMatchObject([span(0, 30), span(60, 100)]);
  });

  it.each([
    [0, [span(20, 40)]],
    [20, [span(20, 40), span(100, 120)]],
  ])('have no pauses after their isolation, with a margin of %d ms', (marginMs, pauses) => {
    const test = fixture().pauses(20, 40).event(100, 'pause').starts(100, PAUSE);
    expect(fold(test, marginMs).uptimes.get('n1')?.[0]?.pauses).toEqual(pauses);
  });
});
