import { encode } from '@msgpack/msgpack';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeVersion } from '../primitives/hybrid-clock.ts';
import { entriesOf } from '../primitives/map-entry.ts';
import { type MapEntry, VersionedMap } from '../primitives/versioned-map.ts';
import { type Reply, respondToDigest, respondToProbe, respondToWant, rootProbe } from './exchange.ts';
import { type AntiEntropyMessage, decodeMessage, type Flow, PULL, PUSH, PUSH_PULL } from './messages.ts';

interface Transcript {
  readonly messages: AntiEntropyMessage[];
  readonly streamed: number;
}

/** Runs one lossless exchange, passing each message through the decoder. */
function exchange(initiator: VersionedMap, responder: VersionedMap, flow: Flow): Transcript {
  const messages: AntiEntropyMessage[] = [];
  let streamed = 0;
  const queue: { to: VersionedMap; reply: Reply }[] = [
    { to: responder, reply: { message: rootProbe(initiator, flow), stream: false } },
  ];
  for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
    const { to, reply } = next;
    messages.push(reply.message);
    if (reply.stream) streamed++;
    else expect(encode(reply.message).length).toBeLessThanOrEqual(1200);
    const message = decodeMessage(structuredClone(reply.message));
    if (message === undefined) throw new Error(`refused: ${JSON.stringify(reply.message)}`);
    const other = to === initiator ? responder : initiator;
    const replies = message.type === 'entries' ? [] : respond(to, message);
    if (message.type === 'entries') {
      for (const entry of entriesOf(message.items)) if (to.wins(entry)) to.put(entry);
    }
    for (const each of replies) queue.push({ to: other, reply: each });
  }
  return { messages, streamed };
}

function respond(map: VersionedMap, message: Exclude<AntiEntropyMessage, { type: 'entries' }>): Reply[] {
  if (message.type === 'probe') return respondToProbe(map, message);
  return message.type === 'digest' ? respondToDigest(map, message) : respondToWant(map, message);
}

const entry: fc.Arbitrary<MapEntry> = fc
  .record({ key: fc.integer({ min: 0, max: 80 }), wallMs: fc.integer({ min: 0, max: 4 }), wide: fc.boolean() })
  .map(({ key, wallMs, wide }) => ({
    key: wide ? `k${key}-${'ä'.repeat(50)}` : `k${key}`,
    version: encodeVersion({ wallMs, counter: 0 }, 'a', 1),
    value: wallMs === 0 ? null : wallMs === 1 ? 0.1 : wide ? 'v'.repeat(512) : `v${wallMs}`,
  }));

function mapOf(entries: readonly MapEntry[]): VersionedMap {
  const map = new VersionedMap();
  for (const each of entries) if (map.wins(each)) map.put(each);
  return map;
}

const entries = fc.array(entry, { maxLength: 150 });

describe('one exchange', () => {
  it('in push-pull mode makes two maps equal', async () => {
    await fc.assert(
      fc.property(entries, entries, (a, b) => {
        const [first, second, both] = [mapOf(a), mapOf(b), mapOf([...a, ...b])];
        exchange(first, second, PUSH_PULL);
        expect(first.sorted()).toEqual(both.sorted());
        expect(second.sorted()).toEqual(both.sorted());
      }),
    );
  });

  it('in push or pull mode updates one side and leaves the other unchanged', async () => {
    await fc.assert(
      fc.property(entries, entries, fc.constantFrom<Flow>(PULL, PUSH), (a, b, flow) => {
        const [initiator, responder, both] = [mapOf(a), mapOf(b), mapOf([...a, ...b])];
        exchange(initiator, responder, flow);
        const [source, target, sourceEntries] = flow === PUSH ? [initiator, responder, a] : [responder, initiator, b];
        expect(target.sorted()).toEqual(both.sorted());
        expect(source.sorted()).toEqual(mapOf(sourceEntries).sorted());
      }),
    );
  });

  it('between equal maps is one small message, regardless of their size', () => {
    const many = Array.from({ length: 5000 }, (_, i) => ({ key: `key-${i}`, version: version(i), value: i }));
    const transcript = exchange(mapOf(many), mapOf([...many].reverse()), PUSH_PULL);
    expect(transcript.messages.length).toBe(1);
    expect(encode(transcript.messages[0]).length).toBeLessThan(50);
  });

  it('between large maps with one difference sends one entry in a few datagrams', () => {
    const many = Array.from({ length: 5000 }, (_, i) => ({ key: `key-${i}`, version: version(i), value: i }));
    const ahead = mapOf([...many, { key: 'key-77', version: version(9999), value: 'new' }]);
    const behind = mapOf(many);
    const transcript = exchange(behind, ahead, PUSH_PULL);
    expect(behind.get('key-77')?.value).toBe('new');
    expect(transcript.streamed).toBe(0);
    expect(transcript.messages.length).toBeLessThanOrEqual(6);
    expect(transcript.messages.filter((each) => each.type === 'entries').map((each) => each.items.length)).toEqual([3]);
  });

  it('fills an empty map with thousands of entries over a stream', () => {
    const many = Array.from({ length: 5000 }, (_, i) => ({
      key: `key-${i}`,
      version: version(i),
      value: `value ${i}`,
    }));
    for (const flow of [PULL, PUSH_PULL] as const) {
      const empty = new VersionedMap();
      const transcript = exchange(empty, mapOf(many), flow);
      expect(empty.size).toBe(5000);
      expect(transcript.streamed).toBeGreaterThan(0);
    }
    const empty = new VersionedMap();
    exchange(mapOf(many), empty, PUSH);
    expect(empty.size).toBe(5000);
  });
});

describe('decode', () => {
  it('accepts only the four message types, and never throws', async () => {
    await fc.assert(
      fc.property(fc.anything({ withNullPrototype: true, withBigInt: true }), (raw) => {
        expect(decodeMessage(raw)).toBeUndefined();
      }),
    );
    const valid = { type: 'entries', items: ['k', version(1), 'v'] };
    expect(decodeMessage(valid)).toEqual(valid);
    for (const items of [
      ['__proto__', version(1), 'v'],
      ['12', version(1), 'v'],
      ['k', 'v1', 'v'],
      ['k', version(1), {}],
      ['k', version(1), Number.NaN],
      ['k', version(1), 'x'.repeat(1025)],
      ['k'.repeat(129), version(1), 'v'],
      ['k', version(1)],
      ['k', version(1), '\ud800'],
    ]) {
      expect(decodeMessage({ type: 'entries', items }), JSON.stringify(items)).toBeUndefined();
    }
  });

  it('accepts mutated messages only if they are well-formed', async () => {
    const messages: AntiEntropyMessage[] = [
      { type: 'probe', flow: 3, nodes: [0, 1, 2] },
      { type: 'digest', flow: 1, nodes: [0], items: ['k', version(1)] },
      { type: 'want', keys: ['k'] },
      { type: 'entries', items: ['k', version(1), null] },
    ];
    const field = fc.constantFrom('type', 'flow', 'nodes', 'items', 'keys');
    await fc.assert(
      fc.property(fc.constantFrom(...messages), field, fc.anything(), (message, name, value) => {
        const decoded = decodeMessage({ ...message, [name]: value });
        // Handling an accepted message must not throw.
        if (decoded !== undefined && decoded.type !== 'entries') respond(mapOf([]), decoded);
      }),
      { numRuns: 2000 },
    );
  });
});

function version(wallMs: number): string {
  return encodeVersion({ wallMs, counter: 0 }, 'a', 1);
}
