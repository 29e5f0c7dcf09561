import { expect, it } from 'vitest';
import { BUILTIN_PROTOCOLS } from '../app/protocol-registry.ts';
import { EXIT } from '../model/verdict.ts';
import { planOf } from '../test/e2e/scenario.testkit.ts';
import { exploreExitCode } from './explore-file.ts';
import { addTally, addTrial, emptyTally, type SearchTally } from './tally.ts';
import { type ClaimCounts, untestedClaims } from './tested-claims.ts';
import { runTrial } from './trial.ts';

const tallyWith = (claims: ClaimCounts | undefined): SearchTally => ({ ...emptyTally(), tried: 1, valid: 1, claims });

function merged(...all: readonly (ClaimCounts | undefined)[]): SearchTally {
  const tally = emptyTally();
  for (const claims of all) addTally(tally, tallyWith(claims));
  return tally;
}

it('counts the trials that tested each claim', () => {
  const tally = emptyTally();
  const add = (faults: Record<string, string>): void => {
    const plan = planOf('claims', faults, { protocols: ['swim'], nodes: 4, timeMs: 20_000 });
    addTrial(tally, tally.tried, plan, runTrial(plan, BUILTIN_PROTOCOLS.analyzerDeps));
  };
  add({ loss: '0.05' });
  expect(untestedClaims(tally.claims)).toContain('swim/detection');
  // As in a single run, a claim that no planned fault concerns leaves the verdict alone.
  expect(exploreExitCode(tally)).toBe(EXIT.ok);
  add({ kill: 'n1' });
  expect(tally.claims).toMatchObject({ 'swim/convergence': { tested: 2 }, 'swim/detection': { tested: 1 } });
});

it('is unknown if trials missed a claim, unless another one tested it', () => {
  const missed = { 'a/detection': { tested: 0, missed: 1 } };
  expect(exploreExitCode(merged(missed, missed))).toBe(EXIT.unknown);
  expect(exploreExitCode(merged(missed, { 'a/detection': { tested: 1, missed: 0 } }))).toBe(EXIT.ok);
});

it('has no counts if a shard of an older version has none', () => {
  expect(merged({}, undefined, {}).claims).toBeUndefined();
});
