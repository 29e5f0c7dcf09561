#!/usr/bin/env node
/** The `hearsay` executable. It sets V8's flags before it loads the program. */
import { enableCompileCache } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { HEARSAY_VERSION } from '../domain/model/version.ts';
import { guardOutput } from '../harness/cli/common/guard-output.ts';
import { V8_FLAGS } from '../harness/host/v8-flags.ts';
import { sendConsoleToStderr } from '../harness/subjects/protocols/console-to-stderr.ts';
import { EXIT } from '../util/exit-codes.ts';

const { io, exit } = guardOutput();
sendConsoleToStderr();

async function run(argv: readonly string[]): Promise<number> {
  const [first = '', ...others] = argv;
  if (others.length === 0 && ['--version', '-V'].includes(first)) {
    io.stdout.write(`${HEARSAY_VERSION}\n`);
    return EXIT.ok;
  }
  // These finish too quickly to benefit from the V8 flags.
  if (!['list', 'help', '--help', '-h'].includes(first)) for (const flag of V8_FLAGS) setFlagsFromString(flag);
  // Caches compiled code in the temporary directory to speed up the next start.
  enableCompileCache();
  // The bundle is next to this one (esbuild.config.mjs).
  const bundle = new URL('program.js', import.meta.url);
  const { runCli }: typeof import('./commands.ts') = await import(bundle.href);
  return runCli(argv, io);
}

exit(await run(process.argv.slice(2)));
