/**
 * Resource faults (CPU quota, full disk, wrong clock) combined with all other faults. They need a heavy load, so their
 * plans are generated separately here. HEARSAY_SEEDS sets the number of plans.
 */
// @module-tag slow
import { expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { protocols } from '../../../impl/registry.ts';
import { SUITE } from '../../../impl/suite.ts';
import { FAULT_KINDS, NEMESES, needsLoad } from '../../../nemesis/registry.ts';
import { UserError } from '../../../util/errors.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { generateRequest } from '../../plan/random-request.ts';
import { propertyOf, runOnSim, seedCount } from './scenario.testkit.ts';

const SEEDS = seedCount(10, 24);
const SEEDS_PER_PROTOCOL = Math.ceil(SEEDS / 8);
const TIMEOUT_MS = 60_000 + SEEDS * 1000;
/**
 * Operation rate for a protocol running alone. If it only sends on request, short faults would otherwise affect no
 * messages.
 */
const BUSY_PER_SECOND = 15;

/** Attempts per required plan. About two in three random plans have a resource fault. */
const MAX_ATTEMPTS = 20;

/** Returns the first `count` random plans that have a resource fault. */
function randomPlans(label: string, names: readonly string[], count: number): Plan[] {
  const hasByzantine = names.some((name) => protocols.get(name)?.byzantineBehaviours !== undefined);
  const nemeses = NEMESES.filter(({ type }) => hasByzantine || type !== 'byzantine');
  const ratePerSecond = names.length === 1 ? BUSY_PER_SECOND : undefined;
  const plans: Plan[] = [];
  for (let seed = 0; plans.length < count && seed < MAX_ATTEMPTS * count; seed++) {
    try {
      const request = generateRequest({
        seed: `${label} ${seed}`,
        protocols: names,
        nemeses,
        includesLoadFaults: true,
      });
      const plan = makePlan({ ...request, ratePerSecond }, PLAN_CATALOG);
      if (plan.faults.some(({ type }) => needsLoad(type))) plans.push(plan);
    } catch (error) {
      // A UserError means that the generated request cannot be planned; skip that seed.
      if (!(error instanceof UserError)) throw error;
    }
  }
  expect(plans).toHaveLength(count);
  return plans;
}

/** By fault type: the properties that were valid in some run with that fault. */
type ValidByKind = ReadonlyMap<string, ReadonlySet<string>>;

function expectClean(plans: readonly Plan[]): ValidByKind {
  const failures: string[] = [];
  const unknowns: string[] = [];
  const validByKind = new Map<string, Set<string>>();
  for (const plan of plans) {
    const valid = new Set<string>();
    const { properties } = runOnSim(plan);
    for (const { name, channel = '', verdict, reason, violations, beyondClaims, witness } of properties) {
      const line = `${plan.seed}: ${name} ${channel} ${reason}`;
      const isViolated = verdict === 'invalid' || (violations > 0 && beyondClaims === undefined);
      if (isViolated) failures.push(`${line}; ${witness?.summary ?? ''}`);
      // A quota does not affect a member that needs little time, and a full disk does not affect one that stores
      // nothing.
      else if (verdict === 'unknown' && name !== 'fault-effect') unknowns.push(line);
      if (verdict === 'valid' && name !== 'fault-effect') valid.add(name);
    }
    const { details } = propertyOf(properties, 'fault-effect');
    const effects = details?.effects as readonly { readonly kind: string; readonly hit: number }[];
    for (const { type } of plan.faults) {
      if (!needsLoad(type)) continue;
      const validSoFar = validByKind.get(type) ?? new Set<string>();
      for (const name of valid) validSoFar.add(name);
      if (effects.some(({ kind, hit }) => kind === type && hit > 0)) validSoFar.add('fault-effect');
      validByKind.set(type, validSoFar);
    }
  }
  expect(failures).toEqual([]);
  expect(unknowns).toEqual([]);
  return validByKind;
}

function expectChecked(valid: ReadonlySet<string> | undefined, label: string): void {
  expect([...(valid ?? [])], label).toContain('fault-effect');
  // Not crashing proves little, so at least one of the protocol's own properties must be valid.
  const guarantees = [...(valid ?? [])].filter((name) => name !== 'fault-effect' && name !== 'no-crash');
  expect(guarantees, label).not.toEqual([]);
}

it(
  `the suite passes ${SEEDS} random plans with resource faults`,
  () => {
    const validByKind = expectClean(randomPlans('limits', SUITE, SEEDS));
    for (const { type } of FAULT_KINDS) if (needsLoad(type)) expectChecked(validByKind.get(type), type);
  },
  TIMEOUT_MS,
);

it.each([...protocols.keys()].filter((name) => !name.startsWith('textbook/')))(
  `%s alone passes ${SEEDS_PER_PROTOCOL} random plans with resource faults`,
  (name) => {
    const validByKind = expectClean(randomPlans(`limits ${name}`, [name], SEEDS_PER_PROTOCOL));
    expectChecked(new Set([...validByKind.values()].flatMap((valid) => [...valid])), name);
  },
  TIMEOUT_MS,
);
