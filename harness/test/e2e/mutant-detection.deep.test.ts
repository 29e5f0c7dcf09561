/**
 * Every property must detect some defect: a protocol mutant, or a cluster that deviates from the plan. Each runs in the simulator with the
 * standard checkers. The control, the correct protocol and cluster on the same plans, must pass. Mutants that only rare plans expose are
 * covered by corpus.deep.test.ts.
 */
import { describe, expect, it } from 'vitest';
import { bracha } from '../../../impl/bracha/bracha.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { rumor } from '../../../impl/rumor/rumor.ts';
import { swim } from '../../../impl/swim/swim.ts';
import { checkers } from '../../../workloads/registry.ts';
import type { Plan } from '../../model/plan.ts';
import type { PropertyResult } from '../../model/verdict.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { neverHeals } from './broken-clusters.testkit.ts';
import { mutantProtocol } from './mutant-protocol.testkit.ts';
import { type FaultFlags, planOf, propertyOf, runOnSim, type SimScenario } from './scenario.testkit.ts';

interface Defect {
  readonly defect: string;
  readonly scenario: SimScenario;
  readonly faults: FaultFlags;
  readonly options: Partial<PlanRequest>;
  /** By property: the minimum number of the `seeds` runs in which it must be `invalid`. */
  readonly minInvalidRuns: Readonly<Record<string, number>>;
  readonly seeds: number;
}

const PARTITION: FaultFlags = { partition: true, loss: '0.1' };
const DELAY: FaultFlags = { delay: '300ms,200ms' };
const MINUTE = { timeMs: 60_000 };
const FOUR_MEMBERS = { nodes: 4 };
/** A kill that lasts longer than failure detection takes. */
const LONG_KILL = { faultEveryMs: 20_000, faultForMs: 11_000 };

/** Builds a case that runs one faulty protocol alone. `bug` is a name from mutants.testkit.ts, or the faulty protocol itself. */
async function mutantCase(
  bug: string | AnyProtocol,
  faults: FaultFlags,
  minInvalidRuns: Readonly<Record<string, number>>,
  options: Partial<PlanRequest> = {},
  seeds = 3,
): Promise<Defect> {
  const protocol = typeof bug === 'string' ? await mutantProtocol(bug) : bug;
  const { name } = protocol;
  const defect = typeof bug === 'string' ? bug : `a ${name} that throws`;
  return {
    defect,
    scenario: { swap: { [name]: protocol } },
    faults,
    options: { protocols: [name], ...options },
    minInvalidRuns,
    seeds,
  };
}

/** Returns plan options that make the protocol sign its messages. */
const signed = (protocol: string) => ({ overrides: [{ protocol, key: 'signed', text: 'true' }] });

/** Wraps the protocol so that `handle` throws on the 20th message that `member` receives. */
function throwing(protocol: AnyProtocol, member: string): AnyProtocol {
  return {
    ...protocol,
    init: (ctx) => ({ inner: protocol.init(ctx), heard: 0 }),
    handle(state, event, ctx) {
      if (event.type === 'message' && ctx.self === member && ++state.heard === 20) throw new RangeError('seeded bug');
      protocol.handle(state.inner, event, ctx);
    },
    view: (state) => protocol.view(state.inner),
  };
}

/** A SWIM that claims accuracy (no false positives) but marks a member dead as soon as it suspects it. */
const hastySwim: AnyProtocol = {
  ...swim,
  claims: [
    { property: 'accuracy', strength: 'guaranteed', statement: 'no running member is declared dead', source: 'own' },
  ],
  handle(state, event, ctx) {
    const emit: typeof ctx.emit = (line) =>
      ctx.emit(line.kind === 'status' && line.status === 'suspect' ? { ...line, status: 'dead' } : line);
    swim.handle(state, event, { ...ctx, emit });
  },
};

const DEFECTS: readonly Defect[] = await Promise.all([
  mutantCase('swimNeverRefutes', PARTITION, { refutation: 3, convergence: 3 }),
  mutantCase('swimInflatesOthers', PARTITION, { refutation: 3 }),
  mutantCase('swimActsOnStaleTimers', PARTITION, { refutation: 3 }),
  mutantCase('swimForgetsDead', PARTITION, { convergence: 3 }),
  mutantCase('swimNeverDetects', { kill: true }, { detection: 3 }, LONG_KILL),
  mutantCase('swimTrustsSignatures', { byzantine: '1:forge' }, { refutation: 3 }, signed('swim')),
  mutantCase('swimTrustsSignatures', { byzantine: '1:bad-signature' }, { refutation: 3 }, signed('swim')),
  mutantCase('swimBelievesAccusers', { byzantine: '1:accuse' }, { refutation: 3 }, signed('swim')),
  {
    defect: 'a swim that declares members dead that it only suspects',
    scenario: { swap: { swim: hastySwim }, useSwappedClaims: true },
    faults: { loss: '0.1' },
    options: { protocols: ['swim'] },
    minInvalidRuns: { accuracy: 3 },
    seeds: 3,
  },

  mutantCase('consulNeverRefutes', { partition: true }, { refutation: 3 }),
  mutantCase('consulConfirmationsRestart', { kill: true }, { detection: 3 }),
  mutantCase('consulForgetsDead', { partition: true }, { convergence: 3 }),

  mutantCase('cassandraNeverReinstates', { partition: true }, { reinstatement: 3 }),
  mutantCase('cassandraForgetsUnreachable', { partition: 'halves' }, { convergence: 3 }, MINUTE),
  mutantCase('cassandraIgnoresGenerations', { kill: true }, { reinstatement: 3 }, { ...MINUTE, ...LONG_KILL }),
  mutantCase(
    'cassandraNeverConvicts',
    { kill: true },
    { detection: 3 },
    { ...MINUTE, faultEveryMs: 50_000, faultForMs: 40_000 },
  ),

  mutantCase('akkaNeverMerges', { kill: '3', partition: true }, { convergence: 3 }, MINUTE),
  mutantCase('akkaNeverReachable', { partition: true }, { reinstatement: 3 }, MINUTE),
  mutantCase(
    'akkaRevivesLeaving',
    { churn: '15/min' },
    { 'membership-legality': 3 },
    { ...MINUTE, withoutState: true },
  ),
  mutantCase(
    'akkaIgnoresConvergence',
    { partition: true, churn: '12/min' },
    { 'membership-legality': 3 },
    { ...MINUTE, withoutState: true },
  ),

  mutantCase('antiEntropyDropsKey', PARTITION, { convergence: 3, 'lost-writes': 3 }),
  mutantCase('antiEntropyForgetsAcknowledged', PARTITION, { 'lost-writes': 3, 'stale-reads': 2 }),
  mutantCase('antiEntropyWallClock', { 'clock-skew': '5s' }, { 'version-order': 3 }),
  mutantCase('antiEntropyTakesOlder', DELAY, { 'version-order': 3, 'lost-writes': 3, convergence: 3 }),
  mutantCase('antiEntropyInvents', PARTITION, { 'phantom-values': 3 }),
  mutantCase('antiEntropyResurrects', { byzantine: '1:replay' }, { 'version-order': 2 }),
  mutantCase('pushFirstPartOnly', {}, { convergence: 3 }, { ratePerSecond: 20 }),

  mutantCase('hybridNeverPulls', PARTITION, { convergence: 3, 'lost-writes': 3 }),
  mutantCase('hybridDeliversTwice', {}, { delivery: 3 }),
  mutantCase('hybridHidesBroadcasts', {}, { coverage: 3, convergence: 3 }),

  mutantCase('aggregationLosesMass', { loss: '0.2' }, { 'mass-conservation': 3 }),
  mutantCase('aggregationDoublesMass', { duplicate: '0.1' }, { 'mass-conservation': 3 }),
  mutantCase('aggregationKeepsMaximum', {}, { estimate: 3 }),

  mutantCase('consensusMajorityOfKnown', { partition: true }, { 'consensus-safety': 3 }),
  mutantCase('consensusTellsNobody', { partition: 'one' }, { 'consensus-termination': 3 }),

  mutantCase('rumorDeliversTwice', PARTITION, { delivery: 3 }),
  mutantCase('rumorInvents', PARTITION, { delivery: 3 }),
  mutantCase('rumorDropsHalf', {}, { coverage: 3 }),
  mutantCase('rumorTrustsSignatures', { byzantine: '1:forge' }, { delivery: 3 }, signed('rumor')),

  mutantCase('brachaBrokenQuorum', { byzantine: '2:equivocate' }, { 'broadcast-safety': 5 }, {}, 10),
  mutantCase('brachaNoAmplification', { byzantine: '2:equivocate' }, { 'broadcast-safety': 2 }, {}, 10),
  mutantCase('brachaNoAmplification', { byzantine: '2:withhold' }, { 'broadcast-safety': 5 }, {}, 10),
  mutantCase('brachaNoAmplification', { byzantine: '1:equivocate' }, { 'broadcast-safety': 3 }, FOUR_MEMBERS),
  mutantCase('brachaAmplifiesEarly', { byzantine: '1:forge' }, { 'broadcast-safety': 3 }, FOUR_MEMBERS),
  mutantCase('brachaCountsVotesTwice', { byzantine: '2:forge' }, { 'broadcast-safety': 3 }),
  mutantCase('brachaKeyedByValue', { byzantine: '2:withhold' }, { 'broadcast-safety': 3 }),
  mutantCase('brachaKeyedByValue', {}, { 'broadcast-safety': 3 }),
  mutantCase('brachaDeliversTwice', { byzantine: '2:withhold' }, { 'broadcast-safety': 3 }),
  mutantCase('brachaDeliversTwice', { byzantine: '1:equivocate' }, { 'broadcast-safety': 3 }, FOUR_MEMBERS),

  mutantCase(throwing(rumor, 'n3'), {}, { 'no-crash': 3 }),
  mutantCase(throwing(bracha, 'n3'), {}, { 'no-crash': 3 }),

  {
    defect: 'a partition that never heals',
    scenario: { tamper: neverHeals },
    faults: { partition: true },
    options: { protocols: ['swim'] },
    minInvalidRuns: { convergence: 3, refutation: 3 },
    seeds: 3,
  },
]);

const failuresIn = (properties: readonly PropertyResult[]): string[] =>
  properties
    .filter((property) => property.verdict === 'invalid' || property.verdict === 'unknown')
    .map((property) => `${property.name}: ${property.verdict}, ${property.reason}`);

/** Results of the correct protocols, cached by plan because many mutants share their plans. */
const checked = new Map<string, readonly PropertyResult[]>();

function runControl(plan: Plan): readonly PropertyResult[] {
  const key = JSON.stringify(plan);
  const properties = checked.get(key) ?? runOnSim(plan).properties;
  checked.set(key, properties);
  return properties;
}

describe.each(DEFECTS)('$defect, with $faults', ({ scenario, faults, options, minInvalidRuns, seeds }) => {
  const plans: Plan[] = Array.from({ length: seeds }, (_, seed) => planOf(`conviction ${seed}`, faults, options));

  it(`is detected within ${seeds} seeds`, () => {
    const runs = plans.map((plan) => runOnSim(plan, scenario).properties);
    for (const [name, minRuns] of Object.entries(minInvalidRuns)) {
      const invalid = runs.map((properties) =>
        properties.find((property) => property.name === name && property.verdict === 'invalid'),
      );
      const found = invalid.filter((property) => property !== undefined);
      expect(found.length, `${name} in ${seeds} seeds`).toBeGreaterThanOrEqual(minRuns);
      for (const property of found) {
        expect(property.beyondClaims).toBeUndefined();
        expect(property.witness?.summary, `${name} names what it has seen`).toMatch(/\bn\d\b/);
        expect(property.witness?.lines.length).toBeGreaterThan(0);
      }
    }
  });

  it('is not reported for the correct version on the same plans', () => {
    for (const plan of plans) {
      const properties = runControl(plan);
      expect(failuresIn(properties)).toEqual([]);
      // The same properties must be valid for the correct protocol, unless only the mutant claims them.
      const valid = properties.filter(({ verdict }) => verdict === 'valid').map(({ name }) => name);
      if (scenario.useSwappedClaims === undefined)
        expect(valid).toEqual(expect.arrayContaining(Object.keys(minInvalidRuns)));
    }
  });
});

/**
 * Properties whose violations are tested elsewhere. In workloads/checkers/: missing responses, and failover, service and survival, which
 * only real systems claim. In nodes.deep.test.ts and logs-and-transactions.test.ts: responses of Maelstrom programs. In linearizability.test.ts:
 * the order of a key's operations. In public-reports.deep.test.ts: leaves. In deployments.deep.test.ts, ghosts.deep.test.ts and addresses.test.ts: deployments.
 * A fault without effect only makes a run unknown (idle-faults.test.ts).
 */
const TESTED_ELSEWHERE = [
  'return-to-idle',
  'api-calls',
  'api-data',
  'assertions',
  'readiness',
  'responsiveness',
  'ghosts',
  'cluster-isolation',
  'preload',
  'linearizability',
  'answers',
  'log',
  'isolation',
  'availability',
  'answered',
  'failover',
  'needless-failover',
  'service',
  'final-availability',
  'join-before-serving',
  'graceful-leave',
  'survival',
  'fault-effect',
];

it('has a defect for every property that is not tested elsewhere', () => {
  const checked = checkers.flatMap((checker) => checker.properties.map((property) => property.name));
  const covered = new Set(DEFECTS.flatMap((defect) => Object.keys(defect.minInvalidRuns)));
  expect(checked.filter((name) => !covered.has(name)).sort()).toEqual(TESTED_ELSEWHERE.toSorted());
});

it('reports the member whose protocol throws, with the exception', () => {
  const plan = planOf('thrown', {}, { protocols: ['swim', 'rumor'] });
  const { witness } = propertyOf(runOnSim(plan, { swap: { rumor: throwing(rumor, 'n3') } }).properties, 'no-crash');
  expect(witness?.summary).toContain('n3 crashed at');
  expect(witness?.summary).toContain('RangeError: seeded bug');
});
