/**
 * `--byzantine` without behaviours: correct protocols pass under random other faults, and bugs in their defences are
 * found. HEARSAY_SEEDS sets the number of plans per subject, and HEARSAY_PREFIX selects other seeds.
 */
// @module-tag slow
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { hasViolation } from '../../../domain/model/verdict.ts';
import { protocols } from '../../../impl/registry.ts';
import { SUITE } from '../../../impl/suite.ts';
import { byzantine } from '../../../nemesis/byzantine.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { makePlan } from '../../plan/make-plan.ts';
import { generateRequest } from '../../plan/random-request.ts';
import { mutantProtocol } from './mutant-protocol.testkit.ts';
import { planOf, runOnSim, seedCount } from './scenario.testkit.ts';

const SEEDS = seedCount(2, 4);
const PREFIX = process.env.HEARSAY_PREFIX ?? 'defences';
const OTHER_NEMESES = NEMESES.filter(({ type }) => type !== byzantine.type);
const SUBJECTS = ['suite', ...protocols.keys()].filter((name) => !name.startsWith('textbook/'));

it.each(SUBJECTS)(
  '%s withstands its default attacks under random faults',
  async (name) => {
    const violations: string[] = [];
    let held = 0;
    for (let index = 0; index < SEEDS; index++) {
      const seed = `${PREFIX} ${index}`;
      const request = generateRequest({ seed, protocols: name === 'suite' ? SUITE : [name], nemeses: OTHER_NEMESES });
      const argument = byzantine.parse(String(1 + (index % Math.floor(request.nodes / 2))));
      const plan = makePlan(
        { ...request, faults: [...request.faults, { nemesis: byzantine, argument }] },
        PLAN_CATALOG,
      );
      for (const { verdict, channel, name: property, reason } of runOnSim(plan).properties) {
        if (verdict === 'invalid') violations.push(`${seed}: ${channel}/${property}: ${reason}`);
        if (verdict === 'valid' && channel !== undefined) held++;
      }
      await setImmediate();
    }
    expect(violations).toEqual([]);
    expect(held).toBeGreaterThan(0);
  },
  60_000 + SEEDS * 5000,
);

it.each(['swimTrustsSignatures', 'rumorTrustsSignatures', 'antiEntropyTrustsSignatures'])(
  'every run of the suite finds %s',
  async (bug) => {
    const mutant = await mutantProtocol(bug);
    for (let index = 0; index < SEEDS; index++) {
      const faults = { partition: true, loss: '0.1', 'clock-skew': '500ms', byzantine: '1' } as const;
      const plan = planOf(`${PREFIX} ${index}`, faults, { timeMs: 20_000 });
      const { properties } = runOnSim(plan, { swap: { [mutant.name]: mutant } });
      expect(hasViolation(properties.filter(({ channel }) => channel === mutant.name)), plan.seed).toBe(true);
      await setImmediate();
    }
  },
  60_000 + SEEDS * 5000,
);
