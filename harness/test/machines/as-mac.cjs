// A preload with which Node claims to be macOS on Apple silicon, and has no /proc or /sys.
const fs = process.getBuiltinModule('node:fs');

const isLinuxOnly = (path) => /^\/(proc|sys)(\/|$)/.test(String(path));
for (const name of ['existsSync', 'openSync', 'readdirSync', 'readFileSync', 'readlinkSync']) {
  const original = fs[name];
  fs[name] = (path, ...others) => original(isLinuxOnly(path) ? `/nonexistent${path}` : path, ...others);
}
require('node:module').syncBuiltinESMExports();
Object.defineProperties(process, { platform: { value: 'darwin' }, arch: { value: 'arm64' } });
