import { expect, it } from 'vitest';
import { randomWord } from '../../../domain/facts/logs/logs.testkit.ts';
import { split } from '../../../util/rng.ts';
import { conclusion } from './comparison-text.ts';
import { eventsJson } from './event-findings.ts';
import { type Event, repeatedGate } from './event-rates.testkit.ts';

function gateOf(eventsOf: (pair: number) => Event[], acceptedLogs = {}) {
  const { code, pairs, comparison } = repeatedGate(eventsOf, 0, split('rates'), acceptedLogs);
  return { code, pairs: pairs.length, line: conclusion(comparison), ...eventsJson(comparison.events) };
}

const SPREAD: Event = ['warning', [0, 1, 1], [1, 1, 1]];

it('fails if a known warning spreads to another shape, unless it is accepted', () => {
  const rate = { before: [64, 96], after: [96, 96] };
  expect(gateOf(() => [SPREAD])).toMatchObject({
    code: 3,
    logs: [{ rate }],
    line: expect.stringContaining('96 of 96'),
  });
  expect(gateOf(() => [SPREAD], { [randomWord(0)]: 'intended' })).toMatchObject({ code: 0, pairs: 4 });
});

it('passes if new clusters do not confirm the rise', () => {
  const { code, pairs } = gateOf((pair) => [pair < 4 ? SPREAD : ['warning', [0, 1, 1], [0, 1, 1]]]);
  expect([code, pairs > 4]).toEqual([0, true]);
});

it('only lists a new warning', () => {
  expect(gateOf(() => [['warning', [0], [1]]])).toMatchObject({ code: 0, pairs: 4, logs: [{ status: 'listed' }] });
});

it('fails if the leader changes more often, and not if less', () => {
  expect(gateOf(() => [['leader', [0.3], [0.9]]])).toMatchObject({ code: 3, leaders: [{ event: 'changes' }] });
  expect(gateOf(() => [['leader', [0.9], [0.3]]])).toMatchObject({ code: 0, pairs: 4 });
});

it.for([
  ['error', 1],
  ['error', 3],
  ['panic', 1],
] as const)(
  'in a noisy log, a new %s in %i of four clusters takes more pairs, and passes unless it recurs',
  ([level, clusters]) => {
    const once = (occurs: boolean) => [Number(occurs), ...Array(11).fill(0)];
    const noise = (pair: number) => [0, 1, 2].map((own): Event => ['error', once(pair === own), once(pair === own)]);
    const { code, pairs } = gateOf((pair) => [...noise(pair), [level, [0], once(pair < clusters)]]);
    expect([code, pairs > 4]).toEqual([0, true]);
  },
);
