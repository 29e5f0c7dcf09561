// The package's entry points are checked in, so that a checkout without dist/ fails with advice and not with a missing
// module. That happens when npm skips `prepare`: npm 12 does by default, and every version with --ignore-scripts.
// biome-ignore lint/style/noRestrictedImports: the rule cannot see which names a require takes.
const { existsSync } = require('node:fs');
const { dirname, join } = require('node:path');

const root = dirname(__dirname);

/** Returns a one-line message if this Node.js cannot run the package, or if `file` is missing from dist/. */
exports.checkInstall = (file) => {
  if (Number.parseInt(process.version.slice(1), 10) < 26)
    return `hearsay needs Node.js 26, but this is ${process.version}; install it, and set node-version: 26 in your workflow`;
  if (!existsSync(join(root, 'dist', file)))
    return `hearsay is not built, because npm did not run its prepare script; run: npm ci --prefix ${JSON.stringify(root)}`;
};
