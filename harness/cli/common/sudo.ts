/**
 * Runs a command as root with the caller's variables, which it reads from its standard input. sudo-rs ignores `-E`, and
 * sudo writes the values of `--preserve-env=NAMES` to the system log.
 */

import type { Environment } from '../../../util/environment.ts';
import { shellQuote } from '../../../util/shell-quote.ts';

/** The command follows these words. */
export const SUDO_WITH_VARIABLES: readonly string[] = [
  'sudo',
  'bash',
  '--norc',
  '-c',
  'eval "$(cat)"; exec "$@"',
  'bash',
];

/** Returns the input for it, as `export -p` does in a shell. */
export const exportScript = (environment: Environment): string =>
  Object.entries(environment)
    .filter(([name, value]) => /^[A-Za-z_]\w*$/.test(name) && value !== undefined)
    .map(([name, value = '']) => `export ${name}=${shellQuote(value)}\n`)
    .join('');
