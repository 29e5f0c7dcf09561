#!/usr/bin/env node
import { checkInstall } from './check-install.cjs';

const EXIT_UNAVAILABLE = 69;

const problem = checkInstall('cli.js');
if (problem === undefined) await import('../dist/cli.js');
else {
  console.error(problem);
  process.exitCode = EXIT_UNAVAILABLE;
}
