/** `hearsay shrink` for a real system: the triage of `explore --system`, applied to a given plan. */
import { availableParallelism } from 'node:os';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import type { HistoryLine } from '../../../domain/model/history.ts';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { executedPlan, isDecision } from '../../../domain/model/plans/executed-plan.ts';
import type { PropertyName } from '../../../domain/model/properties/catalogue.ts';
import { causesFirst } from '../../../domain/model/results/harm.ts';
import { repeatCommand } from '../../../harness/app/execution/artifacts.ts';
import { createRunDirectory } from '../../../harness/app/execution/run-directory.ts';
import { parseProperty } from '../../../harness/app/options/parse-property.ts';
import { resolvePlacement } from '../../../harness/app/options/plan-from-options.ts';
import { withUpgrade } from '../../../harness/app/options/plan-upgrade.ts';
import { readPlanOrRun } from '../../../harness/app/options/read-plan-argument.ts';
import { type ParsedOptions, toRunRequest } from '../../../harness/app/options/run-request.ts';
import type { ProtocolSet } from '../../../harness/app/protocol-registry.ts';
import { isAdapter } from '../../../harness/app/subjects/builtin-systems.ts';
import { subjectOfRequest } from '../../../harness/app/subjects/request-subject.ts';
import { maxConcurrentClusters, type SystemSubject } from '../../../harness/app/subjects/subject.ts';
import { checkSupport } from '../../../harness/app/support/check-support.ts';
import { paragraphs } from '../../../harness/app/text/terminal-text.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { jsonLine } from '../../../harness/cli/common/json-output.ts';
import { trapInterrupt } from '../../../harness/host/interrupt.ts';
import { readText } from '../../../harness/host/process-stat.ts';
import { AdaptiveLimiter } from '../../../harness/run/adaptive-limiter.ts';
import { readHistory } from '../../../harness/run/store/history-file.ts';
import { FILES, writeAtomically } from '../../../harness/run/store/store.ts';
import { attempt } from '../../../util/attempt.ts';
import { InterruptedError, UserError } from '../../../util/errors.ts';
import { formatDuration, plural } from '../../../util/format.ts';
import { SystemSearchRunner } from '../explore/systems/search-runner.ts';
import { rateText } from '../explore/systems/summary.ts';
import { faultsAsSteps } from '../shrink/faults-as-steps.ts';
import { violatedIn } from '../systems/outcome.ts';
import { emptyRecord, type SearchFinding } from '../systems/search-record.ts';
import { type TriageContext, triage } from '../systems/triage.ts';

const DEFAULT_BUDGET_MS = 30 * 60_000;

type Flags = Pick<ParsedOptions, 'system' | 'program' | 'cluster' | 'out' | 'json'> & {
  readonly property?: PropertyName | undefined;
  readonly for?: number | undefined;
  readonly maxRuns?: number | undefined;
  readonly witness?: string | undefined;
  readonly confirmOn?: string | undefined;
};

/** Resolves to false, having done nothing, if the plan is one for the simulator. */
export async function shrinkReal(path: string, flags: Flags, loaded: ProtocolSet, io: CliIo): Promise<boolean> {
  if (flags.cluster === 'sim' || flags.program !== undefined) return false;
  const request = toRunRequest({ ...flags, plan: path });
  // `--binary` may name Go source, which only the simulator takes.
  const named = await subjectOfRequest(toRunRequest({ system: flags.system, plan: path }), loaded);
  const { only } = named;
  if (flags.cluster === undefined && (!isAdapter(only) || only.go !== undefined)) return false;
  if (!isAdapter(only)) {
    // This asks for the adapter, if the plan needs one.
    await readPlanOrRun(path, named.registry.catalog);
    const hint = 'use --confirm-on instead of --cluster';
    throw new UserError('only a system can be shrunk on a real cluster', flags.cluster, hint);
  }
  const unused = flags.witness === undefined ? flags.confirmOn && '--confirm-on' : '--witness';
  if (unused) throw new UserError('this flag needs the simulator', unused, 'leave it out');
  const subject = (await subjectOfRequest(request, loaded)) as SystemSubject;
  const read = await readPlanOrRun(path, subject.registry.catalog);
  const plan = withUpgrade(read.plan, subject);
  const property = flags.property ?? storedProperty(path, read.property);
  checkSupport(plan, subject, request);
  const log = (line: string): void => void io.stderr.write(`${line}\n`);
  const { cluster, dockerHosts } = await resolvePlacement(subject, request.backend, plan.members.length, log);

  const budgetMs = flags.for ?? DEFAULT_BUDGET_MS;
  const [endAt, record] = [performance.now() + budgetMs, emptyRecord(plan.seed)];
  const out = createRunDirectory(flags.out, plan.seed, new Date());
  const { signal, end } = trapInterrupt(() => log('\ninterrupted: stopping the runs cleanly'));
  let runs = 0;
  const directory = { newRun: () => join(out.path, 'runs', String(++runs)) };
  const runner = new SystemSearchRunner({ directory, chosen: subject, cluster, dockerHosts, signal });
  const maxClusters = maxConcurrentClusters(subject, Math.max(2, availableParallelism()));
  const env: TriageContext['env'] = {
    maxClusters,
    run: (each, mode) => runner.run(each, mode),
    drop: (run) => runner.drop(run),
    isOver: () => signal.aborted || performance.now() >= endAt || runs >= (flags.maxRuns ?? Infinity),
    onChange: (_, step) => log(step ?? ''),
  };
  log(`${property}: ${plural(plan.faults.length, 'fault')}, on ${cluster} for at most ${formatDuration(budgetMs)}`);
  const seen = { summary: '', runDir: null, fromMs: 0, untilMs: 0 };
  const given: SearchFinding = { property, drawn: 0, plan, rate: { broken: 0, runs: 0 }, state: 'new', count: 1, seen };
  let found: SearchFinding;
  try {
    found = await triage(given, { env, record, limiter: new AdaptiveLimiter(maxClusters) });
    if (found.seen.runDir === null) throw signal.aborted ? new InterruptedError() : notReproduced(found, path);
  } catch (error) {
    out.discard();
    throw error;
  } finally {
    end();
  }

  const planPath = join(out.path, FILES.plan);
  writeAtomically(planPath, planText(found.plan));
  const runDir = found.seen.runDir as string;
  const steps = faultsAsSteps(executedIn(runDir, found.plan).faults);
  const minimal = found.state === 'sure';
  const why = minimal
    ? 'each is needed'
    : signal.aborted
      ? 'interrupted'
      : 'out of time or runs; raise --for or --max-runs';
  const lines = [
    `\n${paragraphs(found.seen.summary, rateText(found))}`,
    Array.isArray(steps)
      ? `For a scenario of hearsay.yaml, with the options of the run:\n\n${stepsText(steps)}`
      : paragraphs(
          `No step expresses ${steps.id}. For a scenario of hearsay.yaml, commit the plan, and name it with the key plan.`,
        ),
    `plan: ${planPath}`,
    `report: ${join(runDir, FILES.report)}`,
    `replay: ${repeatCommand(out.path, cluster, subject)}`,
    `shrunk: ${property}, to ${found.plan.faults.length} of ${plural(plan.faults.length, 'fault')}, after ${plural(record.runs, 'run')}; ${why}`,
  ];
  (flags.json ? io.stderr : io.stdout).write(`${lines.join('\n')}\n`);
  const written = Array.isArray(steps) ? steps : null;
  if (flags.json) io.stdout.write(jsonLine({ property, runs: record.runs, minimal, plan: found.plan, steps: written }));
  return true;
}

export const stepsText = (steps: readonly unknown[]): string =>
  `    steps:\n${steps.map((step) => `      - ${stringify(step, { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0, aliasDuplicateObjects: false })}`).join('')}`;

function executedIn(runDir: string, plan: Plan): Plan {
  const decisions: HistoryLine[] = [];
  readHistory(join(runDir, FILES.history), (line) => void (isDecision(line) && decisions.push(line)), {});
  return executedPlan(plan, decisions);
}

/** Returns the property that the plan's file names, or else the first violation of the run beside it. */
function storedProperty(path: string, named: string | undefined): PropertyName {
  const text = [path, dirname(path)].map((directory) => readText(join(directory, FILES.verdict))).find(Boolean);
  const name = named ?? attempt(() => causesFirst(violatedIn(JSON.parse(text ?? '')))[0]?.name);
  if (name !== undefined) return parseProperty(String(name), `property in ${path}`);
  throw new UserError('no run beside the plan has a violation', path, 'name the property with --property');
}

function notReproduced({ property, rate }: SearchFinding, path: string): UserError {
  const hint = 'count how often it fails with hearsay replay --runs 30, or raise --for';
  return new UserError(`the plan did not violate ${property} in ${plural(rate.runs, 'run')}`, path, hint);
}
