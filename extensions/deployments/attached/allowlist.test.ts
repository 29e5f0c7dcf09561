import { expect, test } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import { unlistedParts } from './allowlist.ts';

const step = { id: 'rollout-1', atMs: 0, untilMs: 1, targets: ['n1'] };
const restart = { type: 'restart', ...step, restart: 'with-state', graceMs: 1000, newAddress: true };
const unlisted = (parts: object): string[] =>
  unlistedParts({
    members: [{ name: 'n1' }],
    channels: [],
    operations: [],
    faults: [],
    ...parts,
  } as unknown as Plan).map(({ given }) => given);

test('accepts what is listed', () => {
  expect(unlisted({ faults: [restart], unset: undefined })).toEqual([]);
});

test('names every field that is not listed', () => {
  const parts = { novel: 1, members: [{ name: 'n1', zone: 1 }], faults: [{ ...restart, version: 'new' }] };
  expect(unlisted(parts)).toEqual(['version', 'novel', 'zone']);
});

test("refuses an adapter's actions and options, which may post alerts or reload a server", () => {
  const parts = { operations: [{ workload: 'api' }], channels: [{ options: {} }] };
  expect(unlisted(parts)).toEqual(['workload api', 'options']);
});

test('refuses a new link fault, although it needs no more than the listed ones', () => {
  const fault = { id: 'f', atMs: 0, untilMs: 1, links: 'all', probability: 0.1 };
  expect(unlisted({ faults: ['loss', 'novel'].map((type) => ({ ...fault, type })) })).toEqual(['--novel']);
});

test.each(['add', 'remove', 'leave', 'clock-skew'])('refuses the fault %s', (type) => {
  expect(unlisted({ faults: [{ ...step, id: 'f', type }] })).toEqual([`--${type}`]);
});
