/** Reports the progress of a go command from another thread, since the one that runs it is blocked. */
import { Worker } from 'node:worker_threads';

const INTERVAL_MS = 10_000;

/** What `go build -v` prints for each package that it compiles. */
export const COMPILED_LINE = /^[\w.~/+-]+\n/gm;

/** It writes to the descriptor, because a worker's `process.stderr` needs the main thread. */
const REPORTER = `
const { readFileSync, writeSync } = process.getBuiltinModule('node:fs');
const { name, log, done, intervalMs } = process.getBuiltinModule('node:worker_threads').workerData;
for (let ms = intervalMs; Atomics.wait(done, 0, 0, intervalMs) === 'timed-out'; ms += intervalMs) {
  const text = readFileSync(log, 'utf8');
  const [packages, modules] = [${COMPILED_LINE}, /^go: downloading /gm].map((line) => text.match(line)?.length ?? 0);
  const counted = packages > 0 ? 'packages compiled: ' + packages : 'modules downloaded: ' + modules;
  writeSync(2, '  ' + name + ': ' + Math.round(ms / 1000) + ' s, ' + counted + '\\n');
}`;

/** Prints a line at each interval until `run` returns. `log` is the file that gets Go's error output. */
export function withProgress<T>(name: string, log: string, run: () => T, intervalMs = INTERVAL_MS): T {
  const done = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const reporter = new Worker(REPORTER, { eval: true, execArgv: [], workerData: { name, log, done, intervalMs } });
  // A closed stderr must not fail the build.
  reporter.on('error', () => undefined).unref();
  try {
    return run();
  } finally {
    Atomics.store(done, 0, 1);
    Atomics.notify(done, 0);
  }
}
