import { readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { InterruptedError, InvariantError, UnavailableError, UserError } from '../../../util/errors.ts';
import { reportError } from './report-error.ts';

function report(error: unknown, environment: Record<string, string> = {}): { code: number; text: string } {
  let text = '';
  const stderr = { write: (more: string) => (text += more) };
  const code = reportError(error, { stdout: { write: () => expect.unreachable() }, stderr, environment });
  return { code, text };
}

test('prints a user error as one line, whatever the given value contains', () => {
  const { code, text } = report(new UserError('--loss is no share', 'a\nb\u001b[31m', 'write 0.1'));
  expect(code).toBe(64);
  expect(text).toBe('hearsay: --loss is no share (given: a b [31m); write 0.1\n');
  expect(report(new UnavailableError('a port is in use', '9000', 'take another')).code).toBe(69);
  expect(report(new InterruptedError()).code).toBe(130);
});

test('prints an invariant violation as one line and writes its stack to a file', () => {
  const { code, text } = report(new InvariantError('two\nlines'));
  expect(code).toBe(70);
  expect(text.trim().split('\n')).toHaveLength(1);
  const path = text.split(/\s/).find((word) => word.startsWith(tmpdir())) ?? '';
  expect(readFileSync(path, 'utf8')).toMatch(/InvariantError: two\nlines\n\s+at /);
  rmSync(path);
});

test('HEARSAY_DEBUG shows the stack, unless it is empty or 0', () => {
  const shows = (value: string) => /\n\s+at /.test(report(new Error('x'), { HEARSAY_DEBUG: value }).text);
  expect(['1', 'true', 'yes', '', '0'].map(shows)).toEqual([true, true, true, false, false]);
  expect(report('a text that was thrown').code).toBe(70);
});

test('reports the first error if the clean-up after it fails too', () => {
  const first = new UnavailableError('a port is in use', '9000', 'take another');
  const both = new SuppressedError(new Error('last'), new SuppressedError(new Error('second'), first));
  expect(report(both)).toEqual(report(first));
});
