import { expect, test } from 'vitest';
import { describeExitReason, type ExitReason, formatExitReason, parseExitReason } from './exit-reason.ts';

// These strings are the stored format (history version 2), so they are pinned on purpose.
test.each<[string, ExitReason]>([
  ['killed', { isUnexpected: false, detail: 'killed' }],
  ['unexpected: exit code 1', { isUnexpected: true, detail: 'exit code 1' }],
  [
    'unexpected: it did not answer a read for 30 s',
    { isUnexpected: true, cause: 'timeout', detail: 'a read for 30 s' },
  ],
  ['unexpected: ended by its own cluster: SBR: down', { isUnexpected: true, cause: 'downed', detail: 'SBR: down' }],
  ['ended by its own cluster: pause_minority', { isUnexpected: false, cause: 'downed', detail: 'pause_minority' }],
])('maps "%s" to a typed reason and back', (text, reason) => {
  expect(parseExitReason(text)).toEqual(reason);
  expect(formatExitReason(reason)).toBe(text);
});

test('a line without a reason is an expected exit without a cause', () => {
  expect(parseExitReason(undefined)).toEqual({ isUnexpected: false, detail: '' });
});

test("a member's quoted output does not determine the cause", () => {
  const detail = 'exit code 1; on stderr it said: ended by its own cluster: it did not answer in time';
  expect(parseExitReason(`unexpected: ${detail}`)).toEqual({ isUnexpected: true, detail });
});

test.each([
  ['SIGKILL', 'SIGKILL'],
  ['unexpected: it did not answer a read for 8 s', 'unexpected: it did not respond to a read for 8 s'],
  ['ended by its own cluster: SBR: down', 'shut down by its cluster: SBR: down'],
  ['it answered read with {}, for 8 s', 'invalid responses to read for 8 s: {}'],
  ['it must answer init with init_ok, and answered {}', 'expected init_ok in response to init, but got {}'],
  ['exit code 1; on stderr it said: boom (all of it: n1.log)', 'exit code 1; stderr: boom (full log: n1.log)'],
  ['exit code 1; its log says: a; on stderr it said: $1', 'exit code 1; log: a; on stderr it said: $1'],
])('shows "%s" as "%s"', (stored, shown) => {
  expect(describeExitReason(stored)).toBe(shown);
});
