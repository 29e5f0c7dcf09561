import { expect, it } from 'vitest';
import { split } from '../../util/rng.ts';
import { topologyOf } from '../../workloads/node-topology.ts';
import { readMessage, withShiftedNumbers } from './messages.ts';
import { createServices } from './services.ts';
import { NODE_WORKLOADS } from './shared-context.ts';

it('parses messages with unknown fields', () => {
  const message = { src: 'n1', dest: 'n2', body: { type: 'gossip', more: [1, { a: null }] } };
  expect(readMessage(JSON.stringify({ id: 7, ...message }))).toEqual(message);
  expect(readMessage(JSON.stringify({ ...message, src: 1 }))).toMatchInlineSnapshot(
    `"it wrote a message without src: {"src":1,"dest":"n2","body":{"type":"gossip","more":[1,{"a":null}]}}"`,
  );
});

it('shifts the numbers in a body, but not the ids that match a response to its request', () => {
  const body = { type: 'gossip', msg_id: 3, in_reply_to: 4, messages: [1, 2], more: { text: 'a', n: 5 } };
  const changed = withShiftedNumbers(body);
  expect(changed).toMatchObject({ type: 'gossip', msg_id: 3, in_reply_to: 4, more: { text: 'a' } });
  expect(changed.messages).not.toEqual(body.messages);
});

it('builds connected, symmetric topologies', () => {
  const members = Array.from({ length: 10 }, (_, i) => `n${i}`);
  const line = topologyOf('line', members);
  expect(line.n0).toEqual(['n1']);
  expect(line.n5).toEqual(['n4', 'n6']);
  expect(topologyOf('grid', members).n5).toEqual(['n1', 'n4', 'n6', 'n9']);
  for (const tree of ['tree', 'tree4']) expect(topologyOf(tree, members).n1).toEqual(['n0', 'n5', 'n6', 'n7', 'n8']);
  expect(topologyOf('tree2', members).n1).toEqual(['n0', 'n3', 'n4']);
  expect(topologyOf('total', members).n3).toHaveLength(9);
  for (const shape of ['line', 'grid', 'tree', 'total']) {
    const topology = topologyOf(shape, members);
    const reached = new Set(['n0']);
    for (const name of reached) for (const next of topology[name] ?? []) reached.add(next);
    expect(reached.size, shape).toBe(10);
    for (const [name, all] of Object.entries(topology)) for (const next of all) expect(topology[next]).toContain(name);
  }
});

/** Returns a function that calls a service, by default as node n0. */
function createCaller(seed = 'a') {
  const services = createServices(split(seed, 'services'));
  return (name: string, request: object, client = 'n0', isReading = false) =>
    services.get(name)?.handle({ request: { key: 'k', ...request }, client, isReading });
}

it("implements Maelstrom's services", () => {
  const call = createCaller();
  expect(call('lin-kv', { type: 'read' })).toMatchObject({ type: 'error', code: 20 });
  expect(call('lin-kv', { type: 'cas', from: 0, to: 1 })).toMatchObject({ type: 'error', code: 20 });
  expect(call('lin-kv', { type: 'cas', from: 0, to: 1, create_if_not_exists: true })).toEqual({ type: 'cas_ok' });
  expect(call('lin-kv', { type: 'cas', from: 0, to: 2 })).toMatchObject({ type: 'error', code: 22 });
  expect(call('lin-kv', { type: 'read' }, 'n1')).toEqual({ type: 'read_ok', value: 1 });
  expect(call('seq-kv', { type: 'read' })).toMatchObject({ code: 20 });
  expect(call('lin-kv', { type: 'delete' })).toMatchObject({ type: 'error', code: 10 });
  expect(call('lin-tso', { type: 'ts' })).toEqual({ type: 'ts_ok', ts: 0 });
  expect(call('lin-tso', { type: 'ts' })).toEqual({ type: 'ts_ok', ts: 1 });
});

it('seq-kv reads may be stale but are monotonic, and a write brings a node up to date', () => {
  const call = createCaller();
  const read = (isReading = false) => Number(call('seq-kv', { type: 'read' }, 'n1', isReading)?.value ?? 0);
  for (let value = 1; value <= 20; value++) call('seq-kv', { type: 'write', value });
  expect(call('seq-kv', { type: 'read' })).toEqual({ type: 'read_ok', value: 20 });
  // hearsay's own polling reads do not advance the node towards the latest value.
  expect(Array.from({ length: 50 }, () => read(true))).toEqual(Array(50).fill(0));
  const seen = Array.from({ length: 50 }, () => read());
  expect(seen).toEqual(seen.toSorted((a, b) => a - b));
  expect(new Set(seen).size).toBeGreaterThan(2);
  expect(seen.at(-1)).toBe(20);
  call('seq-kv', { type: 'write', value: 21 });
  call('seq-kv', { type: 'write', key: 'other', value: 1 }, 'n1');
  expect(read(true)).toBe(21);
  for (let value = 22; value <= 40; value++) call('seq-kv', { type: 'write', value });
  call('seq-kv', { type: 'write', key: 'new', value: null }, 'n1');
  expect(read(true)).toBe(40);
});

it('lww-kv responds from either of two replicas, which converge', () => {
  const call = createCaller();
  call('lww-kv', { type: 'write', value: 1 });
  const seen = Array.from({ length: 60 }, () => call('lww-kv', { type: 'read' })?.type);
  expect(new Set(seen).size).toBe(2);
  expect(new Set(seen.slice(-20))).toEqual(new Set(['read_ok']));
  // They also converge after writes with equal logical timestamps at the two replicas.
  for (let value = 2; value < 60; value++) {
    call('lww-kv', { type: 'write', value });
    call('lww-kv', { type: 'write', value: value + 100 });
    for (let exchange = 0; exchange < 60; exchange++) call('lww-kv', { type: 'read' });
    const values = Array.from({ length: 10 }, () => call('lww-kv', { type: 'read' })?.value);
    expect(new Set(values).size).toBe(1);
  }
});

it('reads a set in any order, and reports duplicates', () => {
  const read = NODE_WORKLOADS.broadcast?.readOf;
  expect(read?.({ type: 'read_ok', messages: [10, 9, 1] })).toEqual({ values: [1, 9, 10] });
  expect(read?.({ type: 'read_ok', messages: [2, 1, 2] })).toEqual({ values: [1, 2], twice: [2] });
  expect(read?.({ type: 'read_ok', messages: null })).toEqual({ values: [] });
  expect(read?.({ type: 'read_ok', messages: ['a'] })).toBeUndefined();
  expect(read?.({ type: 'read_ok' })).toBeUndefined();
});
