/** `hearsay reproduce`: reproduces known failures of real systems, each with a control run that must pass. */

import { join } from 'node:path';
import type { Command } from '@commander-js/extra-typings';
import type { Plan } from '../../../domain/model/plan.ts';
import { worstExit } from '../../../domain/model/results/exit-code.ts';
import { hasViolation } from '../../../domain/model/verdict.ts';
import { type ClusterName, clustersFor, SYSTEMS_CLUSTER } from '../../../harness/app/cluster-registry.ts';
import { formatCommand } from '../../../harness/app/execution/artifacts.ts';
import { choice, integer } from '../../../harness/app/options/option-kinds.ts';
import { reworded, shared } from '../../../harness/app/options/run-options.ts';
import { openerOf } from '../../../harness/app/subjects/choose-subject.ts';
import { resolveSystem } from '../../../harness/app/systems/real-system.ts';
import { paragraphs } from '../../../harness/app/text/terminal-text.ts';
import { createOutDirectory, KEEP_RUNS_OPTION } from '../../../harness/cli/common/flags.ts';
import { addCommand, type CommandHelp, EXIT_HELP } from '../../../harness/cli/common/help.ts';
import type { CliIo, Finish } from '../../../harness/cli/common/io.ts';
import { jsonOutput } from '../../../harness/cli/common/json-output.ts';
import { createStepLogger } from '../../../harness/cli/common/progress.ts';
import { concurrencyOf } from '../../../harness/gates/runner/arm.ts';
import { runExperiment } from '../../../harness/gates/runner/experiment.ts';
import { UserError } from '../../../util/errors.ts';
import { listed } from '../../../util/format.ts';
import {
  type KnownFailure,
  knownFailureNames,
  longestSeconds,
  readKnownFailure,
  resolveFailureNames,
} from '../../systems/known-failures/known-failures.ts';
import {
  countRun,
  exitCodeOf,
  overview,
  type ReproductionCounts,
  type ReproductionResult,
  type ReproductionRunKind,
  RUN_KIND_LABELS,
  summaryOf,
} from '../reproduce/summary.ts';

const HELP: CommandHelp = {
  description: 'Reproduce a known failure of a real system, alongside a control run that must pass.',
  examples: [
    ['reproduce', 'list the known failures'],
    ['reproduce serf-alone-after-outage', 'run one, with its control'],
    ['reproduce redis', "run all of one system's, in turn"],
    ['reproduce serf-alone-after-outage --binary ~/build/serf --runs 2'],
    ['reproduce redis-slotless-masters --image valkey/valkey:9'],
  ],
  notes: {
    'Exit codes': [
      '0 reproduced at least once, and the control and the workaround always passed',
      '1 otherwise',
      '2 some runs are inconclusive',
      EXIT_HELP.usage,
      '69 the system cannot run here',
      EXIT_HELP.interrupted,
    ],
  },
};

const DEFAULT_RUNS = 5;
/** Runs per failure when all failures of a system are reproduced. */
const DEFAULT_RUNS_PER_FAILURE = 2;

const OPTIONS = {
  runs: integer(
    1,
    1000,
    `runs of the failure, and as many of its control (default: ${DEFAULT_RUNS}; ${DEFAULT_RUNS_PER_FAILURE} for a whole system)`,
  ),
  ...reworded({ binary: 'run this build of the system' }),
  cluster: choice(
    '<kind>',
    clustersFor('system', SYSTEMS_CLUSTER),
    `netns or docker (default: ${SYSTEMS_CLUSTER}; docker with --image)`,
  ),
  ...shared('image', 'parallel'),
  ...KEEP_RUNS_OPTION,
  ...shared('json'),
};

export function addReproduceCommand(program: Command, streams: CliIo, finish: Finish): void {
  addCommand(program, 'reproduce', HELP, OPTIONS)
    .argument('[name]', 'a known failure, or a system for all of its failures')
    .action(async (name, { json, ...options }) => {
      const { io, printJson } = jsonOutput(streams, json);
      if (name === undefined) {
        const [extra] = Object.keys(options);
        if (extra === undefined && json)
          return printJson({ failures: await Promise.all(knownFailureNames().map(listEntryOf)) });
        if (extra === undefined) return list(io);
        const hint = 'list the names with: hearsay reproduce';
        throw new UserError('this flag needs the name of a failure', `--${extra}`, hint);
      }
      const { runs } = options;
      const names = resolveFailureNames(name);
      const isSingle = names.length === 1;
      const { out } = options;
      if (!isSingle) createOutDirectory(out);
      const finished: ReproductionResult[] = [];
      for (const [index, failureName] of names.entries()) {
        const failure = await readKnownFailure(failureName);
        if (!isSingle) io.stdout.write(`${index === 0 ? '' : '\n'}${index + 1} of ${names.length}: ${failureName}\n`);
        const overrides = {
          runs: runs ?? (isSingle ? DEFAULT_RUNS : DEFAULT_RUNS_PER_FAILURE),
          out: out === undefined || isSingle ? out : join(out, failureName),
        };
        const counts = await reproduce(failure, { ...options, ...overrides }, io);
        io.stdout.write(summaryOf(failure, counts));
        finished.push({ failure, counts });
        if (counts.interrupted) break;
      }
      if (!isSingle) io.stdout.write(`\n${overview(finished)}`);
      const exitCode = worstExit(finished.map(({ counts }) => exitCodeOf(counts)));
      printJson({ failures: finished.map(resultJsonOf), exitCode });
      finish(exitCode);
    });
}

async function listEntryOf(name: string) {
  const { title, property, upstream, remedy } = await readKnownFailure(name);
  return { name, title, property, upstream, workaround: remedy.text };
}

function resultJsonOf({ failure: { name, property }, counts }: ReproductionResult) {
  const tally = ({ broken, held, unknown }: ReproductionCounts['plan']) => ({ violated: broken, held, unknown });
  const runs = { failure: tally(counts.plan), control: tally(counts.control), workaround: tally(counts.remedy) };
  return { name, property, runs, interrupted: counts.interrupted, exitCode: exitCodeOf(counts) };
}

interface ReproduceOptions {
  readonly runs: number;
  readonly parallel?: number | undefined;
  readonly binary?: string | undefined;
  readonly image?: string | undefined;
  readonly cluster?: ClusterName | undefined;
  /** A new directory for the runs. If undefined, they are discarded. */
  readonly out?: string | undefined;
}

async function reproduce(failure: KnownFailure, options: ReproduceOptions, io: CliIo): Promise<ReproductionCounts> {
  const { runs, parallel, binary, image, out } = options;
  const { plan, control, remedy: workaround } = failure;
  // Strict mode checks properties even outside the system's fault model, where the documented failures lie, and so do
  // many control runs. It would also wait minutes for departed members to be forgotten, which only a failure of
  // `ghosts` needs.
  const keepsRetention = failure.property !== 'ghosts';
  const subject = await resolveSystem(plan.channels[0]?.protocol ?? '', {
    binary,
    image,
    strict: true,
    keepsRetention,
  });
  const placement = { cluster: options.cluster ?? subject.defaults.cluster, subject };
  // Fail before any output if the plan cannot run on this backend.
  await openerOf(plan, placement.cluster, subject);
  const outDir = createOutDirectory(out);
  const plans = { plan, control, ...(workaround.plan && { remedy: workaround.plan }) };
  const variants = Object.entries(plans) as [ReproductionRunKind, Plan][];
  // Running the failing plan, its control and any workaround concurrently halves the time, and load on the machine
  // affects them equally.
  const concurrency = concurrencyOf(placement, parallel);
  io.stdout.write(
    paragraphs(
      failure.title,
      failure.note,
      `seen in: ${failure.seenIn}`,
      `upstream: ${failure.upstream}`,
      `${await subject.describe(plan)}`,
      `control: ${failure.controlIs}`,
      `workaround: ${workaround.text}`,
      `each run lasts up to ${longestSeconds(failure)} s; ${listed(variants.map(([kind]) => RUN_KIND_LABELS[kind]))} run ${concurrency > 1 ? 'in parallel' : 'sequentially'}`,
    ),
  );
  const zeroCounts = () => ({ broken: 0, held: 0, unknown: 0 });
  const counts = { plan: zeroCounts(), control: zeroCounts(), remedy: zeroCounts() };
  const log = (line: string): void => void io.stderr.write(`  ${line}\n`);
  const arms = variants.map(([kind, planned]) => {
    const labelOf = (run: number) => `${RUN_KIND_LABELS[kind]} ${run}`;
    return {
      kind,
      target: placement,
      planOf: () => planned,
      directoryOf: (run: number) => outDir && join(outDir.path, `${kind === 'plan' ? 'failure' : kind}-${run}`),
      labelOf,
      progressOf: (run: number) => createStepLogger((step) => log(`${labelOf(run)}: ${step}`)),
    };
  });
  const outcome = await runExperiment({
    arms,
    runs,
    parallel,
    output: outDir,
    log,
    measure: ({ verdict }) => verdict,
    isConclusive: ({ properties }) => hasViolation(properties, failure.property),
    onRound(results, run) {
      const lines = results.map(({ arm: { kind }, result }) => `  ${countRun(counts, kind, failure, result)}`);
      io.stdout.write(paragraphs(`run ${run} of ${runs}`, ...lines));
    },
  });
  return { ...counts, interrupted: outcome === 'interrupted' };
}

async function list(io: CliIo): Promise<void> {
  for (const name of knownFailureNames()) {
    const failure = await readKnownFailure(name);
    const details = `${failure.upstream.split(':')[0]}; at most ${Math.ceil(longestSeconds(failure) / 60)} min per run`;
    io.stdout.write(paragraphs(name, `  ${failure.title} (${details})`, `  workaround: ${failure.remedy.text}`));
  }
  const [one, all] = [formatCommand('reproduce NAME'), formatCommand('reproduce redis')];
  io.stdout.write(`\nrun one, with its control: ${one}\nrun all of one system: ${all}\n`);
}
