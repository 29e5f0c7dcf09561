/** How the claims and commands of real systems treat graceful stops and added members. */
import { describe, expect, it } from 'vitest';
import { conditionsOf } from '../../../../domain/model/claims/conditions.ts';
import type { Plan } from '../../../../domain/model/plan.ts';
import { addedMembers } from '../../../../domain/model/plans/added-members.ts';
import type { AnySystem, Member } from '../../../../domain/model/system.ts';
import { MemberLists } from '../../../../harness/adapters/driver/member-lists.ts';
import { makePlan } from '../../../../harness/plan/make-plan.ts';
import { settingsOf } from '../../../../impl/protocol.ts';
import type { RequestedNemesis } from '../../../../nemesis/contract/nemesis.ts';
import { replace } from '../../../../nemesis/replace.ts';
import { rollout } from '../../../../nemesis/rollout.ts';
import { scale } from '../../../../nemesis/scale.ts';
import { workloads } from '../../../../workloads/registry.ts';
import { alertmanager } from '../alertmanager/alertmanager.ts';
import { consul } from '../consul/consul.ts';
import { readConsulConfig } from '../consul/consul-config.ts';
import { pekko } from '../pekko/pekko.ts';
import { redis } from '../redis/redis.ts';
import { serf } from '../serf/serf.ts';
import { effect, ScriptedRun } from './scripted-run.testkit.ts';

function planOf(system: AnySystem, nemesis: RequestedNemesis, text: string | true, graceMs?: number): Plan {
  const faults = [{ nemesis, argument: nemesis.parse(text) }];
  const request = { seed: '1', nodes: 6, timeMs: 60_000, protocols: [system.name], overrides: [], faults, graceMs };
  return makePlan({ ...request, profile: 'default' }, { protocols: [system], workloads: [...workloads.values()] });
}

function exemptionOf(system: AnySystem, property: string, plan: Plan): string | undefined {
  const claim = system.claims.find((candidate) => candidate.property === property);
  if (claim === undefined) throw new Error(`${system.name} does not claim ${property}`);
  return claim.beyond?.(plan.channels[0]?.settings, conditionsOf(plan, 'netns'));
}

const memberOf = (system: AnySystem, fields: Partial<Member>, settings = {}): Member => ({
  name: 'n1',
  place: 0,
  address: '198.18.1.1',
  others: [],
  isBack: false,
  ...fields,
  settings: { ...settingsOf<object>(system.settings, 'default'), ...settings },
});

const configOf = (system: AnySystem, fields: Partial<Member>, settings = {}) =>
  JSON.parse(Object.values(system.command(memberOf(system, fields, settings)).files ?? {})[0] ?? '');

describe('claims', () => {
  const strandedBy = ({ faults }: Plan, property = 'convergence') =>
    new ScriptedRun(alertmanager, faults, { n: 6 }).exemptions(property)[0]?.members;

  it('Alertmanager need not converge if a member loses all its seeds and nobody remembers it', () => {
    const exemption = (targets: string) => strandedBy(planOf(alertmanager, replace, targets));
    expect(exemption('n1,n2,n3,n4')).toEqual(['n5', 'n6']);
    expect(strandedBy(planOf(alertmanager, replace, 'n1,n2,n3,n4'), 'accuracy')).toEqual(['n5', 'n6']);
    // n4 remembers it; n1 stays; it restarts with the new addresses.
    for (const targets of ['n1,n2,n3', 'n2,n3,n4', 'all']) expect(exemption(targets)).toBeUndefined();
  });

  it.each([true, '2', 'rollback'] as const)(
    'Alertmanager must converge after the rollout %s, unless it is partitioned',
    (text) => {
      const plan = planOf(alertmanager, rollout, text);
      expect(strandedBy(plan)).toBeUndefined();
      const cuts = [{ from: ['n5'], to: ['n1'] }];
      const cut = { id: 'cut', type: 'partition', shape: 'one', cuts, atMs: 0, untilMs: 1000 } as const;
      expect(strandedBy({ ...plan, faults: [...plan.faults, cut] })).toBeDefined();
    },
  );

  it("Alertmanager's bound allows for a refresh of its peers only after wrong seeds", () => {
    const plan = planOf(alertmanager, replace, 'n1');
    const conditions = conditionsOf(plan, 'sim');
    const boundWith = (fields: object) =>
      alertmanager.bounds(settingsOf(alertmanager.settings, 'default'), { ...conditions, effects: [effect(fields)] })
        .convergenceMs ?? 0;
    // The interval of 15 s, and a timeout of 10 s for each of three stale seeds.
    expect(boundWith({ disturbsSeeds: true }) - boundWith({ lossRate: 0.1 })).toBe(45_000);
  });

  it.each([redis, consul])('$name serves while added members come and go, but not without a majority', (system) => {
    expect(exemptionOf(system, 'service', planOf(system, scale, '+3,-2'))).toBeUndefined();
    expect(exemptionOf(system, 'service', planOf(system, scale, '-5'))).toBeDefined();
  });

  it('pekko converges after a rollout that waits for readiness, and after a graceful removal', () => {
    expect(exemptionOf(pekko, 'convergence', planOf(pekko, rollout, true))).toBeUndefined();
    expect(exemptionOf(pekko, 'convergence', planOf(pekko, rollout, 'ungated'))).toBeDefined();
    expect(exemptionOf(pekko, 'convergence', planOf(pekko, scale, '-1'))).toBeUndefined();
    expect(exemptionOf(pekko, 'convergence', planOf(pekko, scale, '-1', 100))).toBeDefined();
  });
});

describe('added members', () => {
  it('are servers of Consul only if they replace one', () => {
    const servers = (plan: Plan): string[] =>
      addedMembers(plan).flatMap((added) => (configOf(consul, added).server === true ? added.name : []));
    expect(servers(planOf(consul, scale, '+2,-2'))).toEqual([]);
    expect(servers(planOf(consul, rollout, 'new-names,rollback'))).toEqual(['n10', 'n11', 'n12', 'n16', 'n17', 'n18']);
  });

  it('are known to clients from the start, and to other hooks while they exist', () => {
    const at = (number: number) => ({ name: `n${number}`, address: `198.18.1.${number}` });
    const lists = new MemberLists();
    expect(lists.launched(memberOf(serf, { others: [at(2)] }), [at(3)]).others).toEqual([at(2), at(3)]);
    expect(lists.members.get('n1')?.others).toEqual([at(2)]);
    lists.launched(memberOf(serf, { ...at(3), others: [at(1)] }), [at(2)]);
    expect(lists.members.get('n1')?.others).toEqual([at(3)]);
  });
});

it('leave_on_terminate is as by default, unless it is set', () => {
  expect(configOf(consul, {}).leave_on_terminate).toBeUndefined();
  expect(configOf(consul, {}, readConsulConfig('{"leave_on_terminate":true}').settings).leave_on_terminate).toBe(true);
  expect(configOf(serf, {}).leave_on_terminate).toBe(false);
  expect(configOf(serf, {}, { leaveOnTerminate: true }).leave_on_terminate).toBe(true);
});
