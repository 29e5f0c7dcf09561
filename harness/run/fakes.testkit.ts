/** Test support for the parts of the director: a virtual clock, and short forms of observations. */
import type { MemberStatus, Observation } from '../../impl/protocol.ts';

export const MS = 1e6;

/** Timers fire in time order, and those of one time in the order in which they were set. */
export function fakeClock() {
  const timers: { readonly time: number; readonly callback: () => void }[] = [];
  let now = 0;
  return {
    now: () => now,
    at(time: number, callback: () => void): void {
      timers.push({ time: Math.max(now, time), callback });
      timers.sort((a, b) => a.time - b.time);
    },
    runUntil(ms: number): void {
      for (let next = timers[0]; next !== undefined && next.time <= ms * MS; next = timers[0]) {
        timers.shift();
        now = next.time;
        next.callback();
      }
      now = ms * MS;
    },
  };
}

export const marks = (subject: string, status: MemberStatus, kind: 'status' | 'recall' = 'status'): Observation => ({
  kind,
  subject,
  subjectLife: 1,
  status,
  incarnation: 0,
});
