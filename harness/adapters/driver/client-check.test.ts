import { afterEach, expect, it, vi } from 'vitest';
import type { MemberClient } from '../../../domain/model/system.ts';
import type { Outcome } from '../../../impl/protocol.ts';
import { type ClientCheck, checkClients } from './client-check.ts';
import { ProbeKeys } from './probe-keys.ts';

afterEach(() => void vi.useRealTimers());

type Respond = (member: string, f: string, nowMs: number) => Outcome | Promise<Outcome>;

const failIf = (fails: boolean, error: string): Outcome => (fails ? { type: 'fail', error } : { type: 'ok' });
const hang = new Promise<Outcome>(() => undefined);
const CUSTOM = { isCustomAdapter: true };

it.each<[string, Respond, Partial<ClientCheck>, string[]]>([
  ['a member that rejects writes', (member, f) => failIf(member === 'b' && f === 'write', 'OOM'), {}, ['b write']],
  ['a forbidden delete', (_, f) => failIf(f === 'delete', 'NOPERM'), { isAttached: true }, ['a delete', 'b delete']],
  ['no response', () => hang, CUSTOM, ['a write', 'b write']],
  ['a wrong address', (member) => failIf(member === 'a', 'ECONNREFUSED'), CUSTOM, ['a write']],
  ['a single timeout', (_, __, nowMs) => (nowMs === 0 ? hang : { type: 'ok' }), { isAttached: true }, []],
  ['a slow election', (_, __, nowMs) => failIf(nowMs < 25_000, 'no leader'), {}, []],
  ['a follower', (member) => failIf(member === 'b', 'not the leader'), CUSTOM, []],
  ['a missing key', (_, f) => failIf(f !== 'write', 'not found'), { ...CUSTOM, isAttached: true }, []],
  ['a wrong value', () => ({ type: 'ok', value: { value: 'other' } }), {}, []],
  ['a run that must store nothing yet', (_, f) => failIf(f === 'write', 'stored'), { mayWrite: false }, []],
])('reports only lasting failures: %s', async (_, respond, options, expected) => {
  vi.useFakeTimers({ now: 0 });
  const clientOf = (member: string): [string, MemberClient] => [
    member,
    { view: async () => ({}), close: () => undefined, operate: async (f) => respond(member, f, Date.now()) },
  ];
  const check = {
    mayWrite: true,
    isCustomAdapter: false,
    isAttached: false,
    keyPrefix: '',
    probeKeys: new ProbeKeys(''),
  };
  const failures = checkClients(new Map(['a', 'b'].map(clientOf)), { ...check, ...options });
  await vi.advanceTimersByTimeAsync(60_000);
  expect((await failures).map(({ member, f }) => `${member} ${f}`)).toEqual(expected);
});
