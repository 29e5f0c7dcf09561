/** The part of a search's summary that says how many trials tested each claimed property. */
import { table } from '../../../reports/terminal/layout.ts';
import { type ClaimCounts, missedClaims, untestedClaims } from '../../search/tested-claims.ts';
import { formatNumber } from '../../util/format.ts';
import { PLAIN_TERMINAL, wrapped } from '../terminal-text.ts';

export function claimsTable(counts: ClaimCounts = {}): string[] {
  const rows = Object.entries(counts).map(([title, { tested }]) => ({ title, cells: [formatNumber(tested)] }));
  return rows.length === 0 ? [] : table('Properties', ['trials that tested it'], rows, PLAIN_TERMINAL);
}

/** Returns the lines that qualify a search without a violation. */
export function untestedNote(counts: ClaimCounts | undefined): string[] {
  const untested = untestedClaims(counts);
  const advice = missedClaims(counts).length === 0 ? '' : '; increase --runs or --time';
  return untested.length === 0 ? [] : wrapped('not tested: ', `${untested.join(', ')}${advice}`);
}
