import { expect, it } from 'vitest';
import type { Plan } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { withWriteOnceKeys } from './write-once-keys.ts';

const STORE = { name: 'store', workloads: ['register'], connect: () => undefined, command: () => undefined };
const KILL = { id: 'kill-1', type: 'kill', targets: ['n1'], atMs: 4000, untilMs: 8000, restart: 'with-state' };

function planned(steps: readonly (readonly [atMs: number, f: string, key: string])[], changes = {}, system = {}) {
  const plan = {
    members: ['n1', 'n2', 'n3'].map((name) => ({ name })),
    channels: [{ name: 'store', protocol: 'store', system: true }],
    workloads: [{ name: 'register', channel: 'store' }],
    operations: steps.map(([atMs, f, key], id) => ({ id, atMs, f, workload: 'register', value: { key } })),
    seed: '1',
    faults: [KILL],
    systemData: { isCompared: true },
    ...changes,
  } as unknown as Plan;
  const { operations, systemData } = withWriteOnceKeys(plan, [{ ...STORE, ...system } as unknown as AnyDeclaration]);
  return { keys: operations.map(({ value }) => (value as { key: string }).key), count: systemData?.writeOnceKeys };
}

it('keeps a write of a cold key from before or during the faults, and adds no key', () => {
  const writes = [1000, 3000, 3002, 6000, 9000].map((atMs) => [atMs, 'write', 'k7'] as const);
  const outcomes = Array.from({ length: 30 }, (_, seed) =>
    planned([...writes, [13_000, 'read', 'k7']], { seed: `${seed}` }).keys.join(' '),
  );
  expect([...new Set(outcomes)].sort()).toEqual(['k7 k1 k1 k1 k1 k7', 'k7 k7 k7 k1 k1 k7', 'k7 k7 k7 k7 k1 k7']);
  expect(planned(writes.map(([atMs]) => [atMs, 'write', 'k0'])).keys).toEqual(writes.map(() => 'k0'));
});

it('stores no keys where they would distort the bandwidth, or the system wants no extra requests', () => {
  const preload = { keys: 300, channels: ['store'] };
  expect([
    planned([]).count,
    planned([], { faults: [] }).count,
    planned([], {}, { probing: false }).count,
    planned([], { faults: [], preload }).count,
  ]).toEqual([48, undefined, undefined, 0]);
});
