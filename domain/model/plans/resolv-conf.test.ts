import { expect, test } from 'vitest';
import { resolvConf } from './resolv-conf.ts';

test.each([
  [5000, true],
  [8000, false],
])('with responses that are %i ms late, the resolver waits longer than by default: %s', (delayMs, waits) => {
  const late = { type: 'discovery', id: 'd', mode: 'late', targets: ['n1'], delayMs, atMs: 0, untilMs: 9000 } as const;
  expect(resolvConf('127.0.0.1', { faults: [late] }).includes('timeout:30')).toBe(waits);
});
