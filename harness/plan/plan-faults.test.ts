import { expect, it } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import { originOf, overlap, targetsOf } from '../../nemesis/contract/fault.ts';
import { planOf } from '../test/e2e/scenario.testkit.ts';

const LONG = { nodes: 5, timeMs: 200_000, protocols: ['swim'] };
const REPEATED = { ...LONG, faultEveryMs: 20_000, faultForMs: 12_000 };
const faultsOf = (plan: Plan, origin: string) => plan.faults.filter((fault) => originOf(fault) === origin);

it.each([
  ['kill', 'one', REPEATED],
  ['pause', 'minority', REPEATED],
  ['churn', '30/min', LONG],
] as const)('aims --%s %s at the members of that time', (flag, value, options) => {
  for (const seed of ['1', '2', '3']) {
    const plan = planOf(seed, { rollout: 'new-names', [flag]: value }, options);
    const faults = faultsOf(plan, flag);
    expect(faults.length).toBeGreaterThan(5);
    for (const fault of faults) {
      const absent = [
        ...plan.faults.filter(({ type, atMs }) => (atMs <= fault.atMs ? type === 'remove' : type === 'add')),
        ...faults.filter((other) => other !== fault && overlap(other, fault)),
      ].flatMap(targetsOf);
      expect(
        targetsOf(fault).filter((name) => absent.includes(name)),
        fault.id,
      ).toEqual([]);
    }
  }
});

it('keeps a victim that the user named', () => {
  expect(faultsOf(planOf('1', { rollout: 'new-names', kill: 'n2' }, LONG), 'kill').flatMap(targetsOf)).toEqual(['n2']);
});

it('lets churn keep its rate beside brief repeated faults', () => {
  const brief = { ...LONG, faultEveryMs: 3000, faultForMs: 1000 };
  const churn = faultsOf(planOf('1', { churn: '30/min', partition: true }, brief), 'churn');
  expect(churn).toHaveLength(80);
  expect(churn).toEqual(planOf('1', { churn: '30/min' }, LONG).faults);
  expect(() => planOf('1', { churn: '30/min' }, brief)).toThrow('--churn');
});

it('does not make a minority a majority of the members that remain', () => {
  for (const seed of ['1', '2', '3', '4', '5']) {
    const [asDrawn] = planOf(seed, { kill: 'minority' }, LONG).faults.map(targetsOf);
    const remaining = asDrawn?.filter((name) => name < 'n4').length ?? 0;
    const victims = faultsOf(planOf(seed, { scale: '-2', kill: 'minority' }, LONG), 'kill').flatMap(targetsOf);
    expect(victims).toHaveLength(Math.max(1, remaining));
  }
});
