/** Faults and histories for the tests of the timeline and its parts. */

import type { PlannedFault } from '../../../nemesis/registry.ts';
import type { MemberLine } from '../../model/history.ts';
import { TestHistory, type TestOptions } from '../history.testkit.ts';
import { createTimeline } from '../timeline.ts';

export const MS = 1e6;

export function history(faults: readonly PlannedFault[] = []): TestHistory {
  return new TestHistory({ channels: [], faults });
}

export function fold(history: TestHistory, marginMs = 0) {
  const timeline = createTimeline(history.plan, { marginMs: marginMs });
  for (const line of history.lines) timeline.line(line);
  return timeline;
}

export const UNTIL_HEAL = { atMs: 100, untilMs: 10_000 };
export const ON_N1 = { targets: ['n1'], ...UNTIL_HEAL };
export const KILL: PlannedFault = { id: 'kill', type: 'kill', restart: 'with-state', ...ON_N1 };
export const HOST_FAILURE: PlannedFault = { id: 'host', type: 'host-failure', restart: 'with-state', ...ON_N1 };
export const RESTART: PlannedFault = { id: 'restart', type: 'restart', restart: 'with-state', graceMs: 500, ...ON_N1 };
export const LEAVE: PlannedFault = { id: 'leave', type: 'leave', rejoin: true, ...ON_N1 };
export const PAUSE: PlannedFault = { id: 'pause', type: 'pause', ...ON_N1 };
export const SLOW: PlannedFault = { id: 'slow', type: 'slow', blockMs: 300, everyMs: 600, ...ON_N1 };
export const LOSS: PlannedFault = { id: 'loss', type: 'loss', links: 'all', probability: 0.1, ...UNTIL_HEAL };

export class TimelineFixture extends TestHistory {
  constructor(
    faults: readonly PlannedFault[] = [KILL, HOST_FAILURE, RESTART, LEAVE, PAUSE, SLOW, LOSS],
    options: Pick<TestOptions, 'core' | 'members'> = {},
  ) {
    super({ channels: [], faults, ...options });
  }

  starts(atMs: number, { id, type }: PlannedFault): this {
    return this.fault(atMs, id, type, 'start');
  }

  ends(atMs: number, { id, type }: PlannedFault): this {
    return this.fault(atMs, id, type, 'end');
  }

  /** Adds a member line of n1. This and the following methods are all about that member. */
  event(atMs: number, event: MemberLine['event'], extra: Pick<MemberLine, 'isDeployed' | 'reason'> = {}): this {
    return this.add({ type: 'member', time: atMs * MS, member: 'n1', life: 1, event, ...extra });
  }

  pauses(fromMs: number, untilMs: number): this {
    return this.event(fromMs, 'pause').event(untilMs, 'resume');
  }

  process(atMs: number, event: 'start' | 'responsive'): this {
    return this.add({ type: 'process', time: atMs * MS, member: 'n1', life: 1, event });
  }

  /** The silence is recorded 50 ms after it began. */
  unresponsive(sinceMs: number): this {
    const times = { time: (sinceMs + 50) * MS, since: sinceMs * MS };
    return this.add({ type: 'process', member: 'n1', life: 1, event: 'unresponsive', ...times });
  }
}

export type Scenario = (test: TimelineFixture) => TimelineFixture;

export const span = (fromMs: number, untilMs: number) => ({ from: fromMs * MS, until: untilMs * MS });
