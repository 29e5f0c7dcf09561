import { expect, test } from 'vitest';
import { startsForeignMember } from '../../../domain/model/plans/foreign-members.ts';
import { createRegistry } from '../../../harness/app/registry.ts';
import { NEMESES } from '../../../nemesis/registry.ts';
import { DEFAULT_SPACE, generateTrial } from './generate-trial.ts';
import type { TrialSpace } from './trial-space.ts';

const { catalog } = createRegistry();

const plansOf = (protocol: string, more: Partial<TrialSpace>) =>
  Array.from({ length: 40 }, (_, trial) =>
    generateTrial({ ...DEFAULT_SPACE, protocols: [protocol], ...more }, `t-${trial}`, catalog, NEMESES),
  ).flatMap((plan) => plan ?? []);

test('a search of memberlist sets the label exactly if a foreign member starts, and always rejoins', () => {
  const plans = plansOf('memberlist', { faults: ['foreign-member', 'rollout'] });
  const hasForeign = plans.map(({ faults }) => faults.some(startsForeignMember));
  expect(new Set(hasForeign)).toEqual(new Set([true, false]));
  expect(plans.map(({ channels }) => channels[0]?.settings)).toMatchObject(
    hasForeign.map((label) => ({ label, rejoin: true })),
  );
});

test('settings for deployments vary only in trials with one', () => {
  const valuesIn = (more: Partial<TrialSpace>) =>
    new Set(plansOf('memberlist', more).map(({ channels }) => channels[0]?.settings.deadNodeReclaimMs));
  expect(valuesIn({})).toEqual(new Set([0]));
  expect(valuesIn({ faults: ['rollout'] }).size).toBeGreaterThan(1);
});
