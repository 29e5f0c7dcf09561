/**
 * Checks that a search covers what it claims to. Every fault kind and Byzantine behaviour is generated, and every
 * declared `sometimes` condition is reachable: most within a few random trials, the rest with handwritten plans for
 * cases that the generator does not produce, such as large data or a limit that is off by default.
 */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../harness/app/registry.testkit.ts';
import { planOf } from '../../harness/test/e2e/scenario.testkit.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { protocols } from '../../impl/registry.ts';
import { isByzantineBehaviour, NEMESES, PROTOCOL_FAULT_KINDS } from '../../nemesis/registry.ts';
import { runBatch } from './batch.ts';
import { generateTrial } from './generate/generate-trial.ts';
import { withLargeValue } from './generate/larger-values.ts';
import type { TrialSpace } from './generate/trial-space.ts';
import { withSwaps } from './swaps.testkit.ts';
import { runTrial } from './trial.ts';

const REAL = [...protocols.values()].filter(({ name }) => !name.startsWith('textbook/'));
/**
 * Every Byzantine behaviour must appear within this many plans. Most are outside the fault model, and so are sampled
 * rarely.
 */
const MAX_PLANS = 3000;
/** All conditions must be reached within this many trials. Most protocols need fewer than ten. */
const MAX_TRIALS = 60;

const TAKES_LOWEST = new URL('../../corpus/consensus-takes-lowest.json', import.meta.url);

/** Pads all values to the maximum size. Register and broadcast values normally have only a few bytes. */
function withLargeValues(plan: Plan): Plan {
  return { ...plan, operations: plan.operations.map(withLargeValue) };
}

function flooded(name: string): Plan {
  const overrides = [{ protocol: name, key: 'peerMessagesPerSecond', text: '60' }];
  return planOf('sometimes', { byzantine: '1:flood' }, { protocols: [name], nodes: 4, timeMs: 5000, overrides });
}

/** Handwritten plans for conditions that random trials rarely or never reach, keyed by `protocol: condition`. */
const HANDWRITTEN: Readonly<Record<string, () => Plan>> = {
  'swim: limited': () => flooded('swim'),
  // Only 1 in 20 random plans has a sync in flight during a leave.
  'swim: sync-races-leave': () => {
    const overrides = [{ protocol: 'swim', key: 'syncIntervalMs', text: '20' }];
    return planOf('sometimes', { churn: '2/s', delay: '50ms' }, { protocols: ['swim'], timeMs: 10_000, overrides });
  },
  'rumor: limited': () => flooded('rumor'),
  'rumor: more-than-a-round-carries': () => {
    const overrides = [{ protocol: 'rumor', key: 'maxDatagramsPerRound', text: '8' }];
    const over = { protocols: ['rumor'], nodes: 4, timeMs: 5000, ratePerSecond: 40, overrides };
    return withLargeValues(planOf('sometimes', {}, over));
  },
  // Only 1 in 60 random plans downs a running member.
  'akka: rejoined': () => {
    const overrides = [{ protocol: 'akka', key: 'downing', text: 'keep-majority' }];
    return planOf('sometimes', { partition: 'one' }, { protocols: ['akka'], nodes: 4, timeMs: 20_000, overrides });
  },
  // Only 1 in 100 random plans reaches this, so reuse the corpus plan of a bug that needs it.
  'consensus: highest-accepted-chosen': () =>
    (JSON.parse(readFileSync(TAKES_LOWEST, 'utf8')) as { readonly plan: Plan }).plan,
  // At least ten keys of 512 bytes each: a member that restarts without state is missing all of them.
  'anti-entropy: streamed': () => {
    const over = { protocols: ['anti-entropy'], nodes: 4, timeMs: 10_000, ratePerSecond: 20, withoutState: true };
    return withLargeValues(planOf('sometimes', { kill: '1' }, over));
  },
};

/** Returns the conditions that a plan reaches, as `protocol: condition`. */
function reachedBy(plan: Plan, known: ReadonlyMap<string, AnyProtocol> = protocols): readonly string[] {
  return Object.keys(runTrial(plan, { ...ANALYZER_DEPENDENCIES, protocols: known }).coverage.sometimes);
}

/** Returns the conditions that random trials reach, stopping once all of `wanted` are reached. */
function reachedByRandomTrials(
  protocol: AnyProtocol,
  wanted: ReadonlySet<string>,
  trials: number,
): ReadonlySet<string> {
  const space: TrialSpace = { protocols: [protocol.name], nodes: [4, 7], timeMs: [10_000, 10_000], settings: 'drawn' };
  const deps = { ...ANALYZER_DEPENDENCIES, protocols: withSwaps(protocols, { [protocol.name]: protocol }) };
  const reached = new Set<string>();
  for (let trial = 0; trial < trials && [...wanted].some((condition) => !reached.has(condition)); trial++) {
    const task = { space, seed: 'sometimes', trials: [trial], first: false };
    const { coverage } = runBatch(task, { catalog: PLAN_CATALOG, nemeses: NEMESES, deps });
    for (const condition of Object.keys(coverage.sometimes)) reached.add(condition);
  }
  return reached;
}

function declaredBy({ name, sometimes = {} }: AnyProtocol): string[] {
  return Object.keys(sometimes).map((condition) => `${name}: ${condition}`);
}

describe.each(REAL.map((protocol) => ({ protocol, name: protocol.name })))('$name', ({ protocol }) => {
  const declared = declaredBy(protocol);

  it('is tested with every fault kind and each of its Byzantine behaviours', () => {
    const byzantineBehaviours = Object.keys(protocol.byzantineBehaviours ?? {});
    const kinds = PROTOCOL_FAULT_KINDS.map(({ type }) => type).filter(
      (type) => byzantineBehaviours.length > 0 || !isByzantineBehaviour(type),
    );
    const missing = new Set([
      ...kinds,
      ...byzantineBehaviours.map((byzantineBehaviour) => `byzantine: ${byzantineBehaviour}`),
    ]);
    const space = { protocols: [protocol.name], nodes: [4, 9], timeMs: [10_000, 10_000], settings: 'quick' } as const;
    for (let index = 0; index < MAX_PLANS && missing.size > 0; index++) {
      for (const fault of generateTrial(space, `drawn-${index}`, PLAN_CATALOG, NEMESES)?.faults ?? []) {
        missing.delete(fault.type);
        if (fault.type === 'byzantine') missing.delete(`byzantine: ${fault.behaviour}`);
      }
    }
    expect([...missing]).toEqual([]);
  });

  it('declares conditions, reaches all of them, and reaches no undeclared one', () => {
    expect(declared.length).toBeGreaterThanOrEqual(2);
    const expected = new Set(declared.filter((condition) => HANDWRITTEN[condition] === undefined));
    const reached = reachedByRandomTrials(protocol, expected, MAX_TRIALS);
    expect([...expected].filter((condition) => !reached.has(condition))).toEqual([]);
    expect([...reached].filter((condition) => !declared.includes(condition))).toEqual([]);
  });
});

it.each(Object.entries(HANDWRITTEN))('%s is reached by its handwritten plan', (condition, plan) => {
  expect(REAL.flatMap(declaredBy)).toContain(condition);
  expect(reachedBy(plan())).toContain(condition);
});

it('detects a declared condition that is never reached, and a reached one that is not declared', () => {
  const swim = REAL.find(({ name }) => name === 'swim');
  expect(swim).toBeDefined();
  const misdeclared: AnyProtocol = {
    ...swim,
    sometimes: { 'never-reached': { doc: 'nothing in the code says so' } },
  } as AnyProtocol;
  const declared = new Set(declaredBy(misdeclared));
  const reached = reachedByRandomTrials(misdeclared, declared, 12);
  expect([...declared].filter((condition) => !reached.has(condition))).toEqual(['swim: never-reached']);
  expect([...reached].filter((condition) => !declared.has(condition))).toContain('swim: suspicion-refuted');
});
