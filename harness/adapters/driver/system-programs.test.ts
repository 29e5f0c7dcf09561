import { expect, it } from 'vitest';
import type { MemberReport } from '../../clusters/common/control.ts';
import { withCpuWait } from './system-programs.ts';

it("adds a system's CPU wait to its traffic lines, excluding the wait during startup", () => {
  let waitedMs: number | undefined = 30_000;
  const waits = {
    take: () => {
      const taken = waitedMs;
      waitedMs = undefined;
      return taken;
    },
  };
  const counts = { sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1000, lateMs: 20 };
  const line = { type: 'traffic', time: 2e9, since: 1e9, member: 'n1', life: 1, ...counts } as const;
  const traffic: MemberReport = { type: 'traffic', line };
  const starting: MemberReport = { type: 'traffic', line: { ...line, lateMs: undefined } };
  expect(withCpuWait(starting, waits)).toEqual(starting);
  expect(withCpuWait({ type: 'up', time: 0 }, waits)).toEqual({ type: 'up', time: 0 });
  expect(withCpuWait(traffic, waits)).toEqual(traffic);
  waitedMs = 600;
  expect(withCpuWait(traffic, waits)).toEqual({ type: 'traffic', line: { ...line, programLateMs: 600 } });
});
