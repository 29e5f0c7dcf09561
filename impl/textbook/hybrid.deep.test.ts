/** Measures the flaw of textbook/hybrid: its message cost compared with the real protocol's under the same workload. */
import { describe, expect, it } from 'vitest';
import { hybrid } from '../hybrid/hybrid.ts';
import { hybridSettings } from '../hybrid/settings.ts';
import { ProtocolCluster } from '../protocol.testkit.ts';
import { type AnyProtocol, settingsOf } from '../protocol.ts';
import { textbookHybrid } from './hybrid.ts';

const NAMES = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6', 'n7'];
const QUICK = settingsOf(hybridSettings, 'quick');

interface AdaptationResult {
  readonly messages: number;
  /** Averaged over all members' adaptations in the second half of the run. */
  readonly pushProbability: number;
  readonly fanout: number;
  readonly agreed: boolean;
}

/**
 * Runs a cluster in which every member writes a few keys in each of 100 rounds, so most items in a push are redundant.
 */
function runUnderLoad(protocol: AnyProtocol, seed: string): AdaptationResult {
  const cluster = new ProtocolCluster({ names: NAMES, channels: [{ protocol, settings: QUICK, name: 'it' }], seed });
  cluster.startAll();
  let operation = 0;
  for (let round = 0; round < 100; round++) {
    for (const name of NAMES) {
      for (let key = 0; key < 3; key++) {
        cluster.operate(name, 'it', operation++, 'write', { key: `${name}-${key}`, value: round });
      }
    }
    cluster.run(QUICK.intervalMs);
  }
  const messages = cluster.sent.length;
  const late = cluster.seen.flatMap(({ at, observation }) =>
    observation.kind === 'adapt' && at > 50 * QUICK.intervalMs ? [observation] : [],
  );
  expect(late.length).toBeGreaterThan(0);
  const mean = (of: (step: (typeof late)[number]) => number): number =>
    late.reduce((sum, step) => sum + of(step), 0) / late.length;
  const agree = (): boolean => new Set(NAMES.map((name) => JSON.stringify(cluster.view(name)))).size === 1;
  return {
    messages,
    pushProbability: mean((step) => step.pushProbability),
    fanout: mean((step) => step.fanout),
    agreed: cluster.runUntil(agree, 100 * QUICK.intervalMs),
  };
}

describe('usefulness as a count', () => {
  it.each(['a', 'b', 'c'])(
    'raises push probability and fanout where the real protocol lowers them, seed %s',
    (seed) => {
      const [naive, real] = [runUnderLoad(textbookHybrid, seed), runUnderLoad(hybrid, seed)];
      expect(naive.fanout).toBe(5);
      expect(real.fanout).toBeLessThan(4.5);
      // The push probability ranges from 0.3 to 0.8.
      expect(naive.pushProbability).toBeGreaterThan(0.7);
      expect(real.pushProbability).toBeLessThan(0.35);
      expect(naive.messages).toBeGreaterThan(1.5 * real.messages);
      // The replicas still converge: the flaw only costs messages.
      expect([naive.agreed, real.agreed]).toEqual([true, true]);
    },
  );

  it('counts one large exchange as many useful ones, so the fanout stays high long after it', () => {
    const fanouts = [textbookHybrid, hybrid].map((protocol) => {
      const cluster = new ProtocolCluster({
        names: NAMES,
        channels: [{ protocol, settings: QUICK, name: 'it' }],
        seed: 'burst',
      });
      cluster.startAll();
      for (let i = 0; i < 100; i++) cluster.operate('n1', 'it', i, 'write', { key: `k${i}`, value: i });
      cluster.run(30 * QUICK.intervalMs);
      const steps = cluster.seen.flatMap(({ member, observation }) =>
        member === 'n1' && observation.kind === 'adapt' ? [observation] : [],
      );
      return steps.at(-1);
    });
    expect(fanouts[0]?.usefulness).toBeGreaterThan(1);
    expect(fanouts[1]?.usefulness).toBeLessThan(0.3);
    expect(fanouts.map((last) => last?.fanout)).toEqual([5, 3]);
  });
});
