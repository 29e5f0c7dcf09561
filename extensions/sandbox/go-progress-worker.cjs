// It writes to the descriptor, because a worker's `process.stderr` needs the main thread.
const { readFileSync, writeSync } = process.getBuiltinModule('node:fs');
const { name, log, done, intervalMs, compiledLine } = process.getBuiltinModule('node:worker_threads').workerData;
for (let ms = intervalMs; Atomics.wait(done, 0, 0, intervalMs) === 'timed-out'; ms += intervalMs) {
  const text = readFileSync(log, 'utf8');
  const [packages, modules] = [compiledLine, /^go: downloading /gm].map((line) => text.match(line)?.length ?? 0);
  const counted = packages > 0 ? `packages compiled: ${packages}` : `modules downloaded: ${modules}`;
  writeSync(2, `  ${name}: ${Math.round(ms / 1000)} s, ${counted}\n`);
}
