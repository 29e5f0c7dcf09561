import { join } from 'node:path';
import type { Command } from '@commander-js/extra-typings';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { duration, integer, parsed, text, toggle } from '../../../harness/app/options/option-kinds.ts';
import { listOf } from '../../../harness/app/options/parse-options.ts';
import { reworded, shared } from '../../../harness/app/options/run-options.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { canonicalSystemName } from '../../../harness/app/subjects/builtin-systems.ts';
import { resultLine } from '../../../harness/app/text/terminal-text.ts';
import { addCommand, type CommandHelp, EXIT_HELP } from '../../../harness/cli/common/help.ts';
import type { CliIo, Finish } from '../../../harness/cli/common/io.ts';
import { jsonOutput } from '../../../harness/cli/common/json-output.ts';
import { sanitize } from '../../../reports/html.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import { type ContenderSetup, cellsOf, storedRuns } from '../benchmark/cells.ts';
import { buildsToCompare } from '../benchmark/compare-builds.ts';
import { resolveSetup } from '../benchmark/contender-setup.ts';
import { readContenders, readScenarios, storeDefinitions } from '../benchmark/corpus.ts';
import type { Contender } from '../benchmark/definitions.ts';
import { readResults } from '../benchmark/results.ts';
import { runBenchmark } from '../benchmark/run-benchmark.ts';
import { showBenchmark } from '../benchmark/show-benchmark.ts';
import { recordsOf } from '../benchmark/tables.ts';

const DEFAULTS = { runs: 10, out: join('runs', 'benchmark') } as const;

const HELP: CommandHelp = {
  description:
    'Inject the same faults into every installed system, and compare failure detection, false positives, recovery and bandwidth.',
  examples: [
    ['benchmark', 'all installed systems, the five main cases'],
    ['benchmark --system serf,consul --for 1h', 'the same command resumes it'],
    ['benchmark --cases tradeoff,idle', 'detection time against false positives'],
    ['benchmark --system redis --binary valkey-server --baseline-binary redis-server'],
  ],
  notes: {
    'Exit codes': [
      '0 all runs are complete',
      '2 some are missing',
      EXIT_HELP.usage,
      '69 no system can run here',
      EXIT_HELP.interrupted,
    ],
  },
};

const OPTIONS = {
  system: parsed(
    '<names>',
    listOf('--system', canonicalSystemName),
    'systems to test (default: all that are installed)',
  ),
  cases: parsed(
    '<names>',
    listOf('--cases', String),
    'fault cases, or files with your own (default: tradeoff, death, leader-death, halves, idle)',
  ),
  runs: integer(1, 1000, `runs per system and case (default: ${DEFAULTS.runs})`),
  for: duration({ min: 1000 }, 'start no run after this time (default: no limit)'),
  ...shared('parallel'),
  baselineBinary: text('<file>', 'compare two builds of one system; this is the older one'),
  ...reworded({ binary: 'the newer build (default: the installed one)' }),
  defaultOnly: toggle('skip the runs with other than default settings'),
  ...reworded({ out: `output directory; an existing one is resumed (default: ${DEFAULTS.out})` }),
  ...shared('json'),
};

export function addBenchmarkCommand(program: Command, streams: CliIo, finish: Finish, protocols: ProtocolSet): void {
  addCommand(program, 'benchmark', HELP, OPTIONS).action(async (options) => {
    const { io, printJson } = jsonOutput(streams, options.json);
    const { out = DEFAULTS.out, runs = DEFAULTS.runs, parallel } = options;
    const budgetMs = options.for ?? Number.POSITIVE_INFINITY;
    if (options.binary !== undefined && options.baselineBinary === undefined) {
      throw new UserError('--binary needs --baseline-binary', options.binary, 'add the program to compare it with');
    }
    const log = (line: string): void => void io.stderr.write(`${sanitize(line)}\n`);
    const scenarios = await readScenarios(options.cases, { out, log });
    const chosen = options.system && (await readContenders(options.system, { out, log }));
    const builds =
      options.baselineBinary === undefined
        ? undefined
        : buildsToCompare(chosen, options.baselineBinary, options.binary);
    const contenders = builds ?? chosen ?? (await readContenders(undefined, { out, log }));
    const setups = new Map<Contender, ContenderSetup>();
    const unavailable: string[] = [];
    for (const contender of contenders) {
      const setup = await resolveSetup(contender, protocols);
      if (typeof setup === 'string') unavailable.push(`${contender.title}: ${setup}`);
      else setups.set(contender, setup);
    }
    if (builds !== undefined && unavailable.length > 0) {
      const hint = 'check --binary and --baseline-binary';
      throw new UserError('a build cannot run here', unavailable[0], hint, EXIT.unavailable);
    }
    for (const line of unavailable) log(`skipped: ${line}`);
    if (setups.size === 0) {
      const hint = 'install one, such as: apt-get install serf';
      throw new UserError('no system can run here', undefined, hint, EXIT.unavailable);
    }
    const cells = cellsOf([...setups.keys()], scenarios).filter(
      ({ column }) => column === 'default' || options.defaultOnly !== true,
    );
    if (cells.length === 0) {
      const hint = 'choose another case, or name the role under "roles" in the system\'s file';
      throw new UserError('the faults target a leader, which none of these systems has', options.cases?.join(), hint);
    }
    log(`${plural(setups.size, 'system')}, ${plural(scenarios.length, 'case')}, ${plural(runs, 'run')} of each`);
    storeDefinitions(out, 'scenarios', scenarios);
    storeDefinitions(out, 'systems', [...setups.keys()]);
    const outcome = await runBenchmark({ cells, setups, runs, budgetMs, parallel, out, log });
    io.stdout.write(await showBenchmark(out, { absent: unavailable, pair: builds }));
    const isComplete = cells.every((cell) => storedRuns(out, cell).length >= runs);
    const exitCode = exitCodeFor({ interrupted: outcome === 'interrupted', unknown: !isComplete });
    const stored = cells.reduce((sum, cell) => sum + Math.min(runs, storedRuns(out, cell).length), 0);
    const invalid = cells
      .flatMap((cell) => storedRuns(out, cell))
      .filter(({ verdict }) => verdict === 'invalid').length;
    const reason = `${stored} of ${plural(cells.length * runs, 'run')}${invalid === 0 ? '' : `, ${invalid} invalid`};`;
    io.stdout.write(`${resultLine(exitCode, reason, isComplete ? 'complete' : 'incomplete')}\n`);
    if (options.json)
      printJson({ directory: out, runs: recordsOf(await readResults(out, cells)), unavailable, exitCode });
    finish(exitCode);
  });
}
