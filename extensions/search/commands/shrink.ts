/**
 * `hearsay shrink`: reduces a plan to the smallest found that violates the same property, and reruns it for a report
 * with a diagram.
 */

import { dirname, join } from 'node:path';
import type { Command } from '@commander-js/extra-typings';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { withMaskedSettings } from '../../../domain/model/plans/masked-settings.ts';
import { definitionOf, type PropertyName, uncheckedName } from '../../../domain/model/properties/catalogue.ts';
import type { PropertyResult, RunVerdict } from '../../../domain/model/verdict.ts';
import { HEARSAY_VERSION } from '../../../domain/model/version.ts';
import { isSameForm, withExpectedFailures } from '../../../domain/slo/expected-failures.ts';
import { type ClusterName, parseCluster } from '../../../harness/app/cluster-registry.ts';
import { createArtifactWriters } from '../../../harness/app/execution/artifacts.ts';
import { executePlan } from '../../../harness/app/execution/execute.ts';
import type { OutputDirectory } from '../../../harness/app/execution/files.ts';
import { createRunDirectory } from '../../../harness/app/execution/run-directory.ts';
import { recordMessages } from '../../../harness/app/explain/violation-context.ts';
import { choice, duration, integer, parsed } from '../../../harness/app/options/option-kinds.ts';
import { parseProperty } from '../../../harness/app/options/parse-property.ts';
import { reworded, shared } from '../../../harness/app/options/run-options.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { protocolSubject } from '../../../harness/app/subjects/protocols.ts';
import type { Subject } from '../../../harness/app/subjects/subject.ts';
import { caveatText } from '../../../harness/app/text/caveat-lines.ts';
import { paragraphs } from '../../../harness/app/text/terminal-text.ts';
import { replay } from '../../../harness/cli/commands/replay.ts';
import { ADAPTER_OPTION } from '../../../harness/cli/common/flags.ts';
import { addCommand, type CommandHelp } from '../../../harness/cli/common/help.ts';
import type { CliIo, Finish } from '../../../harness/cli/common/io.ts';
import { jsonLine } from '../../../harness/cli/common/json-output.ts';
import { createOpenSim } from '../../../harness/clusters/sim/sim.ts';
import { removeFile } from '../../../harness/host/directories.ts';
import { runAndStore } from '../../../harness/run/run-and-store.ts';
import { FILES, writeAtomically } from '../../../harness/run/store/store.ts';
import { createMemberLog } from '../../../harness/subjects/member-log.ts';
import { rerunIfStalledAsync } from '../../../harness/subjects/watchdog/watchdog.ts';
import { describePlan, type SpaceTimeInput } from '../../../reports/space-time/diagram.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { formatDuration, plural } from '../../../util/format.ts';
import { shrink } from '../shrink/shrink.ts';
import { shrinkReal } from './shrink-real.ts';
import { expectationsBeside, type ShrinkTargetFlags, shrinkTarget } from './shrink-target.ts';

const HELP: CommandHelp = {
  description:
    'Reduce a failing plan to the few faults and operations that still violate the property. Prints the plan, a report, and the command that replays it. Protocols, programs and Go services are shrunk in the simulator. Other systems run on real clusters, where only faults are removed, and the result is also printed as steps.',
  examples: [
    ['shrink runs/latest'],
    ['shrink found/convergence-1.plan.json --property convergence --out small'],
    ['shrink found/broadcast-safety-2.plan.json --witness Totality:'],
    ['shrink runs/latest --confirm-on local'],
    ['shrink runs/latest --system ./my-service.mjs --cluster netns'],
  ],
  notes: { 'Exit codes': ['0 shrunk', '64 usage error, or the plan violates nothing'] },
};

const OPTIONS = {
  ...reworded({ program: 'the program, if the plan runs one' }),
  ...ADAPTER_OPTION,
  cluster: choice(
    '<kind>',
    ['sim', 'netns', 'docker'],
    'sim, or for a system netns or docker (default: sim for what runs there)',
  ),
  ...reworded({ dockerHost: 'the Docker engine (default: as docker)' }),
  ...shared('image', 'binary', 'strict'),
  ...reworded({ upgradeTo: "the new build, if a system's plan upgrades to another; in sim, its Go source" }),
  property: parsed('<name>', parseProperty, 'the property that must stay violated (default: the first one)'),
  witness: parsed('<text>', parseWitness, 'text that the violation must contain, such as "Totality:"'),
  maxRuns: integer(1, 10_000_000, 'maximum runs (default: 5000 in the simulator)'),
  for: duration(
    { min: 1000 },
    'stop after this time, with the smallest plan so far (default: 2m, or no limit with --max-runs; 30m on a real cluster)',
  ),
  ...reworded({ out: 'output directory (default: runs/TIME-SEED)' }),
  confirmOn: parsed('<cluster>', parseCluster, 'the result must also fail on this backend: local or netns'),
  ...shared('json'),
};

export function addShrinkCommand(program: Command, io: CliIo, finish: Finish, loaded: ProtocolSet): void {
  addCommand(program, 'shrink', HELP, OPTIONS)
    .argument('<plan>', 'a plan file, a file in corpus/, or the directory of a run')
    .action(async (path, options) => {
      if (await shrinkReal(path, options, loaded, io)) return finish(EXIT.ok);
      if ((options.image ?? options.dockerHost) !== undefined)
        throw new UserError('--image and --docker-host need a system on docker', undefined, 'add --cluster docker');
      const expect = await expectationsBeside(path);
      if (expect !== undefined) io.stderr.write('note: the expected failures of the search do not count\n');
      const target = await shrinkTarget(path, { ...options, expect }, loaded);
      const { plan, property: fileProperty, bug, violations, subject } = target;
      const realSubject = options.confirmOn === undefined ? subject : await target.realSubject();
      const found = [...new Set(violations.map(({ name }) => name))];
      const named = options.property ?? fileProperty;
      // A lost or wrong write is more informative than a failure to converge.
      const property =
        named !== undefined
          ? uncheckedName(named)
          : (found.find((name) => definitionOf(name).checks === 'writes') ?? found[0]);
      if (property === undefined || !found.includes(property)) {
        const also = found.length === 0 ? '' : `; it violates ${found.join(', ')}`;
        throw new UserError(
          `the plan does not violate ${property ?? 'any property'} in the simulator${also}`,
          path,
          bug === undefined
            ? 'repeat it on the cluster where it failed: hearsay replay PLAN --cluster local'
            : `its file notes that it fails only with the seeded bug ${bug}, which only tests can enable`,
        );
      }
      const isRequested = ({ name, witness, reason }: PropertyResult): boolean =>
        name === property && (witness?.summary ?? reason).includes(options.witness ?? '');
      const original = violations.find(isRequested);
      if (original === undefined) {
        const violation = violations.find(({ name }) => name === property);
        const hint = `the violation is: ${violation?.witness?.summary ?? violation?.reason}`;
        throw new UserError(`no violation of ${property} contains the --witness text`, options.witness, hint);
      }
      const isTargetViolation = (each: PropertyResult): boolean =>
        isRequested(each) && (expect === undefined || isSameForm(original, each));
      // Runs end early only if that does not hide the violation.
      const isFull = !target.violationsBy(plan, false).some(isTargetViolation);
      // Validate the directory up front, but create it only once there is a plan to store: shrinking blocks the event
      // loop, so Ctrl-C ends the process without any cleanup.
      createRunDirectory(options.out, plan.seed, new Date()).discard();
      let outDir: OutputDirectory | undefined;
      const savePlan = (smaller: Plan): string => {
        outDir ??= createRunDirectory(options.out, plan.seed, new Date());
        const path = join(outDir.path, FILES.plan);
        writeAtomically(path, `${JSON.stringify(smaller, withMaskedSettings, 1)}\n`);
        return path;
      };
      try {
        const stream = options.json === true ? io.stderr : io.stdout;
        stream.write(`${property}: ${describeSize(plan)}\n`);
        const steps: Plan[] = [plan];
        const timeoutMs =
          options.for ?? (options.maxRuns === undefined ? DEFAULT_TIMEOUT_MS : Number.POSITIVE_INFINITY);
        const endAt = performance.now() + timeoutMs;
        const maxRuns = options.maxRuns ?? 5000;
        const shrunk = shrink({
          plan,
          fails: (candidate) => target.violationsBy(candidate, isFull).some(isTargetViolation),
          ...target.options,
          maxRuns,
          isOver: () => performance.now() >= endAt,
          onStep: (step) => {
            steps.push(step.plan);
            const isFirst = outDir === undefined;
            const path = savePlan(step.plan);
            stream.write(`run ${step.runs}, ${step.what}: ${describeSize(step.plan)}\n`);
            if (isFirst) stream.write(`(the smallest plan so far is in ${path}; it survives Ctrl-C)\n`);
          },
        });
        const realCluster = options.confirmOn;
        const confirmed =
          realCluster &&
          (await smallestReproducing(steps, { property, cluster: realCluster, subject: realSubject, endAt }, stream));
        const smallest = confirmed?.plan ?? shrunk.plan;
        const planPath = savePlan(smallest);
        const cluster = confirmed === undefined ? 'sim' : (realCluster ?? 'sim');
        const { protocols } = subject;
        if (protocols !== undefined)
          await rerunIfStalledAsync(() => storeRun(smallest, property, planPath, protocols, expect));
        else {
          removeFile(planPath);
          const signal = new AbortController().signal;
          await executePlan({ plan: smallest, cluster: 'sim', subject, directory: outDir as OutputDirectory, signal });
        }
        const stopReason = shrunk.minimal
          ? 'no smaller plan fails'
          : shrunk.runs >= maxRuns
            ? 'run limit reached; raise --max-runs'
            : `timed out after ${formatDuration(timeoutMs)}; raise --for`;
        stream.write('\n');
        if (realCluster !== undefined) {
          const whyNot =
            performance.now() >= endAt ? 'was not violated before the timeout' : 'was not violated at any size tested';
          const frequency =
            confirmed === undefined ? whyNot : `was violated in ${confirmed.times} of ${CONFIRM_RUNS} runs`;
          stream.write(`on ${realCluster}, ${property} ${frequency}\n`);
        }
        for (const sentence of describePlan(smallest)) stream.write(paragraphs(`  ${sentence}`));
        if (protocols !== undefined) stream.write(caveatText(smallest, protocols));
        stream.write(`plan: ${planPath}\nreport: ${join(dirname(planPath), FILES.report)}\n`);
        for (const [label, command] of Object.entries(target.commands(smallest, planPath, property, cluster)))
          stream.write(`${label}: ${command}\n`);
        stream.write(`shrunk: ${property}, after ${plural(shrunk.runs, 'run')}; ${stopReason}\n`);
        if (options.json === true) {
          const { runs, minimal } = shrunk;
          io.stdout.write(jsonLine({ property, runs, minimal, plan: smallest }));
        }
      } catch (error) {
        // Leave no incomplete result.
        outDir?.discard();
        throw error;
      }
      finish(EXIT.ok);
    });
}

/** Runs of each candidate on a real cluster. */
const CONFIRM_RUNS = 5;

interface ShrinkConfirmation {
  readonly property: PropertyName;
  readonly cluster: ClusterName | 'auto';
  readonly subject: Subject;
  /** Deadline on the `performance.now()` clock. */
  readonly endAt: number;
}

/**
 * Returns the smallest shrink step that reproduces on a real cluster, searching back from the last step with doubling
 * strides.
 */
async function smallestReproducing(
  steps: readonly Plan[],
  { property, cluster, subject, endAt }: ShrinkConfirmation,
  stream: { write(text: string): unknown },
): Promise<{ readonly plan: Plan; readonly times: number } | undefined> {
  if (cluster === 'auto')
    throw new UserError(
      '--confirm-on needs the name of a cluster',
      cluster,
      'use --confirm-on local or --confirm-on netns',
    );
  for (let stepsBack = 1; stepsBack < 2 * steps.length && performance.now() < endAt; stepsBack *= 2) {
    const plan = steps[Math.max(0, steps.length - stepsBack)];
    if (plan === undefined) return undefined;
    stream.write(`${describeSize(plan)} on ${cluster}:\n`);
    const request = { cluster, subject, runs: CONFIRM_RUNS, property };
    const { reproduced, interrupted } = await replay(plan, request, (text) => void stream.write(`  ${text}`));
    if (reproduced > 0) return { plan, times: reproduced };
    if (interrupted || stepsBack >= steps.length) return undefined;
  }
  return undefined;
}

function parseWitness(text: string): string {
  if (text.trim() === '')
    throw new UserError('--witness is empty', undefined, 'give text from the violation, or leave the flag out');
  return text;
}

/**
 * A timing-sensitive failure may vanish when almost any part of a long plan is removed; thousands of slow runs then
 * gain little.
 */
const DEFAULT_TIMEOUT_MS = 120_000;

function describeSize(plan: Plan): string {
  return [
    plural(plan.channels.length, 'protocol'),
    plural(plan.members.length, 'member'),
    plural(plan.faults.length, 'fault'),
    plural(plan.operations.length, 'operation'),
    `${plan.closing.healAtMs / 1000} s`,
  ].join(', ');
}

/** Reruns the plan as a regular stored run, and adds a space-time diagram of its messages to the report. */
async function storeRun(
  plan: Plan,
  name: string,
  planPath: string,
  protocols: ProtocolSet,
  expect: ShrinkTargetFlags['expect'],
): Promise<void> {
  const lines: HistoryLine[] = [];
  const { messages, tap } = recordMessages();
  const diagramInput = (verdict: RunVerdict): SpaceTimeInput => {
    const { properties } = withExpectedFailures(verdict, plan, expect);
    const property = properties.find((found) => found.name === name && found.verdict === 'invalid');
    if (property === undefined) throw new Error(`the shrunk plan does not violate ${name}`);
    return { plan, property, messages, lines };
  };
  // The run needs an empty directory and rewrites the same plan. `force`: the file is already gone on a rerun after a
  // stall.
  removeFile(planPath);
  await runAndStore({
    plan,
    cluster: 'sim',
    open: createOpenSim(protocols.byName, { tap, createLogger: createMemberLog }),
    deps: protocols.analyzerDeps,
    store: await createArtifactWriters([], {
      onLine: (line) => lines.push(line),
      diagram: diagramInput,
      subject: protocolSubject(protocols),
    }),
    runDirectory: dirname(planPath),
    version: HEARSAY_VERSION,
  });
}
