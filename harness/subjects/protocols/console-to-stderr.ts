import { inspect } from 'node:util';

/**
 * Keeps console output of custom protocols and adapters off stdout, which may carry JSON. Call only in hearsay's
 * processes and threads.
 */
export function sendConsoleToStderr(): void {
  for (const print of ['log', 'info', 'debug'] as const) console[print] = console.error;
  console.dir = (item, options) => console.error(inspect(item, options));
}
