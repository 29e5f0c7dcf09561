/** Reports the progress of a go command from another thread, since the one that runs it is blocked. */

import { Worker } from 'node:worker_threads';
import REPORTER from './go-progress-worker.cjs?raw' with { type: 'text' };

const INTERVAL_MS = 10_000;

/** What `go build -v` prints for each package that it compiles. */
export const COMPILED_LINE = /^[\w.~/+-]+\n/gm;

/** Prints a line at each interval until `run` returns. `log` is the file that gets Go's error output. */
export function withProgress<T>(name: string, log: string, run: () => T, intervalMs = INTERVAL_MS): T {
  const done = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const workerData = { name, log, done, intervalMs, compiledLine: COMPILED_LINE };
  const reporter = new Worker(REPORTER, { eval: true, execArgv: [], workerData });
  // A closed stderr must not fail the build.
  reporter.on('error', () => undefined).unref();
  try {
    return run();
  } finally {
    Atomics.store(done, 0, 1);
    Atomics.notify(done, 0);
  }
}
