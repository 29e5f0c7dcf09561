/**
 * Test support: protocol mutants, and clusters that deviate from the plan, with the properties that must detect them.
 */
import { bracha } from '../../../impl/bracha/bracha.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { rumor } from '../../../impl/rumor/rumor.ts';
import { swim } from '../../../impl/swim/swim.ts';
import type { PlanRequest } from '../../plan/plan-request.ts';
import { neverHeals } from './broken-clusters.testkit.ts';
import { mutantNamed, mutantProtocol } from './mutant-protocol.testkit.ts';
import type { FaultFlags, SimScenario } from './scenario.testkit.ts';

interface Defect {
  readonly defect: string;
  /** A function, so that the table can be read without building its mutants. */
  readonly scenario: () => SimScenario | Promise<SimScenario>;
  /** The correct version, if it is not the registered protocol. */
  readonly control?: SimScenario;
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

/**
 * Builds a case that runs one faulty protocol alone. `bug` is a name from mutants.testkit.ts, or the faulty protocol
 * itself.
 */
function mutantCase(
  bug: string | AnyProtocol,
  faults: FaultFlags,
  minInvalidRuns: Readonly<Record<string, number>>,
  options: Partial<PlanRequest> = {},
  seeds = 3,
): Defect {
  const isMutant = typeof bug === 'string';
  const name = isMutant ? mutantNamed(bug).of : bug.name;
  return {
    defect: isMutant ? bug : `a ${name} that throws`,
    scenario: async () => ({ swap: { [name]: isMutant ? await mutantProtocol(bug) : bug } }),
    faults,
    options: { protocols: [name], ...options },
    minInvalidRuns,
    seeds,
  };
}

/** Returns plan options that make the protocol sign its messages. */
const signed = (protocol: string) => ({ overrides: [{ protocol, key: 'signed', text: 'true' }] });

/** Wraps the protocol so that `handle` throws on the 20th message that `member` receives. */
export function throwing(protocol: AnyProtocol, member: string): AnyProtocol {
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

/** A SWIM that claims accuracy (no false positives). */
const accurateSwim: AnyProtocol = {
  ...swim,
  claims: [
    { property: 'accuracy', strength: 'guaranteed', statement: 'no running member is declared dead', source: 'own' },
  ],
};

/** Marks a member dead as soon as it suspects it. */
const hastySwim: AnyProtocol = {
  ...accurateSwim,
  handle(state, event, ctx) {
    const emit: typeof ctx.emit = (line) =>
      ctx.emit(line.kind === 'status' && line.status === 'suspect' ? { ...line, status: 'dead' } : line);
    swim.handle(state, event, { ...ctx, emit });
  },
};

export const DEFECTS: readonly Defect[] = [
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
    scenario: () => ({ swap: { swim: hastySwim }, useSwappedClaims: true }),
    control: { swap: { swim: accurateSwim }, useSwappedClaims: true },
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
    scenario: () => ({ tamper: neverHeals }),
    faults: { partition: true },
    options: { protocols: ['swim'] },
    minInvalidRuns: { convergence: 3, refutation: 3 },
    seeds: 3,
  },
];
