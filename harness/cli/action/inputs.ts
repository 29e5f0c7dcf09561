/** The inputs of action.yml, which its steps pass in the environment. */

import { UserError } from '../../../util/errors.ts';
import { sha256 } from '../../app/subjects/identity/digest.ts';
import type { CliIo } from '../common/io.ts';

export type Environment = CliIo['environment'];

export function requiredVariable(environment: Environment, name: string): string {
  const value = environment[name];
  if (value) return value;
  throw new UserError(`the variable ${name} is not set`, undefined, 'set it as the step in action.yml does');
}

const QUOTED = /'([^']*)'|"([^"]*)"|\\(.)/gs;
const WORD = new RegExp(`(?:${QUOTED.source}|\\S)+`, 'gs');

/** Splits the input `args` as xargs does: quotes and backslashes group words, and nothing is expanded. */
export function splitArgs(text = ''): string[] {
  if (/['"]/.test(text.replace(QUOTED, '')))
    throw new UserError('the input args has an unmatched quote', text, 'close it');
  return (text.replace(/\\\r?\n/g, ' ').match(WORD) ?? []).map((word) => word.replace(QUOTED, '$1$2$3'));
}

export function checkName(name = ''): string {
  if (/^[A-Za-z0-9][\w.-]*$/.test(name)) return name;
  throw new UserError('invalid input name', name, 'use letters, digits, dots, dashes and underscores');
}

/**
 * All workflows of a branch share one cache. For a pull request, GITHUB_SHA is the merge commit, so it also changes
 * with the base.
 */
const KEY_VARIABLES = [
  'GITHUB_SHA',
  'GITHUB_WORKFLOW_REF',
  'GITHUB_JOB',
  'MATRIX',
  'NAME',
  'ARGS',
  'BUILD',
  'SLO',
  'RUNS',
  'BASELINE',
  'SUDO',
];

/** The prefix under which a gate's runs are cached. `commits` are those of both sides. */
export function cacheKey(environment: Environment, commits: readonly (string | undefined)[]): string {
  return `hearsay-${sha256(JSON.stringify([KEY_VARIABLES.map((name) => environment[name]), commits]))}/`;
}
