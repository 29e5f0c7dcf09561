import { encode } from '@msgpack/msgpack';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { faultFreeConditions, type ProtocolCluster, type ProtocolClusterOptions } from '../protocol.testkit.ts';
import { type AnyProtocol, type Data, type ProtocolRole, settingsOf } from '../protocol.ts';
import { textbookAkka } from './akka.ts';
import { textbookAntiEntropy } from './anti-entropy.ts';
import { textbookAveraging } from './averaging.ts';
import { textbookBroadcast } from './broadcast.ts';
import { textbookCassandra } from './cassandra.ts';
import { textbookConsensus } from './consensus.ts';
import { textbookConsul } from './consul.ts';
import { textbookHybrid } from './hybrid.ts';
import { textbookPush } from './push.ts';
import { textbookRumor } from './rumor.ts';
import { createCluster, DROP_ALL, NAMES } from './scenario.testkit.ts';
import { textbookSwim } from './swim.ts';

const ALL: readonly AnyProtocol[] = [
  textbookPush,
  textbookAntiEntropy,
  textbookRumor,
  textbookBroadcast,
  textbookSwim,
  textbookAveraging,
  textbookConsensus,
  textbookCassandra,
  textbookConsul,
  textbookAkka,
  textbookHybrid,
];

/** The operation that generates traffic for each protocol role. Other roles use `broadcast`. */
const OPERATIONS: ReadonlyMap<ProtocolRole, readonly [f: string, value: Data]> = new Map([
  ['map', ['write', { key: 'k', value: 'v' }]],
  ['consensus', ['propose', { instance: 1, value: 'v' }]],
]);

function write(cluster: ProtocolCluster, member: string, id: number, key: string, value: string): void {
  cluster.operate(member, 'it', id, 'write', { key, value });
  expect(cluster.replies.get(id)?.type).toBe('ok');
}

function valueAt(cluster: ProtocolCluster, member: string, key: string): Data | undefined {
  return (cluster.view(member) as Record<string, [string, Data]>)[key]?.[1];
}

describe.each(ALL)('$name', (protocol) => {
  it('rejects arbitrary input, and survives mutated messages', async () => {
    await fc.assert(fc.property(fc.anything(), (raw) => protocol.decode(raw) === undefined));
    const source = createCluster(protocol);
    const [f, value] = OPERATIONS.get(protocol.role) ?? ['broadcast', 'v'];
    source.operate('n1', 'it', 1, f, value);
    source.run(3000);
    const real = source.sent.map((sent) => sent.message as object).slice(0, 200);
    expect(real.length).toBeGreaterThan(0);
    for (const message of real) {
      expect(protocol.decode(message)).toBeDefined();
      expect(encode(message).length).toBeLessThanOrEqual(1200);
    }
    const cluster = createCluster(protocol, { latency: DROP_ALL });
    const field = fc.constantFrom(...new Set(real.flatMap((message) => Object.keys(message))));
    await fc.assert(
      fc.property(fc.constantFrom(...real), field, fc.anything(), (message, name, value) => {
        cluster.inject('n1', 'n2', 1, { ...message, [name]: value });
      }),
      { numRuns: 500 },
    );
  });

  it('has claims, and positive bounds for them', () => {
    expect(protocol.claims.length).toBeGreaterThan(0);
    const bounds = Object.values(protocol.bounds(settingsOf(protocol.settings, 'quick'), faultFreeConditions(7)));
    expect(bounds.length).toBeGreaterThan(0);
    for (const bound of bounds) expect(bound).toBeGreaterThan(0);
  });
});

describe('flaws of textbook/push', () => {
  it('writes with equal counts never converge', () => {
    const cluster = createCluster(textbookPush);
    write(cluster, 'n1', 1, 'k', 'of n1');
    write(cluster, 'n2', 2, 'k', 'of n2');
    cluster.run(20_000);
    expect([valueAt(cluster, 'n1', 'k'), valueAt(cluster, 'n2', 'k')]).toEqual(['of n1', 'of n2']);
  });

  it('an old write by a busy member beats a new one by a quiet member', () => {
    const cluster = createCluster(textbookPush);
    for (let i = 1; i <= 5; i++) write(cluster, 'n1', i, 'k', `old ${i}`);
    cluster.run(5000);
    write(cluster, 'n2', 6, 'k', 'new');
    cluster.run(5000);
    expect(NAMES.map((name) => valueAt(cluster, name, 'k'))).toEqual(NAMES.map(() => 'old 5'));
  });
});

describe('flaws of textbook/anti-entropy', () => {
  it('concurrent writes to a key diverge until a later write', () => {
    const cluster = createCluster(textbookAntiEntropy);
    write(cluster, 'n1', 1, 'k', 'of n1');
    write(cluster, 'n2', 2, 'k', 'of n2');
    cluster.run(20_000);
    expect([valueAt(cluster, 'n1', 'k'), valueAt(cluster, 'n2', 'k')]).toEqual(['of n1', 'of n2']);
    write(cluster, 'n3', 3, 'k', 'later');
    cluster.run(20_000);
    expect(NAMES.map((name) => valueAt(cluster, name, 'k'))).toEqual(NAMES.map(() => 'later'));
  });

  it('a deleted key is resurrected', () => {
    const cluster = createCluster(textbookAntiEntropy);
    write(cluster, 'n1', 1, 'k', 'v');
    cluster.run(5000);
    cluster.operate('n1', 'it', 2, 'delete', { key: 'k' });
    expect(valueAt(cluster, 'n1', 'k')).toBeUndefined();
    cluster.run(5000);
    expect(valueAt(cluster, 'n1', 'k')).toBe('v');
  });
});

describe('flaws of textbook/rumor', () => {
  it('a member that loses interest in one rumour stops gossiping all of them', () => {
    const cluster = createCluster(textbookRumor, {}, { lossProbability: 1, maxRounds: 1000 });
    for (let i = 1; i <= 20; i++) cluster.operate('n1', 'it', i, 'broadcast', `value ${i}`);
    cluster.run(60_000);
    const delivered = cluster.seen.filter((seen) => seen.observation.kind === 'deliver').length;
    const before = cluster.sent.length;
    cluster.run(10_000);
    expect(cluster.sent.length).toBe(before);
    expect(delivered).toBeLessThan(20 * NAMES.length);
  });

  it('throws if the coin flip and the round limit end a rumour in the same round', () => {
    const cluster = createCluster(textbookRumor, {}, { lossProbability: 1, maxRounds: 2 });
    cluster.operate('n1', 'it', 1, 'broadcast', 'v');
    // Feedback keeps reporting the rumour as known, so the coin flip coincides with the limit of two rounds.
    expect(() => {
      for (let i = 0; i < 200; i++) {
        cluster.inject('n1', 'n2', 1, { type: 'known', origin: 'n1', life: 1, sequence: 1 });
        cluster.run(10);
      }
    }).toThrowErrorMatchingInlineSnapshot(`[RangeError: rumour n1/1/1 is not among the hot ones]`);
  });
});

describe('flaws of textbook/broadcast', () => {
  it('drops a payload that was broadcast before', () => {
    const cluster = createCluster(textbookBroadcast);
    cluster.operate('n1', 'it', 1, 'broadcast', 'same');
    cluster.run(1000);
    cluster.operate('n2', 'it', 2, 'broadcast', 'same');
    cluster.run(1000);
    const origins = cluster.seen.flatMap(({ observation }) =>
      observation.kind === 'deliver' ? [observation.origin] : [],
    );
    expect(origins.length).toBe(NAMES.length);
    expect(new Set(origins)).toEqual(new Set(['n1']));
  });

  it('one early READY suppresses the others, so nothing is delivered even without faults', () => {
    // Echoes reach n1 first, and its READY reaches the others before they have a quorum of echoes.
    const latency: ProtocolClusterOptions['latency'] = ({ to, message }) =>
      (message as { type: string }).type === 'echo' && to !== 'n1' ? 100 : 1;
    const cluster = createCluster(textbookBroadcast, { latency });
    cluster.operate('n2', 'it', 1, 'broadcast', 'v');
    cluster.run(10_000);
    expect(cluster.seen.filter((seen) => seen.observation.kind === 'deliver')).toEqual([]);
  });
});

describe('flaws of textbook/swim', () => {
  function statusHistory(cluster: ProtocolCluster, observer: string, subject: string): string[] {
    return cluster.seen.flatMap(({ member, observation }) =>
      member === observer && observation.kind === 'status' && observation.subject === subject
        ? [observation.status]
        : [],
    );
  }

  it('a dead status declared by one member is ignored by the others', () => {
    const cluster = createCluster(textbookSwim);
    cluster.run(5000);
    cluster.latency = DROP_ALL;
    cluster.inject('n1', 'n2', 1, { k: 'ack', s: 1, i: 0, u: [['n7', 1, 0, 2, 'n2']] });
    expect(statusHistory(cluster, 'n1', 'n7')).toEqual(['alive']);
  });

  it('the sides of a healed partition stay apart', () => {
    const cluster = createCluster(textbookSwim);
    cluster.run(5000);
    expect((cluster.view('n1') as { alive: string[] }).alive.length).toBe(7);
    cluster.latency = ({ from, to }) => (from < 'n4' !== to < 'n4' ? undefined : 1);
    cluster.run(60_000);
    cluster.latency = () => 1;
    cluster.run(60_000);
    expect(cluster.view('n1')).toEqual({ alive: ['n1/1', 'n2/1', 'n3/1'], suspect: [] });
  });

  it('an ack marks a suspect alive at the same incarnation', () => {
    const cluster = createCluster(textbookSwim);
    cluster.run(5000);
    // Acks from n2 arrive after their protocol period has ended.
    cluster.latency = ({ from, to }) => (from === 'n2' || to === 'n2' ? 150 : 1);
    cluster.run(20_000);
    const steps = cluster.seen.flatMap(({ member, observation }) =>
      member === 'n1' && observation.kind === 'status' && observation.subject === 'n2'
        ? [[observation.status, observation.incarnation] as const]
        : [],
    );
    const clearedSuspicions = steps.filter(([status, incarnation], i) => {
      const before = steps[i - 1];
      return status === 'alive' && before?.[0] === 'suspect' && before[1] === incarnation;
    });
    expect(clearedSuspicions.length).toBeGreaterThan(0);
  });
});
