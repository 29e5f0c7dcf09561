/**
 * Loads the benchmark's scenarios from `corpus/benchmark/scenarios/` and its systems from `corpus/benchmark/systems/`.
 */
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { maskSettings } from '../../../domain/model/plans/masked-settings.ts';
import { readText } from '../../../harness/app/execution/files.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { writeAtomically } from '../../../harness/run/store/store.ts';
import { UserError, unknownName } from '../../../util/errors.ts';
import type { BenchmarkScenario, Contender, NamedDefinition } from './definitions.ts';
import {
  FILE_NAME,
  nameOf,
  readContender,
  readScenario,
  readStoredContender,
  readStoredScenario,
} from './read-files.ts';

type DefinitionKind = 'scenarios' | 'systems';
const FLAGS: Readonly<Record<DefinitionKind, string>> = { scenarios: '--cases', systems: '--system' };
const BUILTIN_CORPUS = join(dirname(programPath('cli.js')), '..', 'corpus', 'benchmark');

/**
 * A benchmark that is being resumed. It keeps the built-in definitions that it began with, which a release may have
 * changed since.
 */
export interface Resumed {
  readonly out: string;
  log(line: string): void;
}

/**
 * Reads the named scenarios, or the built-in ones that are not optional. A name may also be a path. Rejects with a
 * UserError.
 */
export async function readScenarios(wanted?: readonly string[], resumed?: Resumed): Promise<BenchmarkScenario[]> {
  const all = await readAll('scenarios', readScenario, wanted, resumed);
  return all.filter(({ optional }) => wanted !== undefined || optional !== true);
}

export const readContenders = (wanted?: readonly string[], resumed?: Resumed): Promise<Contender[]> =>
  readAll('systems', readContender, wanted, resumed);

async function readAll<T extends NamedDefinition>(
  kind: DefinitionKind,
  read: (path: string) => Promise<T>,
  wanted: readonly string[] | undefined,
  resumed: Resumed | undefined,
): Promise<T[]> {
  const readOne = async (path: string): Promise<T> => {
    const definition = await read(path);
    const copyPath = resumed && path.startsWith(BUILTIN_CORPUS) ? copyOf(resumed.out, kind, path) : undefined;
    if (copyPath === undefined || readText(copyPath, 'the copy') === textOf(definition)) return definition;
    resumed?.log(`${definition.name}: resuming with ${copyPath}, which differs from the built-in file`);
    return read(copyPath);
  };
  return Promise.all(resolvePaths(kind, wanted).map(readOne));
}

function withoutSecrets(key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || !['settings', 'tuned', 'curve'].includes(key)) return value;
  return Array.isArray(value) ? value.map(maskSettings) : maskSettings(value);
}

const textOf = ({ name: _, file: __, ...content }: NamedDefinition): string =>
  `${JSON.stringify(content, withoutSecrets, 2)}\n`;

/** Matches by name, because `01-death.json` and `death.json` share a run directory. */
const copyOf = (out: string, kind: DefinitionKind, file: string): string | undefined =>
  filesIn(join(out, kind)).find((path) => nameOf(path) === nameOf(file));

/** Reads the copies of the scenario and system files stored in a benchmark's directory. */
export async function readStoredDefinitions(
  out: string,
): Promise<{ scenarios: BenchmarkScenario[]; contenders: Contender[] }> {
  return {
    scenarios: await Promise.all(filesIn(join(out, 'scenarios')).map(readStoredScenario)),
    contenders: withDistinctTitles(await Promise.all(filesIn(join(out, 'systems')).map(readStoredContender))),
  };
}

/**
 * Appends the file name to duplicate titles, which copied files often have. Tables and charts have one row per title.
 */
function withDistinctTitles(all: readonly Contender[]): Contender[] {
  return all.map((contender) => {
    const isDuplicate = all.some((other) => other !== contender && other.title === contender.title);
    return isDuplicate ? { ...contender, title: `${contender.title} [${contender.name}]` } : contender;
  });
}

/**
 * Copies the definitions into the benchmark's directory. Throws a UserError if earlier runs there used different ones.
 */
export function storeDefinitions(out: string, kind: DefinitionKind, all: readonly NamedDefinition[]): void {
  const dir = join(out, kind);
  for (const definition of all) {
    const { name, file } = definition;
    const text = textOf(definition);
    const copyPath = copyOf(out, kind, file) ?? join(dir, file);
    if (!existsSync(copyPath)) {
      mkdirSync(dir, { recursive: true });
      writeAtomically(copyPath, text);
    } else if (readText(copyPath, 'the copy') !== text) {
      throw new UserError(
        `the output directory has runs of a different ${name}`,
        copyPath,
        'choose a new directory with --out',
      );
    }
  }
}

/** Resolves names to file paths. Defaults to all built-in files of this kind. */
function resolvePaths(kind: DefinitionKind, wanted: readonly string[] | undefined): string[] {
  const builtin = new Map(filesIn(join(BUILTIN_CORPUS, kind)).map((path) => [nameOf(path), path]));
  const paths = [...new Set(wanted ?? builtin.keys())].map((name) => {
    const path = builtin.get(name) ?? (name.endsWith('.json') ? name : undefined);
    if (path !== undefined) return path;
    throw unknownName(
      `unknown name in ${FLAGS[kind]}`,
      name,
      [...builtin.keys()],
      `use one of ${[...builtin.keys()].join(', ')}`,
    );
  });
  const duplicate = paths.find((path, index) => paths.findIndex((other) => nameOf(other) === nameOf(path)) < index);
  if (duplicate === undefined) return paths;
  throw new UserError(
    `${FLAGS[kind]} has two files of the same name, whose runs would be mixed`,
    duplicate,
    'rename one',
  );
}

function filesIn(dir: string): string[] {
  const files = existsSync(dir) ? readdirSync(dir) : [];
  return files
    .filter((file) => FILE_NAME.test(file))
    .sort()
    .map((file) => join(dir, file));
}
