import { expect, it } from 'vitest';
import { UserError } from '../util/errors.ts';
import { observedEffect } from './contract/effects.ts';
import { effectOf } from './registry.ts';
import { syscallError } from './syscall-error.ts';

const faultOf = (text: string) =>
  ({ ...syscallError.parse(text), id: 'f', type: 'syscall-error', targets: ['n1'], atMs: 0, untilMs: 900 }) as const;

it.each(['', '10%', 'acept', 'accept=EIO', 'accept,accept', 'accept,200%', 'accept,'])('refuses "%s"', (text) => {
  expect(() => syscallError.parse(text)).toThrow(UserError);
});

it('counts failed datagrams as loss, and other calls as a stall if one failed', () => {
  expect(syscallError.effect(faultOf('sendto,10%'))).toEqual({ failsCalls: 'sockets', lossRate: 0.1 });
  const effect = effectOf(faultOf('fsync'));
  expect(observedEffect(effect, { f: [2, 1] }).stallMs).toBe(900);
  expect(observedEffect(effect, {}).stallMs).toBeUndefined();
});

it('shrinks to fewer calls, and to a lower rate', () => {
  const weaker = syscallError.weaker?.(faultOf('accept,send=econnreset'));
  expect(weaker).toEqual(['send=ECONNRESET', 'accept', 'accept,send=ECONNRESET,50%'].map(faultOf));
});
