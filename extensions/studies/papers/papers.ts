/**
 * The tables that need no simulated cluster; the `papers` command adds Lifeguard's. To add one, export a `Paper` and
 * list it here.
 */
import { averagingFactors } from './averaging.ts';
import type { Paper } from './cell.ts';
import { demersPull, demersTable1, demersTable2 } from './demers.ts';
import { disseminationRounds } from './rounds.ts';
import { swimFalseSuspicions, swimFirstProbe } from './swim.ts';

export const PAPERS: readonly Paper[] = [
  demersTable1,
  demersTable2,
  demersPull,
  disseminationRounds,
  averagingFactors,
  swimFirstProbe,
  swimFalseSuspicions,
];
