/** `nemesis --partition --loss 0.1` checks `coverage`, although its faults affect nearly all broadcasts of the load. */

import { describe, expect, it } from 'vitest';
import type { Plan } from '../../../domain/model/plan.ts';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { rumor } from '../../../impl/rumor/rumor.ts';
import { planRuns } from '../../app/options/plan-from-options.ts';
import { protocolSubject } from '../../app/subjects/protocols.ts';
import { failuresOf, measureOnSim, propertyOf, requestOf, runOnSim, seedCount } from './scenario.testkit.ts';

const SEEDS = Array.from({ length: seedCount(3) }, (_, i) => String(i + 1));

async function mainPlan(seed: string, protocol: string[]): Promise<Plan> {
  const { faults } = requestOf(seed, { partition: true, loss: '0.1' });
  return (await planRuns(protocolSubject(), { protocol, seed, faults })).first;
}

interface News {
  readonly origin: string;
  readonly originLife: number;
  readonly sequence: number;
  readonly value: string;
}

/**
 * Sends each broadcast once to each peer. `drops` gets the number of broadcasts that the member has sent or received,
 * and the time in ms.
 */
function bestEffort(
  claims: AnyProtocol['claims'],
  drops: (side: 'origin' | 'receiver', count: number, nowMs: number) => boolean,
): AnyProtocol {
  return {
    ...(rumor as AnyProtocol),
    claims,
    init: () => ({ sent: 0, received: 0 }),
    view: () => null,
    decode: (raw) => raw,
    kindOf: () => 'news',
    handle(untyped, event, ctx) {
      const state = untyped as { sent: number; received: number };
      if (event.type === 'message' && !drops('receiver', ++state.received, ctx.monotonic()))
        ctx.emit({ kind: 'deliver', ...(event.message as News) });
      if (event.type !== 'operation') return;
      const news = { origin: ctx.self, originLife: ctx.life, sequence: ++state.sent, value: String(event.value) };
      ctx.emit({ kind: 'deliver', ...news });
      if (!drops('origin', state.sent, ctx.monotonic())) for (const peer of ctx.peers.sample(99)) ctx.send(peer, news);
      ctx.reply(event.id, { type: 'ok', value: { origin: ctx.self, life: ctx.life, sequence: news.sequence } });
    },
  };
}

const coverage = {
  property: 'coverage' as const,
  statement: 'Without faults, broadcasts arrive.',
  source: 'this test',
};
const CLAIMS: Record<string, AnyProtocol['claims']> = {
  'no claims': [],
  'a guarantee': [{ ...coverage, strength: 'guaranteed' }],
  'a rate of 1%': [{ ...coverage, strength: 'probable', rate: () => 0.01 }],
};

async function coverageOf(protocol: AnyProtocol) {
  const plans = await Promise.all(SEEDS.map((seed) => mainPlan(seed, ['rumor'])));
  const scenario = { swap: { rumor: protocol }, useSwappedClaims: true } as const;
  return plans.map((plan) => propertyOf(runOnSim(plan, scenario).properties, 'coverage'));
}

describe.for(Object.entries(CLAIMS))('a best-effort broadcast with %s', ([, claims]) => {
  it('is valid, although it loses what the faults drop', async () => {
    for (const result of await coverageOf(bestEffort(claims, () => false)))
      expect(result).toMatchObject({ verdict: 'valid', judged: 50 });
  });

  it.for([
    ['origin', 4],
    ['receiver', 4],
    ['receiver', 10],
  ] as const)('is invalid if each %s drops one in %i', async ([side, nth]) => {
    for (const { verdict } of await coverageOf(bestEffort(claims, (at, count) => at === side && count % nth === 0)))
      expect(verdict).toBe('invalid');
  });
});

it('allows for a sender that backs off beyond the heal', async () => {
  const backsOff = bestEffort(CLAIMS['a guarantee'] ?? [], (_, __, nowMs) => nowMs > 21_000 && nowMs < 35_000);
  for (const result of await coverageOf(backsOff)) expect(result).toMatchObject({ verdict: 'valid', judged: 50 });
});

it('changes neither the other verdicts nor the metrics of the load', async () => {
  const plan = await mainPlan('1', ['swim', 'rumor']);
  const without = { ...plan, closing: { ...plan.closing, hasFinalBroadcasts: undefined } };
  const [before, after] = [without, plan].map((one) => {
    const { properties, metrics } = measureOnSim(one);
    expect(failuresOf(properties)).toEqual([]);
    return {
      verdicts: properties.map(({ name, verdict }) => [name, verdict]),
      metrics: Object.entries(metrics).filter(([key]) => /broadcast|deliver|operations|bytes/.test(key)),
    };
  });
  expect(after).toEqual(before);
});
