import { expect, it } from 'vitest';
import { claim } from '../../../domain/facts/history.testkit.ts';
import type { AnySystem } from '../../../domain/model/system.ts';
import { prepareSlos } from '../../../domain/slo/evaluate.ts';
import { parseSloFile } from '../../../domain/slo/slo-file.ts';
import { AdapterSupport } from '../../adapters/adapter-support.ts';
import { completeAdapter } from '../../adapters/custom-adapter.ts';
import { planFromOptions } from '../../app/options/plan-from-options.ts';
import { systems } from '../../app/subjects/builtin-systems.testkit.ts';
import { checkAdapterGaps } from '../../app/support/adapter-gaps.ts';
import { withAdapterGap } from '../../app/support/unsupported-slos.ts';
import { managedSystem } from '../../app/systems/real-system.ts';

function adapter(methods: readonly string[], workloads: readonly string[], claims?: readonly string[]): AnySystem {
  const connect = () => Object.fromEntries([...methods, 'close'].map((name) => [name, () => undefined]));
  const declared = claims && { claims: claims.map((property) => claim(property)) };
  return completeAdapter({ name: 'x', program: 'x', command: () => ({}), connect, workloads, ...declared }, 'x.mjs');
}

const planOf = (system: AnySystem, workload?: string[]) =>
  planFromOptions(managedSystem(system, 'x.mjs', []), { seed: '1', time: 3000, workload });
const check = (system: AnySystem, workload?: string[]) => checkAdapterGaps(system, planOf(system, workload));

it.each([
  ['broadcast', ['view', 'operate'], 'onDelivery() or deliveries()'],
  ['g-set', ['view', 'operate'], 'numbers()'],
  ['register', ['view'], 'operate()'],
])('refuses an unchecked %s', (workload, methods, missing) => {
  const system = adapter(methods, ['membership', workload]);
  expect(() => check(system)).toThrow(`add ${missing} in the client`);
  expect(check(system, ['membership'])).toEqual([]);
});

const STORE = { workloads: ['membership', 'register'] };
const withBounds = (bounds: unknown) => ({ bounds: () => bounds });
const declaring = (fields: object, methods = ['view', 'operate', 'onDelivery']): AnySystem => {
  const connect = () => Object.fromEntries([...methods, 'close'].map((name) => [name, () => undefined]));
  return completeAdapter({ name: 'x', program: 'x', command: () => ({}), connect, ...fields }, 'x.mjs');
};

it.each<[hint: string, refused: object, fixed: object]>([
  ["add 'register' in workloads", { claims: [claim('lost-writes')] }, STORE],
  ['did you mean detection?', { claims: [claim('detecton')] }, { claims: [claim('detection')] }],
  ['only protocols have it', { ...STORE, claims: [claim('version-order')] }, { claims: [] }],
  ['did you mean none?', { claims: [{ ...claim('detection'), strength: 'None' }] }, { claims: [] }],
  ['two claims', { claims: [claim('detection'), claim('detection')] }, { claims: [claim('detection')] }],
  ['return refutationMs', { claims: [claim('accuracy')] }, withBounds({ refutationMs: 1000 })],
  ['set isLinearizable: true', { workloads: ['lin-kv'] }, { isLinearizable: true }],
  ["add 'register' in workloads", { isLinearizable: true }, STORE],
  [
    'contradicts',
    { ...STORE, isLinearizable: true, claims: [{ ...claim('linearizability'), strength: 'none' }] },
    { claims: [] },
  ],
  ['write isLinearizable', { ...STORE, linearizable: true }, { linearizable: undefined }],
  ['converges: false', { converges: false, claims: [claim('convergence')] }, { claims: [] }],
  ['add a claim of refutation', { converges: false, ...withBounds({ refutationMs: 9 }) }, { converges: true }],
  ['write claims', { claim: [claim('accuracy')] }, { claim: 'of something else' }],
  ['write bounds', { bound: () => ({}) }, { bound: undefined, rounds: () => 3 }],
  ['write detectionMs', withBounds({ detection: 1000 }), withBounds({ detectionMs: 1000 })],
  ['unknown bound', withBounds({ electionMs: 1000 }), withBounds({})],
  ['number of milliseconds', withBounds({ detectionMs: '3s' }), withBounds({ detectionMs: 3000 })],
  ['number of milliseconds', withBounds({ detectionMs: Number.NaN }), withBounds({ detectionMs: undefined })],
  ["add 'broadcast' in workloads", withBounds({ deliveryMs: 1000 }), { workloads: ['broadcast'] }],
  ["add 'register' in workloads", withBounds({ serviceMs: 1000 }), STORE],
  [
    'add serviceMs',
    { ...STORE, ...withBounds({ backInServiceMs: 9 }) },
    withBounds({ backInServiceMs: 9, serviceMs: 9 }),
  ],
])('refuses what nothing would check: %s', (hint, refused, fixed) => {
  expect(() => check(declaring(refused))).toThrow(hint);
  expect(check(declaring({ ...refused, ...fixed }))).toEqual([]);
});

it("refuses a bound on views that the client lacks, but not hearsay's own", () => {
  const bus = (fields: object) => declaring({ workloads: ['broadcast'], ...fields }, ['operate', 'onDelivery']);
  expect(check(bus({}))).toEqual([]);
  expect(() => check(bus(withBounds({ detectionMs: 1000 })))).toThrow('add view() in the client');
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
  expect(check(completeAdapter({ ...system, name: 'copy' }, 'copy.mjs'))).toEqual([]);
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
