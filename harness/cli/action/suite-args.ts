/** Without the input `args`, the action is `hearsay test --against BASELINE`. */
import { readSuiteText, suiteFileIn } from '../../gates/suite/file/find-file.ts';
import { SUITE_FILE } from '../../gates/suite/suite.ts';
import { UserError } from '../../model/errors.ts';
import type { Environment } from './inputs.ts';

export const runsSuite = ({ ARGS = '' }: Environment): boolean => ARGS.trim() === '';

/** Returns the flags of `hearsay test`. Throws a UserError. */
export function suiteArgs({ SUITE, BUILD, SLO, RUNS, BASELINE, ALLOW_REGRESSION }: Environment): string[] {
  const file = findFile(SUITE || undefined);
  for (const [name, value] of Object.entries({ build: BUILD, slo: SLO }))
    if (value?.trim()) throw new UserError(`the input ${name} needs the input args`, value, `move it into ${file}`);
  return [
    ...['--file', file],
    ...(RUNS ? ['--runs', RUNS] : []),
    ...(BASELINE ? ['--against', BASELINE] : []),
    ...(BASELINE && ALLOW_REGRESSION === 'true' ? ['--allow-regression'] : []),
  ];
}

function findFile(given: string | undefined): string {
  const file = given === undefined ? suiteFileIn('.') : readSuiteText(given).path;
  if (file !== undefined) return file;
  const hint = 'name the file in the input file, or give args flags of hearsay nemesis, such as --partition';
  throw new UserError(`the input args is empty, and there is no ${SUITE_FILE}`, undefined, hint);
}
