import { encode } from '@msgpack/msgpack';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeVersion } from '../primitives/hybrid-clock.ts';
import {
  faultFreeConditions,
  largestBytes,
  namesOf,
  ProtocolCluster,
  type ProtocolClusterOptions,
} from '../protocol.testkit.ts';
import { settingsOf } from '../protocol.ts';
import { texts } from '../wire/texts.testkit.ts';
import { pushBounds } from './claims.ts';
import { decodeMessage, stateMessages } from './messages.ts';
import { push } from './push.ts';
import { acknowledged, agree, injectAndHeal, invoke, mapConformance, versionsAt } from './scenario.testkit.ts';
import { pushSettings } from './settings.ts';

const QUICK = settingsOf(pushSettings, 'quick');
const NAMES = namesOf(5);

function createCluster(options: Partial<ProtocolClusterOptions> = {}): ProtocolCluster {
  const cluster = new ProtocolCluster({
    names: NAMES,
    channels: [{ protocol: push, settings: QUICK, name: 'push' }],
    ...options,
  });
  cluster.startAll();
  return cluster;
}

const BOUND_MS = pushBounds(QUICK, faultFreeConditions(NAMES.length)).convergenceMs ?? 0;

describe('push gossip', () => {
  it.each([1, 2, 3, 4, 5])('converges to the newest versions within its bound after a heal, seed %i', (seed) => {
    const cluster = createCluster({ seed: `push ${seed}` });
    injectAndHeal(cluster, seed);
    expect(agree(cluster)).toBe(false);
    expect(cluster.runUntil(() => agree(cluster), BOUND_MS)).toBe(true);
    const expected = acknowledged(cluster);
    expect(expected.size).toBe(8);
    for (const name of NAMES) expect(versionsAt(cluster, name)).toEqual(expected);
  });

  it('sends its full state every round, even after convergence', () => {
    const cluster = createCluster();
    invoke(cluster, 'n1', 'write', { key: 'k', value: 'v' });
    expect(cluster.runUntil(() => agree(cluster), BOUND_MS)).toBe(true);
    const before = cluster.sent.length;
    cluster.run(10 * QUICK.intervalMs);
    expect(cluster.sent.length - before).toBe(10 * NAMES.length * QUICK.fanout);
  });

  it('splits 1,000 keys into self-contained datagrams', () => {
    const cluster = createCluster();
    for (let i = 0; i < 1000; i++)
      invoke(cluster, NAMES[i % 5] ?? '', 'write', { key: `key-${i}`, value: `value ${i}` });
    // The state must get through although every third datagram is lost.
    let sends = 0;
    cluster.latency = () => (++sends % 3 === 0 ? undefined : 1);
    expect(cluster.runUntil(() => agree(cluster), 2 * BOUND_MS, 100)).toBe(true);
    expect(Object.keys(cluster.view('n3') as object).length).toBe(1000);
    expect(largestBytes(cluster.sent)).toBeLessThanOrEqual(1200);
  });

  it('accounts for permanently crashed members in its bound', () => {
    const bound = pushBounds(QUICK, faultFreeConditions(NAMES.length, { livesLost: ['n4', 'n5'] })).convergenceMs ?? 0;
    expect(bound).toBeGreaterThan(BOUND_MS);
    for (const seed of [1, 2, 3]) {
      const cluster = createCluster({ seed: `gone ${seed}` });
      injectAndHeal(cluster, seed);
      cluster.kill('n4');
      cluster.kill('n5');
      expect(cluster.runUntil(() => agree(cluster, ['n1', 'n2', 'n3']), bound)).toBe(true);
    }
  });
});

mapConformance(createCluster, BOUND_MS);

describe('messages', () => {
  it('are rejected without throwing if malformed', async () => {
    await fc.assert(fc.property(fc.anything(), (raw) => decodeMessage(raw) === undefined));
    const version = encodeVersion({ wallMs: 1, counter: 0 }, 'n2', 1);
    const valid = { type: 'state', items: ['k', version, 'v'] };
    expect(decodeMessage(valid)).toEqual(valid);
    for (const items of [[], ['k', version], ['k', 'v', version], ['7', version, 'v'], ['k', version, {}]]) {
      expect(decodeMessage({ ...valid, items }), JSON.stringify(items)).toBeUndefined();
    }
    expect(decodeMessage({ ...valid, more: 1 })).toBeUndefined();
  });

  it('have no effect if duplicated or written by an unknown member', () => {
    const cluster = createCluster({ latency: () => undefined });
    const from = (writer: string): string => encodeVersion({ wallMs: 1, counter: 0 }, writer, 1);
    for (let i = 0; i < 3; i++) {
      cluster.inject('n1', 'n2', 1, { type: 'state', items: ['k', from('stranger'), 'v', 'l', from('n2'), 'v'] });
    }
    expect(cluster.view('n1')).toEqual({ l: [from('n2'), 'v'] });
    expect(cluster.seen.filter((seen) => seen.observation.kind === 'apply').length).toBe(1);
  });

  it('carry all entries in order, and each fits in a datagram', async () => {
    const text = texts(60, 1);
    await fc.assert(
      fc.property(fc.array(text, { maxLength: 100 }), (texts) => {
        const version = encodeVersion({ wallMs: 1, counter: 0 }, 'n2', 1);
        const entries = texts.map((value, i) => ({ key: `k${i}`, version, value }));
        const messages = stateMessages(entries);
        expect(messages.flatMap((message) => message.items)).toEqual(
          entries.flatMap((entry) => [entry.key, entry.version, entry.value]),
        );
        for (const message of messages) expect(encode(message).length).toBeLessThanOrEqual(1200);
      }),
      { numRuns: 30 },
    );
  });
});
