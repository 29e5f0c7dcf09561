/**
 * Bounds the work that a small hearsay.yaml can cause: every scenario is planned before the first runs, with all that
 * it inherits.
 */
import { UserError } from '../../../../util/errors.ts';
import type { Scenario } from '../suite.ts';
import type { Entry } from './yaml-tree.ts';

export const FILE_LIMITS = {
  scenarios: 256,
  /** Of one option or threshold. Their parsers are written for command-line arguments, and some take quadratic time. */
  valueCharacters: 4096,
  /** These count what a scenario inherits again for each scenario. */
  totalSlos: 20_000,
  totalExpectations: 2000,
  totalOptionCharacters: 1_000_000,
} as const;

export function checkScenarioCount(scenarios: readonly Entry[]): void {
  const excess = scenarios[FILE_LIMITS.scenarios];
  if (excess === undefined) return;
  throw new UserError(
    `${excess.where}: there are more than ${FILE_LIMITS.scenarios} scenarios`,
    String(scenarios.length),
    'split them into several files, and choose one with --file',
  );
}

export function checkValueLength({ key, where }: Entry, text: string): void {
  if (text.length <= FILE_LIMITS.valueCharacters) return;
  const what = `${where}: a value is longer than ${FILE_LIMITS.valueCharacters} characters`;
  throw new UserError(what, key, 'shorten it');
}

/**
 * Returns a function to call with each scenario as it is read. It throws a UserError once they are too large together.
 */
export function createTotalsCheck(): (scenario: Scenario) => void {
  let sloCount = 0;
  let expectations = 0;
  let characters = 0;
  return ({ name, source, options, sharedSlos, slos, expect, upgrade }) => {
    const error = (what: string) =>
      new UserError(
        `${source}: the scenarios up to this one have more than ${what} in total`,
        name,
        'remove some, or split the scenarios into several files',
      );
    sloCount += sharedSlos.length + slos.length;
    expectations += expect.length;
    characters += JSON.stringify({ ...options, upgrade }).length;
    if (sloCount > FILE_LIMITS.totalSlos) throw error(`${FILE_LIMITS.totalSlos} SLOs`);
    if (expectations > FILE_LIMITS.totalExpectations) throw error(`${FILE_LIMITS.totalExpectations} expected failures`);
    if (characters > FILE_LIMITS.totalOptionCharacters)
      throw error(`${FILE_LIMITS.totalOptionCharacters} characters of options`);
  };
}
