/** `hearsay init`: sets a project up for `hearsay test`. */

import type { Command } from '@commander-js/extra-typings';
import { parseCluster } from '../../app/cluster-registry.ts';
import { formatCommand } from '../../app/execution/artifacts.ts';
import { parseMemberCount } from '../../app/options/parse-options.ts';
import { MEASURED_RUNS } from '../../gates/suite/proposal/measure.ts';
import { MIN_RUNS } from '../../gates/suite/proposal/propose-slos.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import { choiceFlag, integerFlag, once, textFlag } from '../common/flags.ts';
import { addCommand, type CommandHelp } from '../common/help.ts';
import type { CliIo, Finish } from '../common/io.ts';
import { runFlag } from '../common/run-flags.ts';
import { initProject } from '../scaffold/init-project.ts';

const HELP: CommandHelp = {
  description:
    'Measure the standard scenarios, and write hearsay.yaml and a GitHub workflow. If the service needs an adapter, write that first: complete it, and repeat the command. Nothing is overwritten.',
  examples: [
    ['init', 'a Node service; or measure hearsay.yaml again'],
    ['init --go ./cmd/server', 'a Go service, in the simulator'],
    ['init --image registry', 'a container image'],
    ['init --system serf', 'a built-in system'],
  ],
};

export function addInitCommand(program: Command, io: CliIo, finish: Finish): void {
  addCommand(program, 'init', HELP)
    .optionsGroup('What to test:')
    .option(...runFlag('system', 'a built-in system, or your adapter; a missing .mjs file is written'))
    .option(...runFlag('image'))
    .option('--go <package>', 'a Go service or library: a directory, or import/path@version', textFlag('--go'))
    .option('--protocol <names>', 'built-in protocols, or a file with your own', textFlag('--protocol'))
    .option(...runFlag('program'))
    .optionsGroup('Also written to the file:')
    .option('--build <command>', 'a shell command that builds what is tested', textFlag('--build'))
    .option(...runFlag('binary'))
    .option(...runFlag('config'))
    .option('--members <n>', "cluster size (default: the subject's)", once('--members', parseMemberCount))
    .option(
      '--profile <quick|production>',
      'shortened or real timeouts (default: quick, unless --config is given)',
      choiceFlag('--profile', ['quick', 'production']),
    )
    .option(...runFlag('set'))
    .option('--workload <names>', "client workloads (default: the subject's)", textFlag('--workload'))
    .option(
      '--cluster <kind>',
      'where members run (default: sim for protocols and --go)',
      once('--cluster', parseCluster),
    )
    .optionsGroup('Measuring:')
    .option(
      '--runs <n>',
      `runs of a scenario that gets SLOs; fewer if it repeats its fault (default: ${MEASURED_RUNS.processes}; in containers ${MEASURED_RUNS.containers})`,
      integerFlag('--runs', MIN_RUNS, 1000),
    )
    .option(...runFlag('seed'))
    .option(...runFlag('parallel'))
    .option('--no-measure', 'write the scenarios without SLOs')
    .action(async ({ go, build, measure, runs, seed, parallel, set: overrides, ...given }) => {
      const set =
        overrides && Object.fromEntries(overrides.map(({ protocol, key, text }) => [`${protocol}.${key}`, text]));
      const command = formatCommand(program.args.map(shellQuote).join(' '));
      const options = { ...given, ...(set && { set }) };
      finish(
        await initProject({ options, go, build, measure: measure ? { runs, seed, parallel } : undefined, command }, io),
      );
    });
}
