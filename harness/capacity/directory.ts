/** The layout of a capacity directory: `50-members/200-per-second-steady/run-1`. */

import { existsSync, globSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import type { EnvironmentLine } from '../../domain/model/history.ts';
import { HEARSAY_VERSION } from '../../domain/model/version.ts';
import { UserError } from '../../util/errors.ts';
import { readText } from '../app/execution/files.ts';
import { capacityVersionOf, FINISHED_MARKERS } from '../migrations/capacity.ts';
import { readHistory } from '../run/store/history-file.ts';
import { FILES } from '../run/store/store.ts';
import { OUT_HINT } from './request.ts';
import type { RunSpec } from './run-spec.ts';

/** Marks a capacity directory, and holds the seed of its runs. */
const SEED_FILE = 'capacity-seed.txt';
const VERSION_FILE = 'capacity-version.txt';
/** Raise it when the plans of the runs change, and extend harness/migrations/capacity.ts if their phases do. */
const VERSION = 4;

export const filesOfNewDirectory = (seed: string) => ({ [SEED_FILE]: `${seed}\n`, [VERSION_FILE]: `${VERSION}\n` });

export function runDirectoryOf(out: string, spec: RunSpec, run: number): string {
  const parts = [
    spec.ratePerSecond && `${spec.ratePerSecond}-per-second`,
    spec.messageBytes && `${spec.messageBytes}-bytes`,
    spec.preloadKeys && `${spec.preloadKeys}-keys`,
    spec.kind !== 'crash' && spec.kind,
    spec.endsIdle && 'idle',
    spec.awaitsTimers && 'warm',
    spec.isInTurns && 'turns',
    spec.isRepeat && 'repeat',
  ];
  return join(out, `${spec.members}-members`, parts.filter(Boolean).join('-'), `run-${run}`);
}

export interface FinishedRun {
  readonly spec: RunSpec;
  readonly run: number;
  readonly directory: string;
}

/** The inverse of `runDirectoryOf`. `path` is relative to `out`. */
function runAt(out: string, path: string): FinishedRun {
  const name = path.replaceAll(sep, '-');
  const numberBefore = (unit: string): number | undefined =>
    Number(new RegExp(`([\\d.]+)-${unit}-`).exec(name)?.[1]) || undefined;
  const has = (word: string): true | undefined => name.includes(`-${word}-`) || undefined;
  const spec: RunSpec = {
    members: Number.parseInt(name, 10),
    ratePerSecond: numberBefore('per-second'),
    messageBytes: numberBefore('bytes'),
    preloadKeys: numberBefore('keys'),
    kind: (['steady', 'confirmation', 'catch-up'] as const).find(has) ?? 'crash',
    endsIdle: has('idle'),
    awaitsTimers: has('warm'),
    isInTurns: has('turns'),
    isRepeat: has('repeat'),
  };
  return { spec, run: Number(name.split('-').at(-1)), directory: join(out, path) };
}

/** The runs of one specification are in the order of their numbers. */
export function finishedRunsIn(out: string): FinishedRun[] {
  const markers = ['*-members', '*-members/*'].flatMap((parent) =>
    FINISHED_MARKERS.map((marker) => `${parent}/run-*/${marker}`),
  );
  return [...new Set(globSync(markers, { cwd: out }).map(dirname))]
    .filter((path) => /^\d+-members\W.*run-\d+$/.test(path))
    .map((path) => runAt(out, path))
    .sort((a, b) => a.run - b.run || a.directory.localeCompare(b.directory));
}

export function storedSeedIn(out: string | undefined): string | undefined {
  const file = out === undefined ? undefined : join(out, SEED_FILE);
  return file !== undefined && existsSync(file) ? readText(file, 'the seed of the stored runs').trim() : undefined;
}

/** A directory of another version of hearsay. Its runs are read, but no run is added. */
export interface ReadOnlyDirectory {
  readonly version: number;
  readonly runs: readonly FinishedRun[];
  /** Of one of the runs, which are all of one build and backend. */
  readonly environment: EnvironmentLine;
}

/** Returns undefined if the runs in this capacity directory can be resumed. Throws a UserError if none can be read. */
export function readOnlyDirectoryAt(out: string): ReadOnlyDirectory | undefined {
  const file = join(out, VERSION_FILE);
  const version = capacityVersionOf(existsSync(file) ? readText(file, 'the version of the stored runs') : undefined);
  if (!(version >= 1 && version <= VERSION))
    throw new UserError('the stored runs have an unsupported version', file, `update hearsay, or ${OUT_HINT}`);
  const runs = finishedRunsIn(out);
  const environment = runs[0] && environmentOf(runs[0].directory);
  if (version === VERSION && (environment?.hearsay ?? HEARSAY_VERSION) === HEARSAY_VERSION) return undefined;
  if (environment === undefined)
    throw new UserError('another version of hearsay began this directory, and finished no run', out, OUT_HINT);
  return { version, runs, environment };
}

function environmentOf(directory: string): EnvironmentLine | undefined {
  let environment: EnvironmentLine | undefined;
  readHistory(join(directory, FILES.history), (line) => {
    if (line.type === 'environment') environment = line;
  });
  return environment;
}
