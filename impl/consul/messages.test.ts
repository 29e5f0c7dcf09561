import { describe, it } from 'vitest';
import { fieldValues, malformedMessages } from '../primitives/conformance.testkit.ts';
import { ALIVE, SUSPECT, type Update } from '../primitives/membership-order.ts';
import { MAX_NUMBER } from '../primitives/membership-updates.ts';
import { decodingConformance, expectSurvivesFuzzing, mutated } from '../wire/conformance.testkit.ts';
import { consul } from './consul.ts';
import { COORDINATES, type ConsulMessage, decode, kindOf } from './messages.ts';

const u: readonly Update[] = [
  ['n1', 1, 0, ALIVE],
  ['n2', 3, 7, SUSPECT, 'n1'],
];
const good: readonly ConsulMessage[] = [
  { k: 'ping', s: 1, i: 0, u },
  { k: 'ack', s: MAX_NUMBER, c: COORDINATES, i: 0, u: [] },
  { k: 'req', s: 1, t: 'n3', n: true, i: 0, u },
  { k: 'iack', s: 1, t: 'n3', l: 1, j: 4, i: 0, u },
  { k: 'nack', s: 1, i: 0, u },
  { k: 'sping', s: 1, i: 0, u: [] },
  { k: 'sack', s: 1, i: 0, u: [] },
  { k: 'sync', q: true, d: '0', i: 0, u },
  { k: 'gossip', i: 0, u },
];

describe('decode', () => {
  decodingConformance({
    decode,
    kindOf,
    good,
    bad: [
      ...malformedMessages('gossip'),
      ['a target that is not a name', { k: 'req', s: 1, t: 3, n: true, i: 0, u: [] }],
    ],
  });

  it('mutated messages that decode never make a member throw or send an invalid message', async () => {
    const messages = mutated(good, ['k', 's', 'c', 'd', 't', 'n', 'l', 'j', 'q', 'i', 'u'], fieldValues());
    await expectSurvivesFuzzing({
      protocol: consul,
      messages,
      beforeMs: 0,
      afterMs: 3000,
      runs: 300,
      minAccepted: 300,
    });
  });
});
