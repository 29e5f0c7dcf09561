import { expect, it } from 'vitest';
import { builtinProtocols } from '../../harness/app/protocol-registry.ts';
import type { PlanRequest } from '../../harness/plan/plan-request.ts';
import { type FaultFlags, planOf } from '../../harness/test/e2e/scenario.testkit.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { runTrials } from './batch.ts';
import { exploreExitCode } from './explore-file.ts';
import { DEFAULT_SPACE } from './generate/generate-trial.ts';
import type { TrialSpace } from './generate/trial-space.ts';
import { addTally, emptyTally, type SearchTally } from './tally.ts';
import { type ClaimCounts, untestedClaims } from './tested-claims.ts';

const tallyWith = (claims: ClaimCounts): SearchTally => ({ ...emptyTally(), tried: 1, valid: 1, claims });

function merged(...all: readonly ClaimCounts[]): SearchTally {
  const tally = emptyTally();
  for (const claims of all) addTally(tally, tallyWith(claims));
  return tally;
}

const SWIM: TrialSpace = { ...DEFAULT_SPACE, protocols: ['swim'] };

/** Returns the tally of one trial for each set of faults. */
function tallyOf(space: TrialSpace, faults: readonly FaultFlags[], request: Partial<PlanRequest> = {}): SearchTally {
  const plans = faults.map((flags) =>
    planOf('claims', flags, { protocols: space.protocols, nodes: 4, timeMs: 20_000, ...request }),
  );
  const task = { space, seed: 'claims', trials: [...plans.keys()], first: false };
  return runTrials(task, () => plans.shift(), builtinProtocols().analyzerDeps);
}

it('counts the trials that tested each claim', () => {
  const { claims } = tallyOf(SWIM, [{ loss: '0.05' }, { kill: 'n1' }]);
  expect(claims).toMatchObject({ 'swim/convergence': { tested: 2 }, 'swim/detection': { tested: 1 } });
});

it.each([
  [{}, EXIT.unknown],
  [{ faults: ['loss', 'kill'] }, EXIT.unknown],
  [{ faults: ['loss'] }, EXIT.ok],
  [{ excludedFaults: ['kill', 'churn'] }, EXIT.ok],
])('an untested claim passes only if the flags exclude it: %j', (flags, code) => {
  const tally = tallyOf({ ...SWIM, ...flags }, [{ loss: '0.05' }]);
  expect([untestedClaims(tally.claims), exploreExitCode(tally)]).toEqual([['swim/detection'], code]);
});

it('an untested claim passes if the settings void it', () => {
  const overrides = [{ protocol: 'aggregation', key: 'cyclesPerEpoch', text: '20' }];
  const tally = tallyOf({ ...SWIM, protocols: ['aggregation'], overrides }, [{ loss: '0.05' }], { overrides });
  expect([untestedClaims(tally.claims), exploreExitCode(tally)]).toEqual([['aggregation/estimate'], EXIT.ok]);
});

it('is unknown if trials missed a claim, unless another one tested it', () => {
  const missed = { 'a/detection': { tested: 0, missed: 1 } };
  expect(exploreExitCode(merged(missed, missed))).toBe(EXIT.unknown);
  expect(exploreExitCode(merged(missed, { 'a/detection': { tested: 1, missed: 0 } }))).toBe(EXIT.ok);
});
