/**
 * A trial that exits early after restarts must have the same verdicts as a full run. HEARSAY_SEEDS sets the number of
 * plans.
 */
// @module-tag slow
import { expect, it } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { ANALYZER_DEPENDENCIES, PLAN_CATALOG } from '../../harness/app/registry.testkit.ts';
import { mutantProtocol } from '../../harness/test/e2e/mutant-protocol.testkit.ts';
import { planOf, seedCount } from '../../harness/test/e2e/scenario.testkit.ts';
import type { AnyProtocol } from '../../impl/protocol.ts';
import { NEMESES } from '../../nemesis/registry.ts';
import { DEFAULT_SPACE, generateTrial } from './generate/generate-trial.ts';
import { withSwaps } from './swaps.testkit.ts';
import { runTrial } from './trial.ts';

const PLANS = seedCount(3, 8);

/**
 * Generates plans in which some members restart and others stay down: only there does a restart affect the early exit.
 */
function plansFor(protocol: string): Plan[] {
  const space = { ...DEFAULT_SPACE, protocols: [protocol], nodes: [4, 5], timeMs: [5000, 10_000] } as const;
  const plans: Plan[] = [];
  for (let seed = 0; plans.length < PLANS; seed++) {
    const plan = generateTrial(space, `early-exit-${seed}`, PLAN_CATALOG, NEMESES);
    const restarts = plan?.faults.some((fault) => fault.type === 'kill' && fault.restart === 'with-state');
    if (restarts && plan?.closing.core !== undefined) plans.push(plan);
  }
  return plans;
}

/** A trial that collects metrics never exits early. */
function run(plan: Plan, swaps: Readonly<Record<string, AnyProtocol>>, measures: boolean) {
  const deps = { ...ANALYZER_DEPENDENCIES, protocols: withSwaps(ANALYZER_DEPENDENCIES.protocols, swaps) };
  let endNs = 0;
  const { properties } = runTrial(plan, deps, {
    measures,
    record(line) {
      if (line.type === 'end') endNs = line.time;
    },
  });
  return { endNs, verdicts: properties.map(({ name, verdict }) => `${name}: ${verdict}`) };
}

function compare(protocol: string, swaps: Readonly<Record<string, AnyProtocol>> = {}) {
  return plansFor(protocol).map((plan) => {
    const [early, full] = [run(plan, swaps, false), run(plan, swaps, true)];
    expect(early.verdicts, plan.seed).toEqual(full.verdicts);
    return { isShorter: early.endNs < full.endNs, verdicts: full.verdicts };
  });
}

it.each(['swim', 'consul', 'cassandra', 'akka'])('%s keeps its verdicts', (protocol) => {
  expect(compare(protocol).some(({ isShorter }) => isShorter)).toBe(true);
});

it.each([
  ['swim', 'swimNeverDetects'],
  ['swim', 'swimNeverRefutes'],
  ['swim', 'swimActsOnStaleTimers'],
  ['consul', 'consulNeverRefutes'],
  ['cassandra', 'cassandraNeverConvicts'],
])('%s with the seeded bug %s keeps its verdicts', async (protocol, bug) => {
  const results = compare(protocol, { [protocol]: await mutantProtocol(bug) });
  expect(results.flatMap(({ verdicts }) => verdicts)).toContainEqual(expect.stringMatching(/: invalid$/));
});

it('does not wait for a restarted member to detect a crash that it does not know of', () => {
  const swim = ANALYZER_DEPENDENCIES.protocols.get('swim') as AnyProtocol;
  // Like a gossip library, this variant restarts with an empty view even if its disk is kept.
  const stateless: AnyProtocol = {
    ...swim,
    handle: (state, event, ctx) => swim.handle(state, event, { ...ctx, persist: () => undefined }),
  };
  const base = planOf('restart', {}, { protocols: ['swim'], nodes: 4, timeMs: 5000 });
  const { healAtMs } = base.closing;
  const faults: Plan['faults'] = [
    { id: 'crash', type: 'kill', targets: ['n4'], restart: 'never', atMs: 3000, untilMs: healAtMs },
    { id: 'restart', type: 'kill', targets: ['n1', 'n2', 'n3'], restart: 'with-state', atMs: 3010, untilMs: 3500 },
  ];
  const [early, full] = [false, true].map((measures) => run({ ...base, faults }, { swim: stateless }, measures));
  expect(early?.verdicts).toEqual(full?.verdicts);
  expect(early?.endNs).toBeLessThan(full?.endNs ?? 0);
});
