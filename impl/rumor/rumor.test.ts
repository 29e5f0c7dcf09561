import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  faultFreeConditions,
  largestBytes,
  ProtocolCluster,
  type ProtocolClusterOptions,
  plannedEffects,
} from '../protocol.testkit.ts';
import { type Conditions, settingsOf } from '../protocol.ts';
import { rumorBounds, rumorClaims, rumorResidue } from './claims.ts';
import { decodeMessage, type RumorMessage } from './messages.ts';
import { rumor } from './rumor.ts';
import { checkRumorSettings, type RumorSettings, rumorSettings } from './settings.ts';

const QUICK = settingsOf(rumorSettings, 'quick');
const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'];

function createCluster({
  settings,
  ...rest
}: Partial<ProtocolClusterOptions> & { readonly settings?: Partial<RumorSettings> } = {}): ProtocolCluster {
  const channels = [{ protocol: rumor, settings: { ...QUICK, ...settings }, name: 'rumor' }];
  const cluster = new ProtocolCluster({ names: NAMES, channels, ...rest });
  cluster.startAll();
  return cluster;
}

const FAULT_FREE = faultFreeConditions(NAMES.length);
const BOUND_MS = rumorBounds(QUICK, FAULT_FREE).deliveryMs ?? 0;

/** Broadcasts from each member in turn, with operation ids starting at `first`. */
function broadcastAll(cluster: ProtocolCluster, count: number, everyMs: number, first = 1): void {
  for (let i = first; i < first + count; i++) {
    cluster.operate(NAMES[i % NAMES.length] ?? '', 'rumor', i, 'broadcast', `value ${i}`);
    cluster.run(everyMs);
  }
}

interface Deliveries {
  readonly total: number;
  readonly duplicates: number;
  readonly phantoms: number;
}

/** Counts all deliveries, those duplicated within a life, and those that match no broadcast. */
function deliveriesOf(cluster: ProtocolCluster): Deliveries {
  const broadcast = new Set<string>();
  for (const { member, life, observation } of cluster.seen) {
    if (observation.kind === 'broadcast')
      broadcast.add(`${member}/${life}/${observation.sequence}/value ${observation.operation}`);
  }
  const unique = new Set<string>();
  let [total, invented] = [0, 0];
  for (const { member, life, observation } of cluster.seen) {
    if (observation.kind !== 'deliver') continue;
    total++;
    const { origin, originLife, sequence, value } = observation;
    unique.add(`${member} ${life} ${origin}/${originLife}/${sequence}`);
    if (!broadcast.has(`${origin}/${originLife}/${sequence}/${value}`)) invented++;
  }
  return { total, duplicates: total - unique.size, phantoms: invented };
}

/** Returns the longest time from a broadcast to its last delivery. */
function latestDeliveryMs(cluster: ProtocolCluster): number {
  const starts = new Map<string, number>();
  let latest = 0;
  for (const { at, member, life, observation } of cluster.seen) {
    if (observation.kind === 'broadcast') starts.set(`${member}/${life}/${observation.sequence}`, at);
    else if (observation.kind === 'deliver') {
      const { origin, originLife, sequence } = observation;
      latest = Math.max(latest, at - (starts.get(`${origin}/${originLife}/${sequence}`) ?? 0));
    }
  }
  return latest;
}

const MODES = ['push', 'pull', 'push-pull'] as const;
const STOPS = ['coin', 'counter'] as const;
const FEEDBACKS = ['feedback', 'blind'] as const;
const VARIANTS = MODES.flatMap((mode) =>
  STOPS.flatMap((stop) => FEEDBACKS.map((feedback) => ({ mode, stop, feedback }))),
);

describe.each(VARIANTS)('rumor mongering, $mode $stop $feedback', (variant) => {
  it('disseminates and terminates under loss and duplication, with no duplicate or phantom delivery', () => {
    for (const seed of ['a', 'b', 'c']) {
      let lcgState = 7;
      const cluster = createCluster({ settings: variant, seed });
      cluster.latency = () => {
        lcgState = (Math.imul(lcgState, 1103515245) + 12345) >>> 0;
        return lcgState % 10 === 0 ? undefined : 1 + (lcgState % 30);
      };
      for (let i = 1; i <= 30; i++) {
        broadcastAll(cluster, 1, 20, i);
        // Duplicate the most recent datagrams.
        for (const sent of cluster.sent.slice(-3)) cluster.inject(sent.to, sent.from, 1, sent.message);
      }
      cluster.run(QUICK.maxRounds * QUICK.intervalMs + BOUND_MS);
      const { total, duplicates, phantoms } = deliveriesOf(cluster);
      expect({ duplicates, phantoms }).toEqual({ duplicates: 0, phantoms: 0 });
      expect(total).toBeGreaterThan(0.8 * 30 * NAMES.length);
      expect(largestBytes(cluster.sent)).toBeLessThanOrEqual(1200);
      const before = cluster.sent.length;
      cluster.run(10 * QUICK.intervalMs);
      const idle = cluster.sent.slice(before).map((sent) => (sent.message as RumorMessage).type);
      // Pull requests continue, but no member has anything to send.
      expect(idle.filter((type) => type !== 'pull')).toEqual([]);
      expect(idle.length).toBe(variant.mode === 'push' ? 0 : 10 * NAMES.length);
    }
  });
});

describe('residue', () => {
  it.each([
    { mode: 'push', stop: 'counter', feedback: 'feedback', k: 1 },
    { mode: 'push', stop: 'counter', feedback: 'feedback', k: 2 },
    { mode: 'push', stop: 'counter', feedback: 'blind', k: 2 },
    { mode: 'push', stop: 'coin', feedback: 'feedback', k: 2 },
    { mode: 'push', stop: 'coin', feedback: 'blind', k: 3 },
    { mode: 'push-pull', stop: 'counter', feedback: 'feedback', k: 2 },
  ] as const)('of $mode $stop $feedback k=$k does not exceed the theoretical value', (variant) => {
    const settings = { ...QUICK, ...variant };
    const count = 1500;
    const cluster = createCluster({ settings: variant, seed: `${variant.k}` });
    broadcastAll(cluster, count, 100);
    cluster.run(BOUND_MS);
    const missed = 1 - (deliveriesOf(cluster).total - count) / (count * (NAMES.length - 1));
    const expected = rumorResidue(settings, FAULT_FREE);
    // Four standard deviations, assuming the worst case that all six misses of a broadcast are correlated.
    const margin = 4 * Math.sqrt((expected * (1 - expected)) / count);
    expect(missed).toBeLessThan(expected + margin);
    // Where the theory is exact rather than a bound, also check from below. With k = 1 the counter reset has no effect.
    const hasReset = variant.stop === 'counter' && variant.feedback === 'feedback' && variant.k > 1;
    if (variant.mode === 'push' && !hasReset) expect(missed).toBeGreaterThan(expected - margin);
    expect(latestDeliveryMs(cluster)).toBeLessThan(rumorBounds(settings, FAULT_FREE).deliveryMs ?? 0);
  });

  it('is small with the quick settings, so 500 broadcasts reach every member', () => {
    expect(rumorResidue(QUICK, FAULT_FREE)).toBeLessThan(0.001);
    const cluster = createCluster();
    broadcastAll(cluster, 500, 30);
    cluster.run(BOUND_MS);
    expect(deliveriesOf(cluster)).toEqual({ total: 500 * NAMES.length, duplicates: 0, phantoms: 0 });
  });
});

describe('operations', () => {
  it('deliver locally at once and return the broadcast id, and reject non-string or oversized values', () => {
    const cluster = createCluster({ latency: () => undefined });
    cluster.operate('n1', 'rumor', 1, 'broadcast', 'a');
    cluster.operate('n1', 'rumor', 2, 'broadcast', 'a');
    expect(cluster.replies.get(2)).toEqual({ type: 'ok', value: { origin: 'n1', life: 1, sequence: 2 } });
    expect(cluster.view('n1')).toEqual({ 'n1/1': '1-2' });
    for (const [id, value] of [
      [3, 5],
      [4, 'x'.repeat(1025)],
      [5, '\ud800'],
    ] as const) {
      cluster.operate('n1', 'rumor', id, 'broadcast', value);
      expect(cluster.replies.get(id)?.type).toBe('fail');
    }
    cluster.operate('n1', 'rumor', 6, 'shout', 'a');
    expect(cluster.replies.get(6)?.type).toBe('fail');
  });
});

describe('restarts', () => {
  it('with state redeliver nothing, continue the sequence numbers, and resume spreading hot rumors', () => {
    const cluster = createCluster();
    broadcastAll(cluster, 14, 20);
    cluster.run(BOUND_MS);
    cluster.latency = () => undefined;
    cluster.operate('n1', 'rumor', 15, 'broadcast', 'value 15');
    cluster.kill('n1');
    cluster.latency = () => 1;
    cluster.start('n1', { restore: true });
    cluster.operate('n1', 'rumor', 16, 'broadcast', 'value 16');
    expect(cluster.replies.get(16)).toEqual({ type: 'ok', value: { origin: 'n1', life: 1, sequence: 4 } });
    cluster.run(BOUND_MS);
    expect(deliveriesOf(cluster)).toEqual({ total: 16 * NAMES.length, duplicates: 0, phantoms: 0 });
  });

  it('without state begin a new life with its own sequence numbers', () => {
    const cluster = createCluster();
    broadcastAll(cluster, 7, 20);
    cluster.run(BOUND_MS);
    cluster.kill('n1');
    cluster.start('n1');
    cluster.operate('n1', 'rumor', 8, 'broadcast', 'value 8');
    expect(cluster.replies.get(8)).toEqual({ type: 'ok', value: { origin: 'n1', life: 2, sequence: 1 } });
    cluster.run(BOUND_MS);
    expect(cluster.view('n4')).toMatchObject({ 'n1/1': '1', 'n1/2': '1' });
    expect(deliveriesOf(cluster)).toMatchObject({ duplicates: 0, phantoms: 0 });
  });
});

describe('many concurrent broadcasts', () => {
  it('200 hot rumors of 500 bytes are all delivered in datagrams of at most 1,200 bytes', () => {
    const cluster = createCluster({ settings: { intervalMs: 10, maxRounds: 10_000 } });
    for (let i = 1; i <= 200; i++) {
      cluster.operate(NAMES[i % 7] ?? '', 'rumor', i, 'broadcast', `value ${i}`.padEnd(500, '.'));
    }
    const total = (): number => cluster.seen.filter((seen) => seen.observation.kind === 'deliver').length;
    expect(cluster.runUntil(() => total() >= 200 * NAMES.length, 60_000, 100)).toBe(true);
    // No rumor is delivered twice.
    cluster.run(5000);
    expect(total()).toBe(200 * NAMES.length);
    expect(largestBytes(cluster.sent)).toBeLessThanOrEqual(1200);
  });
});

describe('a load that exceeds one datagram', () => {
  /** Returns the fraction of (broadcast, other member) pairs with no delivery, over 400 broadcasts. */
  function residueOf(
    settings: Partial<RumorSettings>,
    everyMs = 10,
  ): { residue: number; latestMs: number; cluster: ProtocolCluster } {
    const cluster = createCluster({ settings });
    broadcastAll(cluster, 400, everyMs);
    cluster.run(BOUND_MS);
    const residue = 1 - (deliveriesOf(cluster).total - 400) / (400 * (NAMES.length - 1));
    return { residue, latestMs: latestDeliveryMs(cluster), cluster };
  }

  it('disseminates in time with no residue, within the datagram limit per peer', () => {
    const { residue, latestMs, cluster } = residueOf({});
    expect(residue).toBe(0);
    expect(latestMs).toBeLessThan(BOUND_MS);
    expect(largestBytes(cluster.sent)).toBeLessThanOrEqual(1200);
    const maxPerRound = (type: string): number => {
      const counts = new Map<string, number>();
      for (const sent of cluster.sent) {
        if ((sent.message as RumorMessage).type !== type) continue;
        const key = `${sent.at} ${sent.from} ${sent.to}`;
        counts.set(key, (counts.get(key) ?? 0) + 1);
      }
      return Math.max(...counts.values());
    };
    expect(maxPerRound('push')).toBeGreaterThan(2);
    expect(maxPerRound('push')).toBeLessThanOrEqual(QUICK.maxDatagramsPerRound);
    expect(
      new Set(cluster.sent.filter(({ message }) => (message as RumorMessage).type === 'push').map((sent) => sent.at))
        .size,
    ).toBeGreaterThan(50);
  });

  it('pulls once per round, on the last datagram, and gets none of its own rumors back', () => {
    const cluster = createCluster({ names: ['n1', 'n2'], settings: { fanout: 1 } });
    for (let i = 1; i <= 100; i++) cluster.operate('n1', 'rumor', i, 'broadcast', `value ${i}`);
    cluster.run(2 * QUICK.intervalMs);
    const messages = cluster.sent.filter(({ from }) => from === 'n1').map(({ message }) => message as RumorMessage);
    const pushes = messages.filter((message) => message.type === 'push');
    expect(pushes.slice(0, 4).map(({ pull }) => pull)).toEqual([false, false, true, false]);
    expect(cluster.sent.filter(({ message }) => (message as RumorMessage).type === 'answer')).toEqual([]);
    expect(cluster.view('n2')).toEqual({ 'n1/1': '1-100' });
  });

  it('sends the least sent rumors first, so that none starves', () => {
    const cluster = createCluster({
      names: ['n1', 'n2'],
      settings: { maxDatagramsPerRound: 1 },
      latency: () => undefined,
    });
    const sendCounts = new Map<string, number>();
    // Each round adds half a datagram of rumors, and all stay hot because no feedback arrives.
    for (let i = 1; i <= 200; i++) {
      cluster.operate('n1', 'rumor', i, 'broadcast', `value ${i}`.padEnd(60, '.'));
      cluster.run(QUICK.intervalMs / 6);
    }
    for (const { message } of cluster.sent) {
      const push = message as RumorMessage;
      if (push.type !== 'push') continue;
      for (const [, , sequence] of push.rumors) sendCounts.set(`${sequence}`, (sendCounts.get(`${sequence}`) ?? 0) + 1);
    }
    const waiting = Array.from({ length: 190 }, (_, i) => `${i + 1}`).filter((sequence) => !sendCounts.has(sequence));
    expect(waiting).toEqual([]);
    expect(Math.max(...sendCounts.values())).toBeGreaterThan(1);
  });

  it('leaves a residue with only one datagram per round, which the claim treats as overload', () => {
    expect(residueOf({ maxDatagramsPerRound: 1, maxRounds: 24 }, 1).residue).toBeGreaterThan(0.01);
    expect(residueOf({ maxRounds: 24 }, 1).residue).toBe(0);
  });
});

describe('injected messages', () => {
  it('deliver nothing that is forged, duplicated or from outside the roster', () => {
    const cluster = createCluster({ latency: () => undefined });
    const push = (...sendCounts: unknown[]): object => ({
      type: 'push',
      contact: 1,
      feedback: true,
      pull: true,
      rumors: sendCounts,
    });
    cluster.inject('n1', 'n2', 1, push(['n1', 1, 9, 'not mine'], ['stranger', 1, 1, 'v']));
    cluster.inject('n1', 'n2', 1, { type: 'feedback', contact: 1, known: '11' });
    expect(cluster.view('n1')).toEqual({});
    cluster.inject('n1', 'n2', 1, push(['n2', 1, 9, 'v'], ['n2', 1, 9, 'v']));
    expect(cluster.view('n1')).toEqual({ 'n2/1': '9' });
    expect(deliveriesOf(cluster).duplicates).toBe(0);
  });

  it('are rejected without throwing if malformed', async () => {
    await fc.assert(fc.property(fc.anything(), (raw) => decodeMessage(raw) === undefined));
    const valid: RumorMessage = { type: 'answer', contact: 1, feedback: true, rumors: [['n1', 1, 1, 'v']] };
    expect(decodeMessage(valid)).toEqual(valid);
    const field = fc.constantFrom('type', 'contact', 'feedback', 'pull', 'rumors', 'known');
    const cluster = createCluster({ latency: () => undefined });
    await fc.assert(
      fc.property(field, fc.anything(), (name, value) => {
        cluster.inject('n1', 'n2', 1, { ...valid, [name]: value });
      }),
      { numRuns: 1000 },
    );
    for (const bad of [
      ['n1', 0, 1, 'v'],
      ['n1', 1, 0, 'v'],
      ['n1', 1, 1],
      ['', 1, 1, 'v'],
      ['n1', 1, 1.5, 'v'],
      ['n1', 1, 1, 7],
    ]) {
      expect(decodeMessage({ ...valid, rumors: [bad] }), JSON.stringify(bad)).toBeUndefined();
    }
  });
});

describe('claims', () => {
  it('exclude pull-only mode, whose residue is unknown', () => {
    const coverage = rumorClaims.find((claim) => claim.property === 'coverage');
    expect(coverage?.beyond?.(QUICK, FAULT_FREE)).toBeUndefined();
    expect(coverage?.beyond?.({ ...QUICK, mode: 'pull' }, FAULT_FREE)).toContain('pull');
  });

  it('cover only loads that fit in a round, and lower loads under faults', () => {
    const coverage = rumorClaims.find((claim) => claim.property === 'coverage');
    const outOfModelReason = (
      perSecond: number,
      overrides: Partial<Conditions> = {},
      settings: Partial<RumorSettings> = {},
    ) =>
      coverage?.beyond?.(
        { ...QUICK, ...settings },
        { ...FAULT_FREE, load: new Map([['broadcast', { perSecond, valueBytes: 8 }]]), ...overrides },
      );
    expect(outOfModelReason(100)).toBeUndefined();
    expect(outOfModelReason(1000)).toMatch(/\b1000\b.*\b32\b/);
    expect(outOfModelReason(1000)).toMatchInlineSnapshot(
      `"the plan has 1000 broadcasts per second, and a rumor can be hot for 4 s: at most 288 per second fit into the 32 datagrams of a round"`,
    );
    const oneDatagram = outOfModelReason(100, {}, { maxDatagramsPerRound: 1 });
    expect(oneDatagram).toMatch(/\b1\b/);
    expect(oneDatagram).toMatchInlineSnapshot(
      `"the plan has 100 broadcasts per second, and a rumor can be hot for 4 s: at most 9 per second fit into the 1 datagrams of a round"`,
    );
    expect(outOfModelReason(200)).toBeUndefined();
    expect(outOfModelReason(200, { effects: plannedEffects({ lossRate: 0.5 }) })).toBeDefined();
    for (const mild of [{ lossRate: 0.01 }, { delayMs: 1 }, { wallErrorMs: 100 }])
      expect(outOfModelReason(200, { effects: plannedEffects(mild) })).toBeUndefined();
    expect(
      outOfModelReason(100, { load: new Map([['broadcast', { perSecond: 100, valueBytes: 500 }]]) }),
    ).toBeDefined();
    expect(
      outOfModelReason(100, { load: new Map([['write', { perSecond: 10_000, valueBytes: 500 }]]) }),
    ).toBeUndefined();
    const delivery = rumorClaims.find((claim) => claim.property === 'delivery');
    expect(delivery?.beyond).toBeUndefined();
  });

  it('require a round limit well above the stopping rule', () => {
    expect(checkRumorSettings(QUICK)).toBeUndefined();
    expect(checkRumorSettings({ ...QUICK, maxRounds: 10 })).toMatch(/maxRounds.*\b24\b/);
  });
});
