/** `hearsay test`: runs the scenarios of a project's hearsay.yaml. */

import type { Command } from '@commander-js/extra-typings';
import { GATE_DEFAULTS } from '../../../domain/slo/run-counts.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { findName } from '../../../util/find-name.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { publishDirectory } from '../../app/execution/latest-link.ts';
import { negated, parsed, text, toggle } from '../../app/options/option-kinds.ts';
import { parseTimeLimit } from '../../app/options/parse-options.ts';
import { reworded, shared } from '../../app/options/run-options.ts';
import { checkSlos } from '../../gates/suite/check-slos.ts';
import { checkSteps } from '../../gates/suite/check-steps.ts';
import { combineSuite, inputsOf } from '../../gates/suite/combine.ts';
import { readSuite } from '../../gates/suite/file/read-suite.ts';
import { writeSuiteFiles } from '../../gates/suite/output/suite-files.ts';
import { DEFAULT_RUNS } from '../../gates/suite/plan-scenario.ts';
import { runSuite } from '../../gates/suite/run-suite.ts';
import { SUITE_FILE, type Suite } from '../../gates/suite/suite.ts';
import { uncomparedRelease } from '../../revisions/previous-release.ts';
import { withBuilds } from '../../revisions/suite/builds.ts';
import { withOtherSubjects } from '../../revisions/suite/old-suite.ts';
import { gateProgress } from '../common/gate-progress.ts';
import { addCommand, type CommandHelp, EXIT_CODES } from '../common/help.ts';
import { type CliIo, checkOneFormat, type Finish } from '../common/io.ts';
import { showSuite } from '../common/show-suite.ts';
import { printPreviousRelease } from './print-previous-release.ts';

const HELP: CommandHelp = {
  description: `Build the project and run the scenarios of ${SUITE_FILE} concurrently, with one report and one exit code. hearsay init writes the file.`,
  examples: [
    ['test', 'all scenarios'],
    ['test partition --against main', 'one scenario, compared with another revision'],
  ],
  notes: { 'Exit codes': EXIT_CODES },
};

const OPTIONS = {
  file: text('<file>', `the scenarios' file (default: the nearest ${SUITE_FILE})`),
  against: text('<revision>', 'also build this git revision, and fail on a regression'),
  ...reworded({
    runs: `runs per scenario (default: as in the file, or ${DEFAULT_RUNS}, or one for each variant; with --against usually ${GATE_DEFAULTS.runs})`,
    maxRuns: `with --against: go on to n runs while undecided (default: ${GATE_DEFAULTS.budgetFactor} times --runs)`,
  }),
  timeLimit: parsed(
    '<time>',
    parseTimeLimit,
    'how long the test may take, without the builds (default: as in the file)',
  ),
  failOnFlaky: toggle('with --against: fail on a violation that neither recurs nor occurs in the old build'),
  allowRegression: toggle('with --against: report regressions, but do not fail on them'),
  build: negated("do not run the file's build command in the working tree"),
  ...reworded({ seed: 'the seed of all scenarios (default: as in the file, or random)' }),
  ...shared('parallel'),
  ...reworded({ out: 'a new directory for the results, or that of an interrupted test' }),
  list: toggle("print the scenarios' names, and run nothing"),
  previousRelease: text('<tag>', 'print the commit of the release before this tag, for --against, and run nothing'),
  combine: text('<dir>', 'run nothing, and combine the results of tests with the same flags in dir'),
  ...shared('verbose', 'markdown', 'json'),
};

export function addTestCommand(program: Command, io: CliIo, finish: Finish): void {
  addCommand(program, 'test', HELP, OPTIONS)
    .argument('[scenarios...]', 'the scenarios to run (default: all)')
    .action(async (names, flags, command) => {
      if (flags.previousRelease !== undefined) {
        const given = Object.keys(flags).filter((key) => key !== 'file' && command.getOptionValueSource(key) === 'cli');
        if (names.length > 0 || given.length > 1)
          throw new UserError(
            '--previous-release runs no test',
            undefined,
            'use it alone, and give its output to --against',
          );
        return printPreviousRelease(flags.previousRelease, await readSuite(flags.file), io);
      }
      checkOneFormat(flags);
      const idle =
        (flags.maxRuns && '--max-runs') ??
        (flags.allowRegression && '--allow-regression') ??
        (flags.failOnFlaky && '--fail-on-flaky');
      if (idle && flags.against === undefined)
        throw new UserError(`${idle} has no effect without --against`, undefined, 'add --against, or leave it out');
      if (flags.list && flags.combine !== undefined)
        throw new UserError('--list cannot be used with --combine', undefined, 'leave one of them out');
      const all = await readSuite(flags.file);
      const suite = selectScenarios(all, names);
      if (flags.list) {
        await checkSteps(suite);
        await checkSlos(all, suite);
        const listed = suite.scenarios.map(({ name }) => name);
        io.stdout.write(`${flags.json ? JSON.stringify(listed) : listed.join('\n')}\n`);
        return;
      }
      const isSelection = suite.scenarios.length < all.scenarios.length;
      const progress = gateProgress(io, flags.verbose);
      const inputs = await inputsOf(suite, flags);
      const built = flags.against === undefined ? suite : withOtherSubjects(suite, all);
      const ran =
        flags.combine !== undefined
          ? combineSuite(suite, flags.combine, { ...flags, inputs, isSelection })
          : await withBuilds(built, { ...flags, log: progress.log }, async (builds) => {
              await checkSlos(all, suite);
              return runSuite(suite, {
                ...flags,
                ...progress,
                builds,
                isSelection,
                timeLimit: flags.timeLimit ?? suite.timeLimitMs,
              }).finally(progress.clear);
            });
      const { file, against, runs, maxRuns, timeLimit, failOnFlaky } = flags;
      const result = {
        ...ran,
        ...(against === undefined &&
          flags.combine === undefined && { notCompared: await uncomparedRelease(suite.path) }),
        inputs,
        omitted: all.scenarios.flatMap(({ name }) => (suite.scenarios.some((each) => each.name === name) ? [] : name)),
        timeLimitMs: flags.timeLimit ?? suite.timeLimitMs,
        flags: {
          ...{ file, against, runs, 'max-runs': maxRuns, 'fail-on-flaky': failOnFlaky },
          'time-limit': timeLimit && `${timeLimit / 1000}s`,
        },
      };
      await writeSuiteFiles(result);
      if (result.exitCode === EXIT.interrupted && flags.combine === undefined)
        progress.log(`to resume, repeat the command with --out ${shellQuote(result.dir)}`);
      showSuite(result, flags, io, publishDirectory(result.dir, flags.out));
      finish(result.exitCode);
    });
}

function selectScenarios(suite: Suite, given: readonly string[]): Suite {
  const known = suite.scenarios.map(({ name }) => name);
  const names = given.map((name) => findName(name, known) ?? name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw unknownName('unknown scenario', unknown, known, `${suite.path} has ${known.join(', ')}`);
  return { ...suite, scenarios: suite.scenarios.filter(({ name }) => names.length === 0 || names.includes(name)) };
}
