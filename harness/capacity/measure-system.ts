/** `hearsay capacity --system`: measures real clusters of several sizes, resuming from the runs in `--out`. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createOutputDirectory, fileError, readText, writeOutputFiles } from '../app/execution/files.ts';
import { publishDirectory } from '../app/execution/latest-link.ts';
import { defaultRunDirectory } from '../app/execution/run-directory.ts';
import { shellQuote } from '../app/execution/self-command.ts';
import { SYSTEMS } from '../app/extension-points.ts';
import { generateSeed } from '../app/options/parse-options.ts';
import { checkPlacement } from '../app/options/plan-from-options.ts';
import { loadSystemConfig } from '../app/options/system-config.ts';
import { storedCaveats } from '../app/text/caveat-lines.ts';
import { UnavailableError, UserError } from '../model/errors.ts';
import { OVERLOADED } from '../model/recorded/overload.ts';
import { isConfigCaveat } from '../model/systems/omitted-keys.ts';
import { writeAllAtomically } from '../run/store/store.ts';
import { Estimates } from './estimates.ts';
import { figureOf } from './largest-cluster.ts';
import { type CapacityOptions, requestOf, slosOf } from './options.ts';
import { type CapacityContext, type CapacityResults, OUT_HINT } from './results.ts';
import { aggregateCapacity } from './rows.ts';
import { lossFaults } from './simulated-runs.ts';
import { phasesOf } from './system-plan.ts';
import { executeMissing, isFinished, measureStored, type SystemRun, systemRuns } from './system-runs.ts';

/** Marks a directory that can be resumed, and holds the seed of its runs. */
const SEED_FILE = 'capacity-seed.txt';

function storedSeed(out: string | undefined): string | undefined {
  const file = out === undefined ? undefined : join(out, SEED_FILE);
  return file !== undefined && existsSync(file) ? readText(file, 'the seed of the stored runs').trim() : undefined;
}

/** Checks the options, and plans all runs. Rejects with a UserError. */
export async function prepareSystem(name: string, options: CapacityOptions, context: CapacityContext) {
  const { protocols } = context;
  const { binary, image, cluster } = options;
  const subject = await SYSTEMS.one.resolve(name, { binary, image, cluster });
  if (cluster === 'sim' && !subject.simulation.isSimulated)
    throw new UserError(
      subject.simulation.whyNot ?? 'an image cannot run in the simulator',
      '--cluster sim',
      'leave it out',
    );
  const config = await loadSystemConfig(options.config, subject);
  const earlierSeed = storedSeed(options.out);
  const seed = options.seed ?? earlierSeed ?? generateSeed();
  const request = requestOf(options, seed, subject);
  checkPlacement({}, subject.defaults.cluster, Math.max(...request.members));
  const { profile, set, workload, rate, time } = options;
  const setup = {
    subject,
    config,
    expect: request.expect,
    options: { profile, set, workload, rate, time, faults: lossFaults(request.loss) },
  };
  const out = options.out ?? defaultRunDirectory(seed, new Date());
  const runs = systemRuns(setup, request.members, request.seeds, out);
  const slos = await slosOf(options, (runs[0] as SystemRun).plan, context.log, { ...subject, protocols });
  return { setup, request, runs, slos, out, seed, earlierSeed };
}

/** Resolves to undefined if it was interrupted. Rejects with a UserError if the system cannot run. */
export async function measureSystem(
  name: string,
  options: CapacityOptions,
  context: CapacityContext,
): Promise<CapacityResults | undefined> {
  const { protocols, signal } = context;
  const log = (line: string): void => context.log(`${line}\n`);
  const { setup, request, runs, slos, out, seed, earlierSeed } = await prepareSystem(name, options, context);
  const { subject, config } = setup;
  const build = (await subject.identity.version()) ?? subject.only.name;

  const created = earlierSeed === undefined ? createOutputDirectory(out, OUT_HINT) : undefined;
  if (created !== undefined) writeOutputFiles(created, { [SEED_FILE]: `${seed}\n` });
  if (config !== undefined) log(config.summary);
  let isComplete = false;
  try {
    isComplete = (await executeMissing({ setup, runs, parallel: options.parallel, signal, log })) === 'all';
  } finally {
    if (!runs.some(isFinished)) created?.discard();
    else if (!isComplete && created !== undefined) log(`to resume, repeat the command with --out ${shellQuote(out)}`);
  }
  if (!isComplete) return undefined;
  const finished = runs.filter(isFinished);
  if (finished.length === 0)
    throw new UnavailableError(
      `${OVERLOADED} in every run`,
      undefined,
      'choose smaller sizes with --fit, or add --parallel 1',
    );

  const measured = finished.map((run) => measureStored(setup, run));
  const caveats = storedCaveats(measured).filter(isConfigCaveat);
  const capacity = aggregateCapacity(measured, [], slos?.map(figureOf));
  const system = {
    build,
    cluster: options.cluster,
    config: config?.planned.file,
    ...(caveats.length > 0 && { caveats }),
    phases: request.members.map((members) => phasesOf(setup, members)),
  };
  // A failure must not discard the directory, which holds the runs.
  const write = (files: Readonly<Record<string, string>>): string => {
    try {
      writeAllAtomically(out, files);
    } catch (error) {
      throw fileError(error, out, 'the output directory', 'fix that, then repeat the command');
    }
    return publishDirectory(out, options.out);
  };
  const estimates = new Estimates(capacity, () => subject.only.syncIntervalScale);
  return { request: { ...request, system }, estimates, slos, protocols, write };
}
