/**
 * An output directory in which the same command can go on. It records what the command must repeat, also a seed that
 * was generated.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Plan } from '../../../domain/model/plan.ts';
import { runConditionsOf } from '../../../domain/slo/conditions.ts';
import { attempt } from '../../../util/attempt.ts';
import { UserError } from '../../../util/errors.ts';
import { mask } from '../../../util/mask.ts';
import { type OutputDirectory, readText, writeOutputFiles } from '../../app/execution/files.ts';
import { createRunDirectory } from '../../app/execution/run-directory.ts';
import type { RunRequest } from '../../app/options/run-request.ts';
import { removeFile } from '../../host/directories.ts';
import { lockDirectory } from './directory-lock.ts';

const FILE = 'experiment.json';
const FORMAT = 'hearsay-experiment';
const VERSION = 1;

type Setup = Readonly<Record<string, string> & { seed: string }>;

function storedSetup(out: string | undefined): Setup | undefined {
  const path = out && join(out, FILE);
  if (!path || !existsSync(path)) return undefined;
  const text = readText(path, "the experiment's record");
  try {
    const { format, version, setup } = JSON.parse(text);
    if (format === FORMAT && version === VERSION && typeof setup.seed === 'string') return setup;
  } catch {
    // Reported below.
  }
  throw new UserError(
    "the experiment's record is corrupt, or of another version",
    path,
    'choose a new directory with --out',
  );
}

export const resumedSeed = (out: string | undefined): string | undefined => storedSetup(out)?.seed;

/** Returns the newest directory below `root` whose experiment is of this kind, and was not finished. */
export function unfinishedDirectory(kind: string, root = 'runs'): string | undefined {
  const entries = existsSync(root) ? readdirSync(root, { withFileTypes: true }) : [];
  const isOfKind = (path: string): boolean => attempt(() => storedSetup(path))?.kind === kind;
  return entries
    .flatMap((entry) => (entry.isDirectory() ? join(root, entry.name) : []))
    .sort()
    .findLast(isOfKind);
}

/** If the request has no seed, gives it that of the experiment in its output directory. */
export function withResumedSeed<Request extends Pick<RunRequest, 'planning' | 'output'>>(request: Request): Request {
  const { planning, output } = request;
  if ((planning.seed ?? planning.plan) !== undefined) return request;
  return { ...request, planning: { ...planning, seed: resumedSeed(output.out) } };
}

export interface ResumableDirectory extends OutputDirectory {
  /** From now on the directory is refused as any other that is not empty. */
  seal(): void;
}

export interface ExperimentOutline {
  readonly kind: 'series' | 'gate' | `sweep of ${string}`;
  /** Of the first run. */
  readonly plan: Plan;
  readonly cluster: string;
  readonly runs: number;
}

/**
 * Creates or reopens the directory, and locks it while `use` runs. Rejects with a UserError if it holds anything else.
 */
export async function inResumableDirectory<T>(
  out: string | undefined,
  { kind, plan, cluster, runs }: ExperimentOutline,
  use: (directory: ResumableDirectory) => Promise<T>,
): Promise<T> {
  const { ran, conditions } = runConditionsOf(plan, cluster);
  const setup: Setup = {
    kind,
    subject: plan.channels.map(({ protocol }) => protocol).join(', '),
    seed: plan.seed,
    runs: String(runs),
    conditions: ran,
    ...conditions,
    'fault shift': `${plan.shift?.windowMs ?? 0} ms`,
  };
  return inDirectoryOf(out, setup, use);
}

/** As `inResumableDirectory`, for any description of the experiment. */
export async function inDirectoryOf<T>(
  out: string | undefined,
  setup: Setup,
  use: (directory: ResumableDirectory) => Promise<T>,
): Promise<T> {
  const stored = storedSetup(out);
  const changed =
    stored && Object.keys({ ...setup, ...stored }).find((key) => mask(`${stored[key]}`) !== mask(`${setup[key]}`));
  if (changed !== undefined) {
    const difference = `${changed}: ${stored?.[changed] ?? 'none'} → ${setup[changed] ?? 'none'}`;
    throw new UserError(`the output directory has another experiment (${difference})`, out, RESUME_HINT);
  }
  const isNew = stored === undefined || out === undefined;
  const directory = isNew ? createRunDirectory(out, setup.seed, new Date()) : { path: out, discard: () => undefined };
  const unlock = await lockDirectory(directory.path);
  try {
    if (isNew)
      writeOutputFiles(directory, {
        [FILE]: `${JSON.stringify({ format: FORMAT, version: VERSION, setup }, null, 1)}\n`,
      });
    return await use({ ...directory, seal: () => removeFile(join(directory.path, FILE)) });
  } finally {
    unlock();
  }
}

export const RESUME_HINT = 'repeat the flags of the earlier call, or choose a new directory with --out';
