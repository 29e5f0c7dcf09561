/** Recognizes the output of `hearsay test`, for commands that take the runs of one scenario. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '../../../util/errors.ts';

export const SUITE_RESULT_FILE = 'suite.json';

export function rejectSuiteDirectory(dir: string): void {
  if (!existsSync(join(dir, SUITE_RESULT_FILE))) return;
  const first = readdirSync(dir, { withFileTypes: true }).find((entry) => entry.isDirectory());
  const hint = `pass one of them, such as ${join(dir, first?.name ?? 'SCENARIO')}`;
  throw new UserError('the directory contains the scenarios of a test', dir, hint);
}
