/** Worker threads inherit the environment data, so they do not repeat what was printed before they started. */
export function warnOnce(text: string): void {
  // The playground bundles the parsers that call this, so it imports no Node module.
  const threads = globalThis.process?.getBuiltinModule?.('node:worker_threads');
  const key = `hearsay warning: ${text}`;
  if (threads === undefined || threads.getEnvironmentData(key) === true) return;
  threads.setEnvironmentData(key, true);
  process.stderr.write(`warning: ${text}\n`);
}
