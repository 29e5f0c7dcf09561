import { expect, it } from 'vitest';
import type { UptimeInterval } from '../timeline/uptimes.ts';
import { DurationLog, downAt, endOfWait, maxOf } from './durations.ts';

const RUNNING: UptimeInterval = {
  life: 1,
  boot: 1,
  from: 0,
  until: Infinity,
  endedBy: 'running',
  leftAt: undefined,
  pauses: [],
};
const ENDED: UptimeInterval = { ...RUNNING, until: 80, endedBy: 'end' };
const crashed = (until: number): UptimeInterval => ({ ...RUNNING, until, endedBy: 'crash' });

it.each([
  [[], 1e9],
  [[3e8], 1e9],
  [[2e9, 3e9, 1e9], 6e9],
])('after waits of %j ns, an interrupted one counts only above %i ns', (completed, limit) => {
  const log = new DurationLog();
  for (const ns of completed) log.add('completed', ns, ns);
  log.add('interrupted', limit, 1);
  log.add('interrupted', limit + 1, 2);
  log.add('never', 5, 3);
  expect(log.end()).toEqual({ completed, never: [5, limit + 1], at: { completed, never: [3, 2] } });
});

it('the maximum has a lower bound', () => {
  expect([maxOf([]), maxOf([2, 5, 3]), maxOf([2, 5], 7)]).toEqual([0, 5, 7]);
});

it.each<[string, UptimeInterval, number]>([
  ['runs until the end', ENDED, Infinity],
  ['survives a kill', { ...ENDED, killedAt: 30 }, Infinity],
  ['crashes', crashed(50), 50],
  ['is killed', { ...crashed(50), killedAt: 30 }, 30],
  ['leaves and is killed', { ...crashed(50), leftAt: 20, killedAt: 30 }, 20],
  ['leaves and keeps running', { ...ENDED, leftAt: 20 }, 20],
])('when a member is down that %s', (_, uptime, expected) => {
  expect(downAt(uptime)).toBe(expected);
});

it.each<[UptimeInterval, UptimeInterval, number | undefined, number, string]>([
  [ENDED, crashed(50), 50, 50, 'completed'],
  [ENDED, ENDED, 40, 40, 'completed'],
  [ENDED, crashed(50), 51, 50, 'interrupted'],
  [crashed(30), crashed(50), undefined, 30, 'interrupted'],
  [ENDED, ENDED, undefined, 80, 'never'],
  [RUNNING, RUNNING, undefined, 90, 'never'],
])('wait %# ends with the correction, a crash or the run', (observer, subject, correctedAt, until, outcome) => {
  expect(endOfWait(observer, subject, correctedAt, 90)).toEqual({ until, outcome });
});
