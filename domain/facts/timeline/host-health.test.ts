import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../../nemesis/registry.ts';
import { OVERLOADED } from '../../model/recorded/overload.ts';
import type { TestHistory } from '../history.testkit.ts';
import { FaultWindows } from './fault-windows.ts';
import { HostHealth } from './host-health.ts';
import { fold, history, LOSS, MS, type Scenario, SLOW, TimelineFixture } from './timeline.testkit.ts';

/** Adds a one-second traffic line in which the member waited `lateMs` for a CPU. */
function addSecond(test: TestHistory, member: string, endMs: number, lateMs: number): void {
  const interval = { time: endMs * MS, since: (endMs - 1000) * MS };
  const noTraffic = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
  test.add({ type: 'traffic', member, life: 1, ...interval, ...noTraffic, lateMs });
}

describe('overload detection', () => {
  it('triggers when members or the controller wait for a CPU', () => {
    const overloads = [];
    for (const [lateMs, controllerMs] of [
      [50, 50],
      [300, 50],
      [50, 300],
    ] as const) {
      const test = history();
      for (let endMs = 1000; endMs <= 9000; endMs += 1000) {
        addSecond(test, 'n1', endMs, lateMs);
        test.add({ type: 'lateness', time: endMs * MS, since: (endMs - 1000) * MS, lateMs: controllerMs });
      }
      overloads.push(fold(test).host.load().overload);
    }
    expect(overloads).toEqual([undefined, expect.stringContaining('30 %'), expect.stringContaining('30 %')]);
    expect(overloads).toMatchInlineSnapshot(`
      [
        undefined,
        "the machine was overloaded: CPU wait was 30 % for members and 5 % for the controller",
        "the machine was overloaded: CPU wait was 5 % for members and 30 % for the controller",
      ]
    `);
  });

  it('ignores delays caused by a fault: a pause, or a CPU quota and its backlog', () => {
    const cpu: PlannedFault = { id: 'c', type: 'cpu', targets: ['n2'], share: 0.01, atMs: 2000, untilMs: 4000 };
    const overloadIfLate = (member: string, endMs: number): string | undefined => {
      const test = history([cpu]).member('n1', 2000, 'pause').member('n1', 4000, 'resume');
      test.fault(2000, 'c', 'cpu', 'start').fault(4000, 'c', 'cpu', 'end');
      addSecond(test, member, endMs, 900);
      return fold(test).host.load().overload;
    };
    expect(overloadIfLate('n1', 4500)).toBeUndefined();
    expect(overloadIfLate('n2', 4500)).toBeUndefined();
    expect(overloadIfLate('n2', 5900)).toBeUndefined();
    expect(overloadIfLate('n1', 5900)).toContain(OVERLOADED);
    expect(overloadIfLate('n2', 7000)).toContain(OVERLOADED);
    expect(overloadIfLate('n3', 4500)).toContain(OVERLOADED);
  });
});

describe('CPU waits', () => {
  it.each(['lateMs', 'programLateMs'] as const)('are taken from %s alone', (field) => {
    const idle = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
    const timeline = fold(
      history().add({ type: 'traffic', member: 'n1', life: 1, since: 2e9, time: 3e9, ...idle, [field]: 600 }),
    );
    expect(timeline.host.load().cpuWait).toEqual({ fraction: 0.6, maxMs: 600 });
    expect([timeline.stalls.long, timeline.stalls.lost(0, 9e9)]).toEqual([[[2e9, 3e9]], 600 * MS]);
  });

  it('do not include an unplanned stop, which is a stall all the same', () => {
    const timeline = fold(history().add({ type: 'lateness', member: 'n1', since: 2e9, time: 3e9, lateMs: 1000 }));
    expect([timeline.host.load().cpuWait, timeline.stalls.long]).toEqual([undefined, [[2e9, 3e9]]]);
  });

  it('are no stall if they are reported late, and reach back into a pause', () => {
    const test = new TimelineFixture().pauses(2000, 4000);
    addSecond(test, 'n1', 6000, 2000);
    expect(fold(test).stalls.isEmpty).toBe(true);
  });

  it.each<[string, Scenario, number]>([
    ['a pause', (test) => test.event(10, 'crash').event(20, 'up').pauses(30, 40).pauses(2000, 4000), 5020],
    ['a slowdown and its backlog', (test) => test.starts(10, LOSS).starts(2000, SLOW).ends(4000, SLOW), 5320],
  ])('are ignored in each second that comes within the margin of %s', (_, scenario, lastEndMs) => {
    const stalls = [1979, 1980, lastEndMs, lastEndMs + 1].map((endMs) => {
      const test = scenario(new TimelineFixture());
      addSecond(test, 'n1', endMs, 900);
      return fold(test, 20).stalls.long.length;
    });
    expect(stalls).toEqual([1, 0, 0, 1]);
  });
});

it.each([
  [true, undefined],
  [false, expect.stringContaining('the controller stalled')],
])("lets a late controller explain a suspicion only if no driver reports the host's stalls (%s)", (reports, cause) => {
  const health = new HostHealth(new Map(), new FaultWindows(history().plan), 0, true);
  const idle = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000 };
  if (reports) health.line({ type: 'traffic', member: 'n1', life: 1, since: 0, time: 1e9, ...idle, lateMs: 0 });
  health.line({ type: 'lateness', since: 1e9, time: 2e9, lateMs: 800 });
  expect(health.stalls.explainSuspicion(2e9)).toEqual(cause);
});
