import { expect, test } from 'vitest';
import { userErrorMessage } from '../util/user-error.testkit.ts';
import { observedEffect } from './contract/effects.ts';
import type { NemesisContext } from './contract/nemesis.ts';
import { drainMs, effectOf, lossRateOf } from './registry.ts';
import { type TcpFault, tcpFault } from './tcp-fault.ts';

function planned(text: string | true, untilMs = 9000): TcpFault[] {
  const context: Pick<NemesisContext, 'windows'> = { windows: [{ atMs: 1000, untilMs }] };
  return tcpFault.plan(tcpFault.parse(text), context as NemesisContext).map((fault) => ({ ...fault, id: 'f' }));
}

test('by default, one fault of each mode starts in turn, and only flapping ends early', () => {
  expect(planned(true).map(({ mode, atMs, untilMs }) => [mode, atMs, untilMs])).toEqual([
    ['reset', 1000, 9000],
    ['silence', 1400, 9000],
    ['handshake', 1800, 9000],
    ['syn', 2200, 9000],
    ['flap', 2600, 5800],
  ]);
});

test.each([
  ['syn', ['syn']],
  ['2', ['reset', 'silence']],
  ['handshake, reset,3', ['handshake', 'reset', 'handshake']],
  ['permanent,reset,flap,silence', ['reset', 'flap', 'silence, permanent']],
])('%s plans %j', (text, expected) => {
  expect(planned(text).map(tcpFault.strength)).toEqual(expected);
});

test.each(['', 'rest', 'reset,', 'reset,reset', '0', '33', '1.5', '10%', '2,3', 'reset,syn,1', 'reset,permanent'])(
  'rejects "%s"',
  (text) => void userErrorMessage(() => tcpFault.parse(text), '--tcp-fault', text),
);

test("bounds start after TCP's backoff, which a reset does not have", () => {
  expect(planned('reset,silence').map(drainMs)).toEqual([0, 8000]);
  expect(planned('silence', 600_000).map(drainMs)).toEqual([120_000]);
});

test('it separates no members, and excuses lost messages only if it affected a connection', () => {
  const [fault] = planned('silence') as [TcpFault];
  expect(lossRateOf(fault)).toBe(0);
  expect(observedEffect(effectOf(fault), { f: [1, 1] }).lossRate).toBe(1);
  expect(observedEffect(effectOf(fault), { f: [1, 0] }).lossRate).toBeUndefined();
});
