/** Test support: checks what an error identifies, apart from its wording, which belongs in a snapshot. */
import { expect } from 'vitest';
import { UserError } from './errors.ts';

/**
 * Asserts that `action` throws a `UserError` that mentions each of `names` (flags, fields, values), and returns its
 * message.
 */
export function userErrorMessage(action: () => unknown, ...names: readonly string[]): string {
  try {
    action();
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    for (const name of names) expect(error.message).toContain(name);
    return error.message;
  }
  return expect.unreachable('expected a UserError');
}
