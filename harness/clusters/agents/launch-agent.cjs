// Runs the agent whose bundle is the first argument. Any Node.js can parse this file, which is not true of the bundle.
if (Number.parseInt(process.version.slice(1), 10) >= 26) {
  require('node:vm').runInThisContext(process.argv.splice(1, 1)[0], 'agent.cjs');
} else {
  // The controller sees only what is written after it has attached, so wait for its first request.
  process.stdin.once('data', () => console.log(JSON.stringify({ oldNode: process.version })));
  setTimeout(() => process.exit(69), 180000).unref();
}
