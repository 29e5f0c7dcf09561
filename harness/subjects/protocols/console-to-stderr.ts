import { format, inspect } from 'node:util';
import { quoteOutput } from '../../../util/mask.ts';

/**
 * Keeps console output of custom protocols and adapters off stdout, which may carry JSON, and masks it. Call only in
 * hearsay's processes and threads.
 */
export function sendConsoleToStderr(): void {
  const { error } = console;
  for (const print of ['log', 'info', 'debug', 'warn', 'error'] as const)
    console[print] = (...items: unknown[]) => error(quoteOutput(format(...items)));
  console.dir = (item, options) => console.error(inspect(item, options));
}
