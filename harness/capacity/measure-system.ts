/** `hearsay capacity --system`: measures real clusters, resuming from the runs in `--out`. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { WRITE_METRICS } from '../../domain/facts/metrics/dissemination.ts';
import { uplinkByMember } from '../../domain/model/plans/network.ts';
import { OVERLOADED } from '../../domain/model/recorded/overload.ts';
import { isConfigCaveat } from '../../domain/model/systems/omitted-keys.ts';
import { InterruptedError, UnavailableError, UserError } from '../../util/errors.ts';
import { plural } from '../../util/format.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import { bytesText } from '../../util/units.ts';
import type { ClusterName } from '../app/cluster-registry.ts';
import { createOutputDirectory, fileError, writeOutputFiles } from '../app/execution/files.ts';
import { publishDirectory } from '../app/execution/latest-link.ts';
import { defaultRunDirectory } from '../app/execution/run-directory.ts';
import { generateSeed } from '../app/options/parse-options.ts';
import { resolvePlacement } from '../app/options/plan-from-options.ts';
import { loadSystemConfig } from '../app/options/system-config.ts';
import { checkSupport } from '../app/support/check-support.ts';
import { resolveSystem } from '../app/systems/real-system.ts';
import { storedCaveats } from '../app/text/caveat-lines.ts';
import { writeAllAtomically } from '../run/store/store.ts';
import { type CatchUp, catchUpKeys } from './catch-up.ts';
import type { Stop } from './design.ts';
import { filesOfNewDirectory, type ReadOnlyDirectory, readOnlyDirectoryAt, storedSeedIn } from './directory.ts';
import { Estimates } from './estimates.ts';
import { figureOf } from './largest-cluster.ts';
import { loadOf, pointText, roundTo } from './load.ts';
import { isHostLimit } from './load-limit.ts';
import { type CapacityOptions, requestOf, slosOf, withSystemLoad } from './options.ts';
import { Progress } from './progress.ts';
import { findRate, searchedSpec, USUAL_SEARCH_RUNS } from './rate-search.ts';
import { atFoundRate, loadsOf, OUT_HINT } from './request.ts';
import type { CapacityContext, CapacityResults } from './results.ts';
import { lossFaults } from './simulated-runs.ts';
import { StoredRuns } from './stored-runs.ts';
import { checkTimeLimit, designOf } from './system-design.ts';
import { systemPlan } from './system-plan.ts';
import { systemRows, withoutUndecidedAttempts, withUsableMetrics } from './system-rows.ts';
import { type RunSource, SystemRuns } from './system-runs.ts';

const sizeDirectories = (out: string): string[] =>
  readdirSync(out).flatMap((name) => (/^\d+-members$/.test(name) ? join(out, name) : []));

/** Checks the options before the first run. Rejects with a UserError. */
export async function prepareSystem(name: string, given: CapacityOptions, { protocols, log }: CapacityContext) {
  const { binary, image, cluster, context, dockerHost } = given;
  const earlierSeed = storedSeedIn(given.out);
  const subject = await resolveSystem(name, { binary, image, cluster, context, dockerHost });
  if (cluster === 'sim' && !subject.simulation.isSimulated)
    throw new UserError(
      subject.simulation.whyNot ?? 'an image cannot run in the simulator',
      '--cluster sim',
      'leave it out',
    );
  const config = await loadSystemConfig(given.config, subject);
  const options = withSystemLoad(given, subject);
  const seed = options.seed ?? earlierSeed ?? generateSeed();
  const request = requestOf(options, seed, subject);
  const target = await resolvePlacement(subject, { cluster, dockerHost }, Math.max(...request.members), log);
  const { profile, set, workload, time, expect, groups, regions, rtt, uplink, congestionControl } = options;
  const network = { regions, rtt, uplink, congestionControl, members: request.asked[0] };
  const setup = {
    subject,
    config,
    expect,
    options: { profile, set, workload, time, groups, ...network, faults: lossFaults(request.loss) },
  };
  const planAt = (members = 0) =>
    systemPlan(setup, { ...loadOf(request), members, kind: 'crash' }, `${seed}-1`, 1).plan;
  for (const members of request.members)
    checkSupport(planAt(members), subject, { backend: { cluster: target.cluster } });
  if (options.timeLimit !== undefined) checkTimeLimit(designOf(options, request, setup, target, 0), options.timeLimit);
  const plan = planAt(request.members[0]);
  const slos = await slosOf(options, plan, log, { ...subject, protocols });
  const timesWrites = slos?.some(({ spec }) => WRITE_METRICS.includes(spec.name));
  const out = options.out ?? defaultRunDirectory(seed, new Date());
  return { setup: { ...setup, timesWrites }, target, request, plan, slos, out, seed, earlierSeed };
}

type Prepared = Awaited<ReturnType<typeof prepareSystem>>;

/** Resolves to undefined if it was interrupted. Rejects with a UserError if the system cannot run. */
export async function measureSystem(
  name: string,
  options: CapacityOptions,
  context: CapacityContext,
): Promise<CapacityResults | undefined> {
  const { protocols, signal, log } = context;
  const progress = new Progress(context.progress);
  const prepared = await prepareSystem(name, options, context);
  const { setup, request, slos, out, seed, earlierSeed } = prepared;
  const created = earlierSeed === undefined ? createOutputDirectory(out, OUT_HINT) : undefined;
  if (created !== undefined) writeOutputFiles(created, filesOfNewDirectory(seed));
  if (setup.config !== undefined) log(`${setup.config.summary}\n`);
  const stored = earlierSeed === undefined ? undefined : readOnlyDirectoryAt(out);
  log(`${stored ? readingNote(stored) : resumingNote(prepared)}\n`);
  const target = { ...prepared.target, keepsLogs: true };
  const runs = stored
    ? await StoredRuns.open(stored, setup, seed)
    : new SystemRuns({ setup, target, seeds: request.seeds, out, parallel: options.parallel, signal, progress });
  // A failure must not discard the directory, which holds the runs.
  const write = (files: Readonly<Record<string, string>>): string => {
    try {
      writeAllAtomically(out, files);
    } catch (error) {
      throw fileError(error, out, 'the output directory', 'fix that, then repeat the command');
    }
    return publishDirectory(out, options.out);
  };
  try {
    return { ...(await measure(prepared, options, runs, stored)), slos, protocols, write };
  } catch (error) {
    if (sizeDirectories(out).length === 0) created?.discard();
    if (error instanceof InterruptedError) return undefined;
    throw error;
  }
}

const readingNote = ({ environment }: ReadOnlyDirectory): string =>
  `reading the runs that hearsay ${environment.hearsay} stored; to measure more, ${OUT_HINT}`;

function resumingNote({ setup, plan, out }: Prepared): string {
  const hasTag = setup.subject.identity
    .inputs(plan)
    .some((input) => input.type === 'given' && input.part.kind === 'image' && input.part.digest === undefined);
  const resuming = hasTag
    ? 'this cannot be resumed, unless --image has the form NAME@sha256:DIGEST'
    : `to resume, repeat the command with --out ${shellQuote(out)}`;
  return `measuring real clusters; ${resuming}`;
}

async function measure(
  { setup, target, slos, out, plan, seed, request: given }: Prepared,
  options: CapacityOptions,
  runs: RunSource,
  stored: ReadOnlyDirectory | undefined,
) {
  const { subject, config } = setup;
  // Only SLOs are worth the further runs that a random order of senders needs.
  const searched = { ...searchedSpec(given), isInTurns: given.uplinks && slos === undefined };
  if (options.find) runs.expect(USUAL_SEARCH_RUNS);
  const rate =
    options.find &&
    (await findRate(searched, slos ?? [], async (spec) => {
      const [run] = await runs.run(spec);
      if (runs.measured.size === 0) throw nothingMeasured(runs);
      return run === undefined ? 'the cluster did not start' : { ...run, plan: runs.planOf(spec).plan };
    }));
  // A repeat directly follows the run that it replaces.
  const rateRuns = [...runs.measured.values()].filter((_, i, all) => !all[i + 1]?.spec.isRepeat).map(withUsableMetrics);
  const searchRuns = runs.measured.size;
  const request = atFoundRate(given, rate);
  const isStore = request.workloads?.includes('register');
  const states = isStore ? catchUpKeys(loadsOf(request), [subject.only]) : undefined;
  const design = designOf(options, request, setup, target, states?.length ?? 0);
  const { sampled, runMsAt } = await runs.sample(design);
  if (sampled.runs.length === 0) throw nothingMeasured(runs, sampled.stop);
  const uplinkBytesPerSecond = Math.min(...uplinkByMember(plan).values()) / 8;
  const rows = { ...systemRows(sampled, slos?.map(figureOf)), uplinkBytesPerSecond };
  const { capacity } = rows;
  const caveats = storedCaveats(sampled.runs).filter(isConfigCaveat);
  const system = {
    build: (stored ? stored.environment.product : await subject.identity.version()) ?? subject.only.name,
    cluster: (stored?.environment.cluster as ClusterName | undefined) ?? target.cluster,
    config: config?.planned.file,
    ...(caveats.length > 0 && { caveats }),
    phases: capacity.sizes.flatMap(
      ({ members }) => sampled.runs.find(({ spec }) => spec.members === members)?.phases ?? [],
    ),
  };
  const members = capacity.sizes.map((size) => size.members);
  // Repeats for which there was no time did not run.
  const length = Math.max(...capacity.sizes.map((size) => size.runs));
  const seeds = stored ? Array.from({ length }, (_, index) => `${seed}-${index + 1}`) : request.seeds.slice(0, length);
  const study = {
    rate,
    rateRuns,
    out: stored ? undefined : out,
    request: { ...request, members, seeds, system },
    byLoad: design.loads.map((load) => new Estimates(capacity, () => subject.only.syncIntervalScale, load, rows)),
    // A run that gives no values still has its verdict. Those of a search are meant to fail.
    runs: withoutUndecidedAttempts(
      [...runs.measured.values()].filter((run, at) => at >= searchRuns || sampled.runs.includes(run)),
    ),
    failed: [...runs.failed.values()],
    runMsAt,
  };
  const largest = Math.max(...members);
  // A catch-up would only time the host, if that carried no load at the largest size.
  if (!states || sampled.runs.every(({ spec, limit }) => spec.members < largest || isHostLimit(limit))) return study;
  // These runs have no load, so their verdicts do not count.
  const catchUp: CatchUp[] = [];
  for (const preloadKeys of states) {
    const [run] = await runs.run({ members: largest, preloadKeys, kind: 'catch-up' }, 1, design.budgetMs);
    if (run?.catchUp) catchUp.push(run.catchUp);
  }
  return { ...study, catchUp };
}

function nothingMeasured({ failed }: RunSource, stop?: Stop): UnavailableError {
  if (stop?.limit === 'cpu' || stop?.limit === 'memory') {
    const [needs, has] = [stop.needs, stop.host].map(({ cores, memoryBytes }) =>
      stop.limit === 'cpu'
        ? plural(cores < 1 ? roundTo(2, cores) : Math.ceil(cores), 'core')
        : `${bytesText(roundTo(2, memoryBytes))} of free memory`,
    );
    const problem = `this machine cannot carry ${pointText(stop.point)}: that takes about ${needs}, and it has ${has}`;
    return new UnavailableError(problem, undefined, 'omit --exact for an estimate, or use a larger machine');
  }
  if (stop?.limit === 'time' && failed.size === 0)
    return new UnavailableError(
      `${pointText(stop.point)} did not run within the time limit`,
      undefined,
      'raise --time-limit',
    );
  const { spec = {}, reason = OVERLOADED, directory = '' } = [...failed.values()].at(-1) ?? {};
  const logs = existsSync(directory) ? `the logs are in ${directory}` : 'nothing was measured';
  const hint = reason === OVERLOADED ? 'choose smaller sizes with --fit, or add --parallel 1' : logs;
  return new UnavailableError(`with ${pointText(spec)}: ${reason}`, undefined, hint);
}
