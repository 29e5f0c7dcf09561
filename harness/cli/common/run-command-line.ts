/** Runs a command line and maps the result to an exit code, independently of which commands are registered. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, type CommandUnknownOpts } from '@commander-js/extra-typings';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { MAX_COLUMNS } from '../../../reports/summary/result.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { type CliIo, type Finish, widthOf } from './io.ts';
import { reportError } from './report-error.ts';

/** Returns the root `hearsay` command, without subcommands. */
export function createCommand(io: CliIo): Command {
  return (
    new Command('hearsay')
      .version(HEARSAY_VERSION)
      // Inherited by the commands, so it must be set before they are added. All errors are then reported in one place
      // and format.
      .exitOverride()
      .configureOutput({
        writeOut: (text) => void io.stdout.write(text),
        writeErr: () => undefined,
        getOutHelpWidth: () => Math.min(widthOf(io.stdout), MAX_COLUMNS),
      })
      .helpOption('-h, --help', 'show this help')
      .showSuggestionAfterError(true)
  );
}

/** Flags that npm has too. Their `npm_config_*` variables say nothing about this command. */
const NPM_FLAGS = ['--all', '--cpu', '--json', '--only'];

/**
 * Rejects `npm run nemesis --partition`: without `--`, npm swallows the flag and the run would have no fault. npm then
 * sets `npm_config_partition=true`. It sets such variables for .npmrc entries too, which are ignored.
 */
function rejectFlagsSwallowedByNpm(command: CommandUnknownOpts | undefined, environment: CliIo['environment']): void {
  const files = [
    environment.npm_config_globalconfig,
    environment.npm_config_userconfig,
    join(environment.npm_config_local_prefix ?? '', '.npmrc'),
  ];
  const swallowed = (command?.options ?? []).flatMap(({ long = '' }) => {
    const name = long.slice(2);
    const value = environment[`npm_config_${name.replaceAll('-', '_')}`];
    if (!value || NPM_FLAGS.includes(`--${name}`)) return [];
    const line = new RegExp(`^\\s*${name}\\s*(=|$)`, 'm');
    if (files.some((file) => file && existsSync(file) && line.test(readFileSync(file, 'utf8')))) return [];
    return [value === 'true' ? `--${name}` : `--${name}=${value}`];
  });
  if (swallowed.length === 0) return;
  const hint = `put -- before the first flag, as in npm run ${environment.npm_lifecycle_event ?? 'nemesis'} -- --partition`;
  throw new UserError('npm consumed flags that were meant for hearsay', swallowed.join(' '), hint);
}

/**
 * Loads the custom protocols in `--protocol ./mine.mjs`, and returns the arguments with these paths replaced by
 * protocol names.
 */
async function loadCustomProtocols(
  argv: readonly string[],
  environment: CliIo['environment'],
): Promise<{ readonly protocols?: ProtocolSet; readonly args: readonly string[] }> {
  // `init` writes the paths into its file, and loads them only after `--build`.
  if (argv[0] === 'init') return { args: argv };
  const flagIndex = argv.findIndex((arg) => arg === '--protocol' || arg.startsWith('--protocol='));
  const valueIndex = argv[flagIndex] === '--protocol' ? flagIndex + 1 : flagIndex;
  const given = flagIndex < 0 ? '' : (argv[valueIndex] ?? '').replace(/^--protocol=/, '');
  const { loadProtocols } = await import('../../app/load-custom-protocols.ts');
  const { protocols, names } = await loadProtocols(given.split(','), environment);
  const replaced = names.join(',');
  if (replaced === given) return { protocols, args: argv };
  return { protocols, args: argv.with(valueIndex, valueIndex === flagIndex ? `--protocol=${replaced}` : replaced) };
}

/** `protocols` defaults to the built-in ones. */
export type CreateProgram = (io: CliIo, finish: Finish, protocols?: ProtocolSet) => Command;

/** Runs one command line and returns its exit code. Never throws. */
export async function runCommandLine(
  argv: readonly string[],
  io: CliIo,
  create: CreateProgram,
  { loadsProtocols = true } = {},
): Promise<number> {
  let code: number = EXIT.ok;
  const finish: Finish = (given) => {
    code = given;
  };
  const commandIn = ({ commands }: Command) => commands.find((command) => command.name() === argv[0]);
  let program: Command | undefined;
  try {
    const { protocols, args } = loadsProtocols ? await loadCustomProtocols(argv, io.environment) : { args: argv };
    program = create(io, finish, protocols);
    rejectFlagsSwallowedByNpm(commandIn(program), io.environment);
    await program.parseAsync(args, { from: 'user' });
    return code;
  } catch (error) {
    // An error message may name commands and flags even if a protocol failed to load.
    program ??= create(io, finish);
    const flags = commandIn(program)?.options.flatMap(({ long }) => long ?? []);
    const commands = program.commands.map((command) => command.name());
    return reportError(error, io, flags, commands);
  }
}
