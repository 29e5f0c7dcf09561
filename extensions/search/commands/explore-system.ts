/** `hearsay explore --system`: runs random plans against a real system until the time budget is spent. */

import { availableParallelism } from 'node:os';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import type { ClusterName } from '../../../harness/app/cluster-registry.ts';
import { generateSeed, parseProfile } from '../../../harness/app/options/parse-options.ts';
import { checkPlacement, requestFor } from '../../../harness/app/options/plan-from-options.ts';
import { pickSubjectFlags } from '../../../harness/app/options/run-request.ts';
import { maxConcurrentClusters, type SystemSubject } from '../../../harness/app/subjects/subject.ts';
import { checkSupport } from '../../../harness/app/support/check-support.ts';
import { supportedOnThisMachine } from '../../../harness/app/support/sampled-faults.ts';
import { missingImage } from '../../../harness/app/support/support.ts';
import { resolveSystem } from '../../../harness/app/systems/real-system.ts';
import type { CliIo } from '../../../harness/cli/common/io.ts';
import { jsonLine } from '../../../harness/cli/common/json-output.ts';
import type { PlanCatalog } from '../../../harness/plan/check-plan.ts';
import { checkLoadSize } from '../../../harness/plan/make-plan.ts';
import type { Profile } from '../../../harness/plan/plan-request.ts';
import { refuseIfAny } from '../../../nemesis/contract/refusal.ts';
import { UnavailableError, UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { formatDuration, plural } from '../../../util/format.ts';
import { knownFailuresOf } from '../../systems/known-failures/match-known-failure.ts';
import { failureText } from '../explore/systems/failure-text.ts';
import { openSearchDirectory, profileOfSearch, writeFindings } from '../explore/systems/search-files.ts';
import { SystemSearchRunner } from '../explore/systems/search-runner.ts';
import { formatSearchProgress, searchExitCode, systemSearchSummary } from '../explore/systems/summary.ts';
import { generateSystemPlan, rescalePlan, type SystemSpace } from '../systems/generate-plan.ts';
import type { SystemSearchEnv } from '../systems/search-environment.ts';
import { searchSystem } from '../systems/search-system.ts';
import type { SystemSearchFlags } from './explore-system-flags.ts';
import { startSession } from './search-session.ts';

const DEFAULT_BUDGET_MS = 30 * 60_000;
/** Progress interval if the output is not a terminal. Roughly the duration of one run. */
const PROGRESS_INTERVAL_MS = 30_000;

/** Runs the search against `system`, the value of `--system`, and returns the exit code. */
export async function exploreSystem(system: string, flags: SystemSearchFlags, io: CliIo): Promise<number> {
  const resolved = await resolveSystem(system, pickSubjectFlags(flags));
  refuseIfAny(missingImage(resolved, flags.cluster));
  const { catalog } = resolved.registry;
  const cluster = flags.cluster ?? resolved.defaults.cluster;
  const largest = requestFor(resolved, { members: flags.members?.[1], time: flags.time?.[1], rate: flags.rate });
  checkPlacement({}, cluster, largest.nodes);
  checkLoadSize(largest, catalog);
  // Short timeouts allow several times as many plans per hour. Failures are then retried with the system's default
  // timeouts.
  const profile = (flags.profile && parseProfile(flags.profile)) ?? profileOfSearch(flags.out) ?? 'quick';
  const space = await searchSpaceOf(resolved, cluster, profile, flags);
  const budgetMs = flags.for ?? DEFAULT_BUDGET_MS;
  const concurrency = flags.parallel ?? maxConcurrentClusters(resolved, Math.max(2, availableParallelism()));
  const seed = flags.seed ?? generateSeed();
  const first = generateSystemPlan(space, `${seed}-1`, catalog);
  checkSupport(first, resolved, { backend: { cluster } });
  rejectFaultFreeSearch(space, seed, catalog);
  const description = await resolved.describe(first);
  const subject = { system: resolved.only.name, strict: flags.strict === true, cluster, product: description, profile };
  const searchDir = openSearchDirectory(flags.out, seed, subject, catalog.protocols);
  const { record } = searchDir;
  io.stderr.write(
    `seed ${record.seed}: ${record.runs === 0 ? '' : 'resuming with '}random plans for ${formatDuration(budgetMs)}, ` +
      `each about ${formatDuration(first.closing.healAtMs)}, up to ${plural(concurrency, 'cluster')} at a time\n${description}\n`,
  );
  const session = startSession(io, {
    logIntervalMs: PROGRESS_INTERVAL_MS,
    onInterrupt: () =>
      io.stderr.write('\ninterrupted: stopping the runs cleanly; press Ctrl-C again to stop immediately\n'),
  });
  const { signal, elapsedMs: spentMs } = session;
  const { elapsedMs: earlierMs, runs: earlierRuns } = record;
  const runner = new SystemSearchRunner({
    directory: searchDir,
    chosen: resolved,
    cluster,
    signal,
    expect: flags.expect,
  });
  let currentStep: string | undefined;
  const show = (): void => session.showProgress(() => formatSearchProgress(record, budgetMs - spentMs(), currentStep));
  const progressTimer = setInterval(show, 1000);
  const env: SystemSearchEnv = {
    maxClusters: concurrency,
    run: (plan, on) => runner.run(plan, on),
    drop: (run) => runner.drop(run),
    generate: (number) => generateSystemPlan(space, `${record.seed}-${number}`, catalog),
    atDefaults: (plan) =>
      profile === 'default' ? undefined : rescalePlan({ ...space, profile: 'default' }, plan, catalog),
    isOver(plan = first) {
      // Do not start a run that cannot finish in time, unless it is the first.
      const minRunMs = record.runs === earlierRuns ? 0 : plan.closing.healAtMs;
      return signal.aborted || spentMs() + minRunMs >= budgetMs;
    },
    onChange(_, step) {
      record.elapsedMs = earlierMs + spentMs();
      searchDir.save();
      currentStep = step;
      show();
    },
  };
  let problem: unknown;
  try {
    const abortReason = await searchSystem(env, record, flags.keepGoing === true);
    const hint = 'check that the machine has enough memory and CPU';
    if (abortReason !== undefined) problem = new UnavailableError('the search ended early', abortReason, hint);
  } catch (error) {
    problem = error;
  } finally {
    await runner.end();
    clearInterval(progressTimer);
    session[Symbol.dispose]();
  }
  if (record.runs === 0) {
    searchDir.abandon();
    if (problem !== undefined) throw problem;
    return exitCodeFor({ interrupted: signal.aborted, unknown: true });
  }
  const knownFailures = await knownFailuresOf(resolved.only.name);
  const directory = searchDir.path;
  const context = {
    directory,
    chosen: resolved,
    cluster,
    knownFailures,
    kinds: flags.faults?.kinds,
    description,
    profile,
  };
  searchDir.save();
  writeFindings(directory, record.finds, catalog.protocols, (finding, index) => failureText(finding, index, context));
  const exitCode = signal.aborted ? EXIT.interrupted : searchExitCode(record);
  const shownCode = problem instanceof UserError ? problem.exitCode : problem === undefined ? exitCode : EXIT.internal;
  (flags.json === true ? io.stderr : io.stdout).write(systemSearchSummary(record, context, shownCode));
  if (flags.json === true) io.stdout.write(jsonLine(record));
  // Thrown only now, so that findings from before the error are still reported.
  if (problem !== undefined) throw problem;
  return exitCode;
}

/** Number of plans sampled before a search to check that the requested faults occur at all. */
export const SAMPLED_PLANS = 20;

/**
 * Throws a UserError if the system supports none of the requested faults here, which would make every plan fault-free.
 */
export function rejectFaultFreeSearch(space: SystemSpace, seed: string, catalog: PlanCatalog): void {
  const { kinds = [] } = space;
  const plans = Array.from({ length: SAMPLED_PLANS }, (_, i) => generateSystemPlan(space, `${seed}-${i + 1}`, catalog));
  if (kinds.length === 0 || plans.some(({ faults }) => faults.length > 0)) return;
  const hint = 'choose others, or leave --faults out';
  throw new UserError(
    `${space.system.name} supports none of these faults on this backend`,
    `--faults ${kinds.join()}`,
    hint,
  );
}

async function searchSpaceOf(
  subject: SystemSubject,
  cluster: ClusterName,
  profile: Profile,
  flags: SystemSearchFlags,
): Promise<SystemSpace> {
  const { only: system, defaults } = subject;
  return {
    system,
    nodes: flags.members ?? [defaults.nodes, defaults.nodes],
    profile,
    overrides: flags.set ?? [],
    timeMs: flags.time,
    ratePerSecond: flags.rate,
    ...flags.faults,
    supports: await supportedOnThisMachine(subject, cluster),
  };
}
