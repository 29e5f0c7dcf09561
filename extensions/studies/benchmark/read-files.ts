/** Reads and validates one scenario or system file. Every problem is a UserError that names the file and the key. */
import { basename } from 'node:path';
import type { ZodObject } from 'zod';
import { readText } from '../../../harness/app/execution/files.ts';
import { checkFaultTargets } from '../../../harness/plan/check-plan.ts';
import { locate, parseFaults, parseJson } from '../../../harness/plan/read-plan.ts';
import { SEED_PATTERN } from '../../../nemesis/contract/plan-limits.ts';
import { didYouMean } from '../../../util/did-you-mean.ts';
import { UserError } from '../../../util/errors.ts';
import type { BenchmarkScenario, Contender, NamedDefinition } from './definitions.ts';
import { scenarioSchema, systemSchema } from './file-schemas.ts';

export const FILE_NAME = /^(?:\d+-)?(.+)\.json$/s;
/** Keeps a run's seed, which is the scenario name plus the run number, within 64 characters. */
const MAX_NAME_LENGTH = 59;

export const nameOf = (path: string): string => FILE_NAME.exec(basename(path))?.[1] ?? '';

/** Reads and fully validates a scenario that is about to run. */
export async function readScenario(path: string): Promise<BenchmarkScenario> {
  const scenario = await readStoredScenario(path);
  rejectTypos(scenario, scenarioSchema(await import('zod')), path);
  const members = new Set(Array.from({ length: scenario.members }, (_, index) => `n${index + 1}`));
  checkFaultTargets(await parseFaults(scenario.faults, path), members, scenario.seconds * 1000, path);
  return scenario;
}

/**
 * Reads the copy stored with finished runs. Its faults are not validated: they are unused and may be from another
 * version.
 */
export async function readStoredScenario(path: string): Promise<BenchmarkScenario> {
  return readFile<BenchmarkScenario>(path, scenarioSchema(await import('zod')));
}

export async function readContender(path: string): Promise<Contender> {
  const contender = await readStoredContender(path);
  rejectTypos(contender, systemSchema(await import('zod')), path);
  const { system, protocol, program } = contender;
  if (system === undefined && protocol === undefined) {
    throw new UserError(`${path} has neither system nor protocol`, undefined, 'add one, such as "system": "redis"');
  }
  if (protocol !== undefined && (system ?? program) !== undefined) {
    const other = system === undefined ? 'program' : 'system';
    throw new UserError(`${path} has both protocol and ${other}`, `${protocol}, ${system ?? program}`, 'remove one');
  }
  return contender;
}

export async function readStoredContender(path: string): Promise<Contender> {
  return readFile<Contender>(path, systemSchema(await import('zod')));
}

/**
 * Returns the parsed object rather than the schema's copy: stored copies are compared as text, so keys must keep their
 * order.
 */
function readFile<T extends NamedDefinition>(path: string, schema: ZodObject): T {
  const name = nameOf(path);
  // The name becomes a directory name and part of a seed.
  if (!SEED_PATTERN.test(name) || [...name].length > MAX_NAME_LENGTH || name === '.' || name === '..') {
    const hint = `rename the file: 1 to ${MAX_NAME_LENGTH} printable characters before .json, other than . and ..`;
    throw new UserError('this file name cannot be used in a benchmark', basename(path), hint);
  }
  const raw = parseJson(readText(path, 'the benchmark file'), path, 'see the files in corpus/benchmark');
  const [issue] = schema.safeParse(raw).error?.issues ?? [];
  if (issue === undefined) return { ...(raw as T), name, file: basename(path) };
  const { where, given } = locate(raw, issue.path);
  const what = `${path}: ${where || 'the content'} ${given === undefined ? 'is missing' : 'is invalid'}`;
  throw new UserError(what, JSON.stringify(given), issue.message);
}

/** Rejects keys that look like misspelled schema keys. Other unknown keys are allowed, because JSON has no comments. */
function rejectTypos({ name: _, file: __, ...content }: NamedDefinition, { shape }: ZodObject, path: string): void {
  const unused = Object.keys(shape).filter((key) => !Object.hasOwn(content, key));
  for (const key of Object.keys(content).filter((each) => !Object.hasOwn(shape, each))) {
    const suggestion = didYouMean(key, unused);
    if (suggestion !== '')
      throw new UserError(`${path} has an unknown key`, key, `${suggestion}correct it, or remove it`);
  }
}
