/** A search's code coverage, in its summary and in its output directory. */
import { posix } from 'node:path';
import { type CodeCoverage, coverProfile, uncoveredFunctions } from '../../../domain/model/systems/code-coverage.ts';
import { PLAIN_TERMINAL, wrapped } from '../../../harness/app/text/terminal-text.ts';
import { table } from '../../../reports/terminal/layout.ts';
import { formatNumber, plural } from '../../../util/format.ts';

const PROFILE_FILE = 'coverage.out';
const FUNCTIONS_FILE = 'uncovered-functions.txt';
const MAX_PACKAGES = 8;
const MAX_FUNCTIONS = 4;

/** Shows the packages in which the most statements ran. */
export function codeCoverageTable(code: CodeCoverage | undefined): string[] {
  if (code === undefined) return [];
  const uncovered = uncoveredFunctions(code);
  const shown = code.packages.toSorted((a, b) => b.covered - a.covered).slice(0, MAX_PACKAGES);
  const rows = shown.map(({ package: path, covered, statements }) => {
    const names = uncovered.filter((one) => one.package === path).map(({ name }) => name);
    const more = names.length > MAX_FUNCTIONS ? ` and ${names.length - MAX_FUNCTIONS} more` : '';
    return {
      title: path.replace(/^github\.com\//, ''),
      cells: [formatNumber(covered), formatNumber(statements), ((100 * covered) / statements).toFixed(1)],
      details: names.length === 0 ? [] : [`never ran: ${names.slice(0, MAX_FUNCTIONS).join(', ')}${more}`],
    };
  });
  const hidden = code.packages.length - shown.length;
  return [
    ...table('Statement coverage', ['covered', 'total', '%'], rows, PLAIN_TERMINAL),
    ...(hidden > 0 ? [`  and ${plural(hidden, 'more package')}`] : []),
    ...wrapped('  ', `With --out, ${PROFILE_FILE} and ${FUNCTIONS_FILE} have the details.`),
  ];
}

/** Returns the contents by file name. */
export function codeCoverageFiles(code: CodeCoverage | undefined): Record<string, string> {
  if (code === undefined) return {};
  const lines = uncoveredFunctions(code).map((one) => `${posix.join(one.package, one.position)}: ${one.name}\n`);
  return { [PROFILE_FILE]: coverProfile(code), [FUNCTIONS_FILE]: lines.join('') };
}
