// First step of `prepare`. `npm install PATH` links a checkout and runs its `prepare`, but does not install the
// checkout's dependencies.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const root = import.meta.dirname;
const require = createRequire(import.meta.url);

// A checkout inside the user's project finds its dependencies in that project's node_modules.
const searched = require.resolve.paths('typescript').filter((directory) => directory.endsWith('node_modules'));
const isInstalled = (name) => searched.some((directory) => existsSync(join(directory, name, 'package.json')));
const { dependencies, devDependencies } = require('./package.json');
const needed = Object.keys({ ...dependencies, ...devDependencies });

if (!needed.every(isInstalled)) {
  // The outer npm passes its flags on as environment variables. Its registry and cache apply here too; its target and
  // omissions do not.
  const overrides = ['--prefix', root, '--global=false', '--location=project', '--include=dev', '--include=optional'];
  const { npm_execpath: npmCli = '' } = process.env;
  const [program, ...args] = npmCli.endsWith('npm-cli.js') ? [process.execPath, npmCli] : ['npm'];
  // Without --ignore-scripts it would run `prepare` again. Stdout belongs to the outer npm, which may print JSON.
  const { status } = spawnSync(program, [...args, 'ci', '--ignore-scripts', ...overrides], { stdio: ['ignore', 2, 2] });
  if (status !== 0) {
    console.error(`hearsay could not install its dependencies; run: npm ci --prefix ${JSON.stringify(root)}`);
    process.exitCode = 1;
  }
}
