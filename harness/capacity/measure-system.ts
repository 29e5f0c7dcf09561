/** `hearsay capacity --system`: measures real clusters, resuming from the runs in `--out`. */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createOutputDirectory, fileError, readText, writeOutputFiles } from '../app/execution/files.ts';
import { publishDirectory } from '../app/execution/latest-link.ts';
import { defaultRunDirectory } from '../app/execution/run-directory.ts';
import { generateSeed } from '../app/options/parse-options.ts';
import { resolvePlacement } from '../app/options/plan-from-options.ts';
import { loadSystemConfig } from '../app/options/system-config.ts';
import { checkSupport } from '../app/support/check-support.ts';
import { resolveSystem } from '../app/systems/real-system.ts';
import { storedCaveats } from '../app/text/caveat-lines.ts';
import { WRITE_METRICS } from '../facts/metrics/dissemination.ts';
import { InterruptedError, UnavailableError, UserError } from '../model/errors.ts';
import { uplinkByMember } from '../model/plans/network.ts';
import { OVERLOADED } from '../model/recorded/overload.ts';
import { isConfigCaveat } from '../model/systems/omitted-keys.ts';
import { bytesText } from '../model/units.ts';
import { FILES, writeAllAtomically } from '../run/store/store.ts';
import { plural } from '../util/format.ts';
import { shellQuote } from '../util/shell-quote.ts';
import { type CatchUp, catchUpKeys } from './catch-up.ts';
import { Climb } from './climb.ts';
import type { Stop } from './design.ts';
import { Estimates } from './estimates.ts';
import { figureOf } from './largest-cluster.ts';
import { loadOf, pointText, roundTo } from './load.ts';
import { isHostLimit } from './load-limit.ts';
import { type CapacityOptions, requestOf, slosOf, withSystemLoad } from './options.ts';
import { Progress } from './progress.ts';
import { findRate, searchedSpec, USUAL_SEARCH_RUNS } from './rate-search.ts';
import { atFoundRate, loadsOf } from './request.ts';
import { type CapacityContext, type CapacityResults, OUT_HINT } from './results.ts';
import type { LegacyDirectory } from './run-spec.ts';
import { lossFaults } from './simulated-runs.ts';
import { checkTimeLimit, designOf } from './system-design.ts';
import { systemPlan } from './system-plan.ts';
import { systemRows, withoutUndecidedAttempts, withUsableMetrics } from './system-rows.ts';
import { SystemRuns } from './system-runs.ts';

/** Marks a directory that can be resumed, and holds the seed of its runs. */
const SEED_FILE = 'capacity-seed.txt';
/** A directory of version 1 lacks this file. The runs of version 2 have no idle phase. */
const VERSION_FILE = 'capacity-version.txt';

const VERSION = 3;

const sizeDirectories = (out: string): string[] =>
  readdirSync(out).flatMap((name) => (/^\d+-members$/.test(name) ? join(out, name) : []));

function readStored(out: string | undefined): { version: number; seed?: string; legacyDirectory?: LegacyDirectory } {
  if (out === undefined || !existsSync(join(out, SEED_FILE))) return { version: VERSION };
  const seed = readText(join(out, SEED_FILE), 'the seed of the stored runs').trim();
  const versionFile = join(out, VERSION_FILE);
  if (existsSync(versionFile))
    return { seed, version: Number(readText(versionFile, 'the version of the stored runs')) };
  const plans = sizeDirectories(out).map((directory) => join(directory, 'run-1', FILES.plan));
  const file = plans.find(existsSync);
  return { seed, version: 1, legacyDirectory: { planText: file && readText(file, "the run's plan") } };
}

/** Checks the options before the first run. Rejects with a UserError. */
export async function prepareSystem(name: string, given: CapacityOptions, { protocols, log }: CapacityContext) {
  const { binary, image, context, dockerHost } = given;
  const { seed: earlierSeed, version, legacyDirectory } = readStored(given.out);
  // Version 1 has the subject's default backend, whichever hearsay.yaml names.
  const cluster = legacyDirectory && given.file !== undefined && given.cluster !== 'sim' ? undefined : given.cluster;
  const subject = await resolveSystem(name, { binary, image, cluster, context, dockerHost });
  if (cluster === 'sim' && !subject.simulation.isSimulated)
    throw new UserError(
      subject.simulation.whyNot ?? 'an image cannot run in the simulator',
      '--cluster sim',
      'leave it out',
    );
  const config = await loadSystemConfig(given.config, subject);
  if (legacyDirectory && (given.find ?? given.messageSize ?? given.rate?.[1]) !== undefined)
    throw new UserError('an earlier release stored these runs, at one rate and size', given.out, OUT_HINT);
  const options = legacyDirectory ? given : withSystemLoad(given, subject);
  const seed = options.seed ?? earlierSeed ?? generateSeed();
  const request = requestOf(options, seed, subject, legacyDirectory !== undefined);
  const target = await resolvePlacement(subject, { cluster, dockerHost }, Math.max(...request.members), log);
  const { profile, set, workload, time, expect, groups, regions, rtt, uplink, congestionControl } = options;
  const network = { regions, rtt, uplink, congestionControl, members: request.asked[0] };
  const setup = {
    subject,
    config,
    expect,
    legacyDirectory,
    measuresIdle: version >= VERSION,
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
  if (created !== undefined) writeOutputFiles(created, { [SEED_FILE]: `${seed}\n`, [VERSION_FILE]: `${VERSION}\n` });
  if (setup.config !== undefined) log(`${setup.config.summary}\n`);
  const hasTag = setup.subject.identity
    .inputs(prepared.plan)
    .some((input) => input.type === 'given' && input.part.kind === 'image' && input.part.digest === undefined);
  const resuming = hasTag
    ? 'this cannot be resumed, unless --image has the form NAME@sha256:DIGEST'
    : `to resume, repeat the command with --out ${shellQuote(out)}`;
  log(`measuring real clusters; ${resuming}\n`);
  if (setup.legacyDirectory)
    log('note: an earlier release stored these runs, so their build is matched by version and file times\n');
  const target = { ...prepared.target, keepsLogs: true };
  const runs = new SystemRuns({
    setup,
    target,
    seeds: request.seeds,
    out,
    parallel: options.parallel,
    signal,
    progress,
  });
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
    return { ...(await measure(prepared, options, runs)), slos, protocols, write };
  } catch (error) {
    if (sizeDirectories(out).length === 0) created?.discard();
    if (error instanceof InterruptedError) return undefined;
    throw error;
  }
}

async function measure(
  { setup, target, slos, out, plan, request: given }: Prepared,
  options: CapacityOptions,
  runs: SystemRuns,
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
  const isStore = setup.legacyDirectory === undefined && request.workloads?.includes('register');
  const states = isStore ? catchUpKeys(loadsOf(request), [subject.only]) : undefined;
  const design = designOf(options, request, setup, target, states?.length ?? 0);
  runs.budgetMs = design.budgetMs;
  const climb = new Climb(design, runs);
  const sampled = await climb.sample();
  if (sampled.runs.length === 0) throw nothingMeasured(runs, sampled.stop);
  const uplinkBytesPerSecond = Math.min(...uplinkByMember(plan).values()) / 8;
  const rows = { ...systemRows(sampled, slos?.map(figureOf)), uplinkBytesPerSecond };
  const { capacity } = rows;
  const caveats = storedCaveats(sampled.runs).filter(isConfigCaveat);
  const system = {
    build: (await subject.identity.version()) ?? subject.only.name,
    cluster: target.cluster,
    config: config?.planned.file,
    ...(caveats.length > 0 && { caveats }),
    phases: capacity.sizes.flatMap(
      ({ members }) => sampled.runs.find(({ spec }) => spec.members === members)?.phases ?? [],
    ),
  };
  const members = capacity.sizes.map((size) => size.members);
  // Repeats for which there was no time did not run.
  const seeds = request.seeds.slice(0, Math.max(...capacity.sizes.map((size) => size.runs)));
  const study = {
    rate,
    rateRuns,
    out,
    request: { ...request, members, seeds, system },
    byLoad: design.loads.map((load) => new Estimates(capacity, () => subject.only.syncIntervalScale, load, rows)),
    // A run that gives no values still has its verdict. Those of a search are meant to fail.
    runs: withoutUndecidedAttempts(
      [...runs.measured.values()].filter((run, at) => at >= searchRuns || sampled.runs.includes(run)),
    ),
    failed: [...runs.failed.values()],
    runMsAt: (members: number) => climb.needs(members).runMs,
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

function nothingMeasured({ failed }: SystemRuns, stop?: Stop): UnavailableError {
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
