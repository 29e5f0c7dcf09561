import { expect, test } from 'vitest';
import { resolvConf } from './resolv-conf.ts';

test('a plan without followsLinux keeps the long timeout that it ran with', () => {
  expect(resolvConf('127.0.0.1', { faults: [] })).toContain('timeout:30');
  expect(resolvConf('127.0.0.1', { faults: [], followsLinux: true })).not.toContain('timeout');
});
