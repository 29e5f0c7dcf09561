import { expect, it } from 'vitest';
import type { Plan } from '../../../../harness/model/plan.ts';
import { linesWithin } from './log-excerpt.ts';

const zeroMs = Date.parse('2026-05-01T10:00:00Z');
const skew = { id: 'c', type: 'clock-skew', targets: ['n1'], skewMs: -3_600_000, atMs: 5000, untilMs: 30_000 };
const plan = { faults: [skew] } as unknown as Plan;
const window = { zeroMs, fromMs: 9000, untilMs: 12_000 };
/** Formats a timestamp in the host's local time zone, as some systems log it. */
const local = (ms: number): string => {
  const date = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return date.toISOString().slice(0, 19).replaceAll('-', '/').replace('T', ' ');
};

it("extracts the lines within a time window from each system's log format", () => {
  const serf = [8000, 10_000, 13_000].map((ms) => `    ${local(zeroMs + ms)} [INFO] serf: at ${ms}`);
  expect(linesWithin(serf.join('\n'), 'n2', plan, window)).toEqual([serf[1]]);
  const alertmanager =
    'ts=2026-05-01T10:00:10.500Z caller=x.go level=debug\n  with a second line\nts=2026-05-01T10:00:14Z end';
  expect(linesWithin(alertmanager, 'n2', plan, window)).toEqual(alertmanager.split('\n').slice(0, 2));
});

it("corrects for a member's clock skew", () => {
  const lines = ['2026-05-01T09:00:10Z skewed', '2026-05-01T10:00:10Z later'].join('\n');
  expect(linesWithin(lines, 'n1', plan, window)).toEqual(['2026-05-01T09:00:10Z skewed']);
  // Control: this member's clock was not skewed.
  expect(linesWithin(lines, 'n2', plan, window)).toEqual(['2026-05-01T10:00:10Z later']);
});
