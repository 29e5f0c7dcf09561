/** `hearsay --help` and `hearsay help`: the commands in groups. */

import type { Command, CommandUnknownOpts } from '@commander-js/extra-typings';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { unknownName } from '../../../util/errors.ts';
import { EXIT_CODES, introOf, notesOf } from '../common/help.ts';

/** The group of the commands that only `hearsay help --all` lists. */
export const MORE_COMMANDS = 'More:';

const INTRO = introOf({
  description: 'Fault-injection benchmark and Jepsen-style test harness for gossip protocols.',
  examples: [
    ['nemesis --partition --loss 0.1', 'inject faults, check properties'],
    ['test --against main', 'gate a release on SLOs and regressions'],
    ['capacity --protocol consul --members 500', 'estimate bandwidth and latency'],
  ],
});

/** Call this last: commands that are added later would inherit the layout of the top-level page. */
export function addHelpCommand(program: Command): void {
  let showsAll = false;
  const help = program
    .helpCommand(false)
    .command('help')
    .description('Show the help of a command, or list the commands.')
    .argument('[command...]', 'the command to explain')
    .option('--all', 'also list the less common commands')
    .action((names, { all }) => {
      showsAll = all === true;
      names.reduce(subcommandOf, program).outputHelp();
    });
  const isListed = (command: CommandUnknownOpts): boolean =>
    command !== help && (showsAll || command.helpGroup() !== MORE_COMMANDS);
  program
    .usage('<command> [options]')
    .description(INTRO)
    .configureHelp({
      visibleCommands: ({ commands }) => commands.filter(isListed),
      visibleOptions: () => [],
      subcommandTerm: (command) => command.name(),
    })
    .addHelpText('after', () =>
      notesOf({
        'Exit codes': EXIT_CODES,
        Help: ['hearsay COMMAND --help', 'hearsay help --all lists every command', `--version: ${HEARSAY_VERSION}`],
      }),
    );
}

function subcommandOf({ commands }: CommandUnknownOpts, name: string): CommandUnknownOpts {
  const found = commands.find((command) => command.name() === name);
  if (found !== undefined) return found;
  const known = commands.map((command) => command.name());
  throw unknownName('unknown command', name, known, 'see hearsay help --all');
}
