import { expect, it } from 'vitest';
import { randomWord } from '../../facts/logs/logs.testkit.ts';
import { split } from '../../util/rng.ts';
import { compareRuns, exitCodeOf } from './comparison.ts';
import { conclusion } from './comparison-text.ts';
import { eventsJson } from './event-findings.ts';
import { clusterOf, type Event, PAIRING } from './event-rates.testkit.ts';
import { type Pair, sidesOf } from './paired-gate.testkit.ts';

function gateOf(eventsOf: (pair: number) => Event[], acceptedLogs = {}) {
  const [random, pairs] = [split('rates'), [] as Pair[]];
  for (let look: number = PAIRING.minRuns; ; ) {
    const runOn = (side: 1 | 2) => clusterOf(eventsOf(pairs.length), side, 0, random);
    while (pairs.length < look) pairs.push([runOn(1), runOn(2)]);
    const [before, after] = sidesOf(pairs);
    const comparison = compareRuns({ ...before, pairing: PAIRING }, { ...after, pairing: PAIRING, acceptedLogs });
    if (comparison.nextLook === undefined)
      return {
        code: exitCodeOf(comparison),
        pairs: look,
        line: conclusion(comparison),
        ...eventsJson(comparison.events),
      };
    look = comparison.nextLook;
  }
}

const SPREAD: Event = ['warning', [0, 1, 1], [1, 1, 1]];

it('fails if a known warning spreads to another shape, unless it is accepted', () => {
  const rate = { shape: 'partition bridge', before: [0, 48], after: [48, 48] };
  expect(gateOf(() => [SPREAD])).toMatchObject({
    code: 3,
    logs: [{ rate }],
    line: expect.stringContaining('48 of 48'),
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
  ['error', 1, false],
  ['error', 3, true],
  ['panic', 1, true],
] as const)('in a noisy log, a new %s in %i clusters takes more pairs: %s', ([level, clusters, isProlonged]) => {
  const once = (occurs: boolean) => [Number(occurs), ...Array(11).fill(0)];
  const noise = (pair: number) => [0, 1, 2].map((own): Event => ['error', once(pair === own), once(pair === own)]);
  const { code, pairs } = gateOf((pair) => [...noise(pair), [level, [0], once(pair < clusters)]]);
  expect([code, pairs > 4]).toEqual([0, isProlonged]);
});
