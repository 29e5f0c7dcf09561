/** `hearsay init`: sets a project up for `hearsay test`. */

import type { Command } from '@commander-js/extra-typings';
import { shellQuote } from '../../../util/shell-quote.ts';
import { formatCommand } from '../../app/execution/artifacts.ts';
import { choice, integer, negated, text, under } from '../../app/options/option-kinds.ts';
import { reworded, shared } from '../../app/options/run-options.ts';
import { MEASURED_RUNS } from '../../gates/suite/proposal/measure.ts';
import { MIN_RUNS } from '../../gates/suite/proposal/propose-slos.ts';
import { addCommand, type CommandHelp } from '../common/help.ts';
import type { CliIo, Finish } from '../common/io.ts';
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

const OPTIONS = {
  ...under('What to test:', {
    ...reworded({ system: 'a built-in system, or your adapter; a missing .mjs file is written' }),
    ...shared('image'),
    go: text('<package>', 'a Go service or library: a directory, or import/path@version'),
    protocol: text('<names>', 'built-in protocols, or a file with your own'),
    ...shared('program'),
  }),
  ...under('Also written to the file:', {
    build: text('<command>', 'a shell command that builds what is tested'),
    ...shared('binary', 'config'),
    ...reworded({ members: "cluster size (default: the subject's)" }),
    profile: choice(
      '<quick|production>',
      ['quick', 'production'],
      'shortened or real timeouts (default: quick, unless --config is given)',
    ),
    ...shared('set'),
    workload: text('<names>', "client workloads (default: the subject's)"),
    ...reworded({ cluster: 'where members run (default: sim for protocols and --go)' }),
  }),
  ...under('Measuring:', {
    runs: integer(
      MIN_RUNS,
      1000,
      `runs of a scenario that gets SLOs; fewer if it repeats its fault (default: ${MEASURED_RUNS.processes}; in containers ${MEASURED_RUNS.containers})`,
    ),
    ...shared('seed', 'parallel'),
    measure: negated('write the scenarios without SLOs'),
  }),
};

export function addInitCommand(program: Command, io: CliIo, finish: Finish): void {
  addCommand(program, 'init', HELP, OPTIONS).action(
    async ({ go, build, measure, runs, seed, parallel, set: overrides, ...given }) => {
      const set =
        overrides && Object.fromEntries(overrides.map(({ protocol, key, text }) => [`${protocol}.${key}`, text]));
      const command = formatCommand(program.args.map(shellQuote).join(' '));
      const options = { ...given, ...(set && { set }) };
      finish(
        await initProject({ options, go, build, measure: measure ? { runs, seed, parallel } : undefined, command }, io),
      );
    },
  );
}
