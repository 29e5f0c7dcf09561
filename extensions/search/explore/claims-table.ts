/** The part of a search's summary that says how many trials tested each claimed property. */

import { PLAIN_TERMINAL, wrapped } from '../../../harness/app/text/terminal-text.ts';
import { table } from '../../../reports/terminal/layout.ts';
import { formatNumber } from '../../../util/format.ts';
import { type ClaimCounts, missedClaims, untestedClaims } from '../tested-claims.ts';

export function claimsTable(counts: ClaimCounts): string[] {
  const rows = Object.entries(counts).map(([title, { tested }]) => ({ title, cells: [formatNumber(tested)] }));
  return rows.length === 0 ? [] : table('Properties', ['trials that tested it'], rows, PLAIN_TERMINAL);
}

/** Returns the lines that qualify a search without a violation. */
export function untestedNote(counts: ClaimCounts): string[] {
  const missed = missedClaims(counts);
  const excluded = untestedClaims(counts).filter((claim) => !missed.includes(claim));
  return [
    ...(excluded.length === 0 ? [] : wrapped('not tested with these flags: ', excluded.join(', '), 2)),
    ...(missed.length === 0 ? [] : wrapped('not tested: ', `${missed.join(', ')}; increase --runs or --time`)),
  ];
}
