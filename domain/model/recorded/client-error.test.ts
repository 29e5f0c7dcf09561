import { expect, test } from 'vitest';
import { formatClientError } from './client-error.ts';

test.each([
  ['no answer in time', 'timeout'],
  ['consul answered 500: nobody answered ', 'consul returned 500: nobody answered '],
  ['it answered read with write_ok', 'unexpected response to read: write_ok'],
  ['not sent: its client still waited for an earlier answer', 'not sent: an earlier request was pending'],
])('shows the stored error "%s" as "%s"', (stored, shown) => {
  expect(formatClientError(stored)).toBe(shown);
});
