import { expect, it } from 'vitest';
import { AdapterSupport } from '../../adapters/adapter-support.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { planFromOptions } from '../../app/options/plan-from-options.ts';
import { systems } from '../../app/subjects/builtin-systems.testkit.ts';
import { checkAdapterGaps } from '../../app/support/adapter-gaps.ts';
import { withAdapterGap } from '../../app/support/unsupported-slos.ts';
import { managedSystem } from '../../app/systems/real-system.ts';
import { claim } from '../../facts/history.testkit.ts';
import type { AnySystem } from '../../model/system.ts';
import { prepareSlos } from '../../slo/evaluate.ts';
import { parseSloFile } from '../../slo/slo-file.ts';

function adapter(methods: readonly string[], workloads: readonly string[], claims?: readonly string[]): AnySystem {
  const connect = () => Object.fromEntries([...methods, 'close'].map((name) => [name, () => undefined]));
  const declared = claims && { claims: claims.map((property) => claim(property)) };
  return completeAdapter({ name: 'x', program: 'x', command: () => ({}), connect, workloads, ...declared }, 'x.mjs');
}

const planOf = (system: AnySystem, workload?: string[]) =>
  planFromOptions(managedSystem(system, 'x.mjs', []), { seed: '1', time: 3000, workload });
const check = (system: AnySystem, workload?: string[]) => checkAdapterGaps(system, planOf(system, workload), workload);

it.each([
  ['broadcast', ['view', 'operate'], 'onDelivery() or deliveries()'],
  ['g-set', ['view', 'operate'], 'numbers()'],
  ['register', ['view'], 'operate()'],
])('refuses an unchecked %s if it is asked for, and otherwise warns', (workload, methods, missing) => {
  const system = adapter(methods, ['membership', workload]);
  expect(() => check(system, ['membership', workload])).toThrow(`add ${missing} in the client`);
  expect(check(system)).toEqual([expect.stringContaining(`${workload} runs unchecked: the adapter lacks ${missing}`)]);
});

it('refuses a default workload on which a claim depends', () => {
  const system = adapter(['view', 'operate'], ['membership', 'broadcast'], ['coverage']);
  expect(() => check(system)).toThrow('its claim of coverage');
});

it('names claims that no workload checks, before the run and in its report', () => {
  const system = adapter(['view'], ['membership'], ['convergence', 'lost-writes', 'detecton']);
  expect(check(system)).toEqual([
    expect.stringContaining("'register' in workloads"),
    expect.stringContaining('detecton'),
  ]);
  expect(system.caveat).toMatch(/lost-writes is not checked.*detecton is not checked/);
});

it.each([
  ['delivery_ms.p50', adapter(['view'], ['membership']), ["the adapter lacks 'broadcast' in workloads"]],
  ['detection_ms.max', adapter(['operate', 'onDelivery'], ['broadcast']), ['the adapter lacks view() in the client']],
  ['bracha/delivery_ms.p50', adapter(['view'], ['membership']), []],
  ['delivery_ms.p95', systems.get('cassandra') as AnySystem, []],
])('evaluates an SLO on %s that the adapter cannot report', (name, system, reasons) => {
  const plan = planOf(system);
  const slos = parseSloFile(`${name}: "< 1s"`, 'slo.yaml', { workloads: [], channels: ['bracha'] });
  const evaluate = prepareSlos(
    slos.map((slo) => withAdapterGap(slo, system, plan)),
    plan,
  );
  expect(evaluate({ metrics: {} }).slos).toMatchObject(reasons.map((reason) => ({ status: 'unknown', reason })));
});

it.each([...systems])('supports all claims and workloads of %s, and broadcasts only on request', (_, system) => {
  const support = new AdapterSupport(system);
  expect(support.uncheckedClaims).toEqual([]);
  for (const name of system.workloads) expect(support.workload(name)).toEqual({ name, missing: undefined });
  expect(planOf(system).operations.map(({ f }) => f)).not.toContain('broadcast');
});

it('supports no claim that needs the reports of a protocol', () => {
  const support = new AdapterSupport(adapter(['view'], ['membership']));
  expect([support.claim('version-order'), support.claim('ghosts')?.name]).toEqual([undefined, 'ghosts']);
});

it('warns of a client without close() before the run', () => {
  const connect = () => ({ view: async () => ({}) });
  const system = completeAdapter({ name: 'x', program: 'x', command: () => ({}), connect }, 'x.mjs');
  expect(check(system).join()).toContain('close()');
});
