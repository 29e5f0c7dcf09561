/** `hearsay play`: writes and opens the playground page, in which the user injects faults by hand. */

import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Command } from '@commander-js/extra-typings';
import { fileError, isDirectory, readText } from '../../harness/app/execution/files.ts';
import { text } from '../../harness/app/options/option-kinds.ts';
import { addCommand, type CommandHelp } from '../../harness/cli/common/help.ts';
import { type CliIo, isInteractive } from '../../harness/cli/common/io.ts';
import { makeDirectories } from '../../harness/host/directories.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { FILES, writeAtomically } from '../../harness/run/store/store.ts';
import { environmentFor } from '../../util/environment.ts';
import { UserError } from '../../util/errors.ts';
import { readRun } from './read-run.ts';
import { playPage } from './view/document.ts';

const DEFAULT_PAGE = 'runs/play.html';
const OUT_HINT = 'choose another file with --out';

const HELP: CommandHelp = {
  description:
    'Open the playground: inject faults into a simulated cluster by hand, or play back a stored run. The page is one self-contained file that works from disk or from any web server.',
  examples: [['play'], ['play runs/latest']],
};

const OPTIONS = {
  out: text(
    '<file|dir>',
    `where to write the page (default: ${DEFAULT_PAGE}, or ${FILES.play} in the run's directory)`,
  ),
};

export function addPlayCommand(program: Command, io: CliIo): void {
  addCommand(program, 'play', HELP, OPTIONS)
    .argument('[run]', 'the directory of a run, of any subject')
    .action((run, options) => {
      const out = pagePathOf(options.out, run);
      const storedRun = run === undefined ? undefined : readRun(run);
      writePage(out, playPage(readFileSync(programPath('play.js'), 'utf8'), storedRun));
      const isOpened = isInteractive(io.stdout) && openInBrowser(resolve(out), io.environment);
      io.stdout.write(isOpened ? `page: ${out}\n` : `page: ${out}; open it in a browser\n`);
    });
}

function pagePathOf(out: string | undefined, run: string | undefined): string {
  if (out === undefined) return run === undefined ? DEFAULT_PAGE : join(run, FILES.play);
  return out.endsWith('/') || isDirectory(out) ? join(out, FILES.play) : out;
}

/** Writes the page. Throws a UserError if that fails or would overwrite a file that is not a playground page. */
function writePage(path: string, page: string): void {
  const canOverwrite =
    !existsSync(path) || readText(path, 'the page', { allowsInvalidUtf8: true }).includes('<title>hearsay play<');
  if (!canOverwrite) throw new UserError('the output file exists and is not a playground page', path, OUT_HINT);
  try {
    makeDirectories(dirname(resolve(path)));
    writeAtomically(path, page);
  } catch (error) {
    throw fileError(error, path, 'the page', OUT_HINT);
  }
}

/** Tries to open `path` in a browser. Returns false if there is no display. */
function openInBrowser(path: string, environment: CliIo['environment']): boolean {
  const hasScreen = environment.DISPLAY !== undefined || environment.WAYLAND_DISPLAY !== undefined;
  const [program, ...args] = { darwin: ['open'], win32: ['explorer'] }[process.platform as string] ?? ['xdg-open'];
  if (program === undefined || (program === 'xdg-open' && !hasScreen)) return false;
  // A missing opener is ignored: the page's path is printed anyway.
  const opener = spawn(program, [...args, path], { detached: true, stdio: 'ignore', ...environmentFor('command') });
  opener.on('error', () => undefined).unref();
  return true;
}
