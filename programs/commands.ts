import { installExtensions } from '../domain/model/extension-point.ts';
import { EXTENSIONS } from '../extensions/builtins.ts';
import { withoutStaleLatest } from '../harness/app/execution/latest-link.ts';
import { addHelpCommand } from '../harness/cli/commands/help.ts';
import type { CliIo } from '../harness/cli/common/io.ts';
import { type CreateProgram, createCommand, runCommandLine } from '../harness/cli/common/run-command-line.ts';
import { CORE_COMMANDS } from '../harness/cli/core-commands.ts';
import { COMMAND_GROUPS, COMMANDS, type CommandEntry } from '../harness/cli/extension-points.ts';
import { addSecretArguments } from '../util/mask.ts';

await installExtensions(EXTENSIONS);

const rankOf = ({ place: [group, position] }: CommandEntry): number => 100 * COMMAND_GROUPS.indexOf(group) + position;
const ENTRIES = [...CORE_COMMANDS, ...(await COMMANDS.load()).flat()].sort((a, b) => rankOf(a) - rankOf(b));

/**
 * Loads the commands that `isWanted` selects, and resolves to the function that creates the program. The other commands
 * are only listed.
 */
export async function loadProgram(isWanted: (entry: CommandEntry) => boolean): Promise<CreateProgram> {
  const loaded = await Promise.all(ENTRIES.map((entry) => (isWanted(entry) ? entry.load() : undefined)));
  const registry = loaded.some(Boolean) ? await import('../harness/app/protocol-registry.ts') : undefined;
  return (io, finish, protocols = registry?.builtinProtocols()) => {
    const program = createCommand(io);
    for (const [index, { name, place, summary }] of ENTRIES.entries()) {
      program.commandsGroup(place[0]);
      const add = loaded[index];
      if (add === undefined || protocols === undefined) program.command(name);
      else add(program, io, finish, protocols);
      program.commands.at(-1)?.summary(summary);
    }
    addHelpCommand(program);
    return program;
  };
}

/** Returns the name of the command that a command line calls, or whose help it asks for. */
function commandNamedBy(argv: readonly string[]): string | undefined {
  const [given, ...args] = argv.slice(argv[0] === '--' ? 1 : 0);
  return given === 'help' ? args.find((arg) => !arg.startsWith('-')) : given;
}

const UPDATE_LATEST = ['nemesis', 'test', 'capacity'];

/** Runs a command line, such as ['nemesis', '--loss', '0.1'], and returns its exit code. Never throws. */
export async function runCli(argv: readonly string[], io: CliIo): Promise<number> {
  addSecretArguments(argv);
  const wanted = ENTRIES.find(({ name }) => name === commandNamedBy(argv));
  // A command's help names the built-in systems.
  const showsHelp = argv.some((arg) => ['help', '--help', '-h'].includes(arg));
  if (wanted !== undefined && (wanted.isLight !== true || showsHelp))
    await (await import('../harness/app/protocol-registry.ts')).preloadSubjects();
  const create = await loadProgram((entry) => entry === wanted);
  const run = () => runCommandLine(argv, io, create, { loadsProtocols: wanted !== undefined });
  return UPDATE_LATEST.includes(wanted?.name ?? '') ? withoutStaleLatest(argv, run) : run();
}
