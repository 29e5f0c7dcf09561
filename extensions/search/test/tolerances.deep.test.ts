/**
 * Byzantine tolerance: each claim holds with as many Byzantine members as it allows, and unclaimed behaviours do cause
 * violations. For bracha, see byzantine.deep.test.ts. HEARSAY_SEEDS sets the number of plans per entry of a protocol's
 * `tolerates`, and HEARSAY_PREFIX selects other seeds. The plans rotate through:
 * - each behaviour alone and all mixed; signed and unsigned if both are claimed
 * - 7, 4, 10 and 13 members; the claimed number of Byzantine members and half of it
 * - no other fault, packet loss, and a crash
 */
// @module-tag slow
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { TOLERANCE_EXCEEDED } from '../../../domain/model/results/verdict-display.ts';
import type { PropertyResult } from '../../../domain/model/verdict.ts';
import { ANALYZER_DEPENDENCIES } from '../../../harness/app/registry.testkit.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import {
  type FaultFlags,
  measureOnSim,
  planOf,
  propertyOf,
  runOnSim,
  seedCount,
} from '../../../harness/test/e2e/scenario.testkit.ts';
import { settingsOf, type Tolerance } from '../../../impl/protocol.ts';
import { protocols } from '../../../impl/registry.ts';
import { runTrial } from '../trial.ts';

const SEEDS = seedCount(12);
const PREFIX = process.env.HEARSAY_PREFIX ?? 'tolerance';
const TIMEOUT_MS = 60_000 + SEEDS * 1500;
/** Number of plans after which a long run logs its progress and yields to the test runner. */
const LOG_EVERY = 250;
/** An unclaimed behaviour must cause a violation within this many seeds. */
const VIOLATED_WITHIN = 10;

interface Variant {
  readonly name: string;
  /** One behaviour, or a comma-separated list from which each Byzantine member picks one at random. */
  readonly behaviour: string;
  /** Undefined if the protocol has no `signed` setting. */
  readonly signed: boolean | undefined;
}

const REAL = [...protocols.values()].filter(({ name }) => !name.startsWith('textbook/'));

function modesOf(name: string): readonly (boolean | undefined)[] {
  return 'signed' in (protocols.get(name)?.settings ?? {}) ? [false, true] : [undefined];
}

const VARIANTS: readonly Variant[] = REAL.flatMap(({ name, byzantineBehaviours }) =>
  Object.keys(byzantineBehaviours ?? {}).flatMap((behaviour) =>
    modesOf(name).map((signed) => ({ name, behaviour, signed })),
  ),
);

function overridesOf({ name, behaviour, signed }: Variant): SettingOverride[] {
  // Without downing, Akka does not claim detection.
  if (name === 'akka' && behaviour === 'replay') return [{ protocol: name, key: 'downing', text: 'keep-majority' }];
  return signed === undefined ? [] : [{ protocol: name, key: 'signed', text: String(signed) }];
}

function planFor(
  variant: Variant,
  seed: string,
  nodes: number,
  byzantineMembers: number,
  faults: FaultFlags = {},
  timeMs = 15_000,
) {
  const byzantine = `${byzantineMembers}:${variant.behaviour}`;
  const options = { protocols: [variant.name], nodes, overrides: overridesOf(variant), timeMs, withoutState: true };
  return planOf(seed, { byzantine, ...faults }, options);
}

interface ClaimedTolerance {
  readonly name: string;
  /** The behaviours as text, for the test title. */
  readonly byzantineBehaviours: string;
  readonly variants: readonly Variant[];
  readonly properties: readonly string[];
  byzantineMembers(variant: Variant, nodes: number): number;
}

function claimedTolerance(name: string, { behaviours, properties, byzantineMembers }: Tolerance): ClaimedTolerance {
  const protocol = protocols.get(name);
  const count = ({ signed }: Variant, nodes: number): number =>
    byzantineMembers({ ...settingsOf<object>(protocol?.settings ?? {}, 'quick'), signed }, nodes);
  const named = behaviours === 'all' ? Object.keys(protocol?.byzantineBehaviours ?? {}) : behaviours;
  const mixed = named.length > 1 ? [named.join(',')] : [];
  const ways = modesOf(name)
    .flatMap((signed) => [...named, ...mixed].map((behaviour): Variant => ({ name, behaviour, signed })))
    .filter((variant) => count(variant, 7) > 0);
  const modes = new Set(ways.map(({ signed }) => signed));
  const byzantineBehaviours = `${modes.size === 1 && modes.has(true) ? 'signed, ' : ''}${named.join(', ')}`;
  return { name, byzantineBehaviours, variants: ways, properties, byzantineMembers: count };
}

const CLAIMED = REAL.filter(({ name }) => name !== 'bracha').flatMap(({ name, tolerates }) =>
  (tolerates ?? []).map((tolerance) => claimedTolerance(name, tolerance)),
);

const SIZES = [7, 4, 10, 13] as const;
const OTHER_FAULTS: readonly FaultFlags[] = [{}, { loss: '0.1' }, { kill: 'one' }];

function byzantineMembersIn(plan: Plan): number {
  return new Set(plan.faults.flatMap((fault) => (fault.type === 'byzantine' ? fault.targets : []))).size;
}

describe.each(CLAIMED)(
  '$name against Byzantine members ($byzantineBehaviours)',
  ({ name, byzantineBehaviours, variants, properties, byzantineMembers }) => {
    it('upholds its claims, also under packet loss and crashes', { timeout: TIMEOUT_MS }, async () => {
      const seen = new Map(properties.map((property) => [property, { valid: 0, checked: 0 }]));
      const violated: string[] = [];
      const logProgress = (plans: number): void => {
        const checked = [...seen].map(([property, count]) => `${count.checked} of ${property} (${count.valid} valid)`);
        console.log(
          `${name} (${byzantineBehaviours}): ${plans} plans, judged ${checked.join(', ')}, ${violated.length} broken`,
        );
      };
      for (let seed = 0; seed < SEEDS; seed++) {
        const variant = variants[seed % variants.length];
        if (variant === undefined) throw new Error(`${name} claims nothing of ${byzantineBehaviours}`);
        // Each variant starts at a different size and fault, so that a few seeds cover them all.
        const turn = Math.floor(seed / variants.length) + (seed % variants.length);
        const nodes = SIZES[turn % SIZES.length] ?? 0;
        // Some plans use half the tolerated number, which leaves more correct members to check.
        const byzantineCount = Math.ceil(
          byzantineMembers(variant, nodes) / (Math.floor(turn / SIZES.length) % 2 === 0 ? 1 : 2),
        );
        const plan = planFor(
          variant,
          `${PREFIX} ${seed}`,
          nodes,
          byzantineCount,
          OTHER_FAULTS[turn % OTHER_FAULTS.length],
        );
        expect(byzantineMembersIn(plan)).toBe(byzantineCount);
        // A trial may end before the delivery bound, which coverage needs.
        const { properties: checked } = seen.has('coverage') ? runOnSim(plan) : runTrial(plan, ANALYZER_DEPENDENCIES);
        for (const [wanted, count] of seen) {
          const property = propertyOf(checked, wanted);
          // With only one correct member there may be nothing to check, so `valid` is required of some plan, not of
          // each.
          const holds = property.verdict !== 'invalid' && property.violations === 0;
          if (!holds || property.beyondClaims?.startsWith(TOLERANCE_EXCEEDED) === true) {
            const what = property.beyondClaims ?? property.witness?.summary ?? property.reason;
            violated.push(`${wanted}, ${variant.behaviour}, signed ${variant.signed}, seed ${seed}: ${what}`);
          }
          count.checked += property.judged;
          if (property.verdict === 'valid') count.valid++;
        }
        if ((seed + 1) % LOG_EVERY === 0) {
          logProgress(seed + 1);
          await setImmediate();
        }
      }
      logProgress(SEEDS);
      expect(violated).toEqual([]);
      for (const [property, { valid, checked }] of seen) {
        expect(valid, property).toBeGreaterThan(0);
        expect(checked, property).toBeGreaterThan(0);
      }
    });
  },
);

/** Behaviours that a protocol does not claim to tolerate, and the property that each violates. */
const UNTOLERATED: readonly (readonly [name: string, behaviour: string, property: string])[] = [
  ['swim', 'accuse', 'refutation'],
  ['swim', 'forge', 'refutation'],
  ['swim', 'bad-signature', 'refutation'],
  ['swim', 'sybil', 'convergence'],
  ['consul', 'accuse', 'refutation'],
  ['consul', 'forge', 'refutation'],
  ['consul', 'sybil', 'convergence'],
  ['cassandra', 'accuse', 'reinstatement'],
  ['cassandra', 'sybil', 'reinstatement'],
  ['akka', 'forge', 'convergence'],
  ['rumor', 'forge', 'delivery'],
  ['rumor', 'corrupt', 'delivery'],
  ['rumor', 'bad-signature', 'delivery'],
  ['anti-entropy', 'corrupt', 'phantom-values'],
  ['anti-entropy', 'forge', 'version-order'],
  ['push', 'corrupt', 'phantom-values'],
  ['push', 'false-digest', 'version-order'],
  ['hybrid', 'corrupt', 'phantom-values'],
  ['hybrid', 'forge', 'version-order'],
  ['aggregation', 'poison', 'mass-conservation'],
  ['consensus', 'equivocate', 'consensus-safety'],
  ['consensus', 'vote-twice', 'consensus-safety'],
  ['consensus', 'corrupt', 'consensus-safety'],
];

describe.each(UNTOLERATED)('%s against Byzantine members that %s', (name, behaviour, property) => {
  it(`violates ${property} within ${VIOLATED_WITHIN} seeds, outside the fault model`, () => {
    const signed = 'signed' in (protocols.get(name)?.settings ?? {}) ? false : undefined;
    let violated: PropertyResult | undefined;
    for (let seed = 0; seed < VIOLATED_WITHIN && violated === undefined; seed++) {
      const plan = planFor({ name, behaviour, signed }, `broken ${seed}`, 7, 2);
      const result = propertyOf(runOnSim(plan).properties, property);
      if (result.violations > 0) violated = result;
    }
    expect(violated?.verdict).toBe('not-applicable');
    expect(violated?.beyondClaims).toMatchSnapshot();
  });
});

/**
 * Unlike for bracha (byzantine.deep.test.ts), f + 1 Byzantine members violate none of these claims. They do not rely on
 * quorums, so a correct member is as safe among Byzantine members as among correct ones.
 *
 * | claims | f | with f + 1 |
 * |---|---|---|
 * | about views and dissemination | n - 2 | one correct member is left, so there is no pair to check |
 * | about each member by itself | n - 1 | no correct member is left, so the plan is rejected |
 *
 * The unclaimed behaviours above, and the mutants of the defences (mutant-detection.deep.test.ts), show that the
 * properties can fail.
 */
describe.each(CLAIMED)(
  '$name with one more Byzantine member than it tolerates ($byzantineBehaviours)',
  ({ name, variants, properties, byzantineMembers }) => {
    it('leaves nothing to check, and is outside the fault model', () => {
      for (const [turn, variant] of variants.entries()) {
        // With few seeds, each variant runs at only one size, in rotation.
        const sizes = SEEDS < LOG_EVERY ? [SIZES[turn % SIZES.length] as number] : SIZES;
        for (const [sizeIndex, nodes] of sizes.entries()) {
          const maxByzantine = byzantineMembers(variant, nodes);
          if (maxByzantine === nodes - 1) {
            expect(() => planFor(variant, 'one more', nodes, maxByzantine + 1)).toThrow('--byzantine');
            continue;
          }
          const plan = planFor(
            variant,
            'one more',
            nodes,
            maxByzantine + 1,
            OTHER_FAULTS[(turn + sizeIndex) % OTHER_FAULTS.length],
          );
          const checked = runTrial(plan, ANALYZER_DEPENDENCIES).properties;
          for (const wanted of properties) {
            const property = propertyOf(checked, wanted);
            expect(property.beyondClaims, name).toContain(`f = ${maxByzantine}`);
            expect(property.violations, `${name}, ${wanted}`).toBe(0);
            // The last correct member still has its own writes and broadcasts.
            if (wanted !== 'lost-writes' && wanted !== 'coverage')
              expect(property.judged, `${name}, ${wanted}`).toBe(0);
          }
        }
      }
    });
  },
);

it('Byzantine members in the membership protocol exempt only the liveness of a protocol that uses its peers', () => {
  const plan = planOf('fed', { byzantine: '1:no-refute' }, { protocols: ['swim', 'rumor'], timeMs: 10_000 });
  const { properties } = runOnSim(plan);
  expect(propertyOf(properties, 'delivery').verdict).toBe('valid');
  expect(propertyOf(properties, 'coverage').beyondClaims).toMatchInlineSnapshot(
    `"outside the Byzantine fault model (rumor samples its peers from views that need not converge: 1 Byzantine member on swim (n5: no-refute) affected 203 messages; the claim tolerates no member with the behaviour no-refute)"`,
  );
  expect(propertyOf(properties, 'refutation').verdict).toBe('valid');
});

it.each(VARIANTS)(
  '$name, signed $signed: the codec accepts all messages from Byzantine members that $behaviour',
  (variant) => {
    // 8 s is enough for a Byzantine member to send nearly every kind of message that it can.
    const plan = planFor(variant, 'codec', 5, 1, {}, 8000);
    expect(measureOnSim(plan, { codec: true }).hash).toBe(measureOnSim(plan).hash);
  },
);
