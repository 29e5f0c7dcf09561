import { describe, expect, it } from 'vitest';
import { type ApiLine, ApiLog, messageKey } from './api-log.ts';

const AT = { type: 'observe', time: 5, member: 'n1', life: 1, channel: 'gossip' } as const;
const CALL: ApiLine = { ...AT, kind: 'call', call: 7, action: 'join', peer: 'n2', isDisruptive: false };

const returned = (call: number, outcome: 'ok' | 'timeout'): ApiLine => ({
  ...AT,
  kind: 'return',
  call,
  outcome,
  error: '',
});

describe('ApiLog', () => {
  it('pairs a call with its first outcome, and ignores the outcome of an unknown call', () => {
    const log = new ApiLog();
    for (const line of [CALL, returned(8, 'ok'), returned(7, 'timeout'), returned(7, 'ok')]) log.add(line);
    expect([...log.calls]).toEqual([[7, { start: CALL, end: returned(7, 'timeout') }]]);
  });

  it('stores each kind of line separately, and ignores other observations', () => {
    const send: ApiLine = {
      ...AT,
      kind: 'send',
      call: 7,
      topic: 't',
      payloads: ['p'],
      withinMs: 50,
      atMostOnce: false,
      isGossip: true,
    };
    const receive: ApiLine = { ...AT, kind: 'receive', topic: 't', payload: 'p' };
    const write: ApiLine = { ...AT, kind: 'write', call: 7, key: 'a', value: 'x', withinMs: 50 };
    const hold: ApiLine = { ...AT, kind: 'hold', key: 'b', value: 'y' };
    const assertion: ApiLine = { ...AT, kind: 'assert', name: 'sorted', holds: true };
    const log = new ApiLog();
    for (const line of [send, receive, receive, write, hold, assertion]) log.add(line);
    log.add({ ...AT, kind: 'forget', subject: 'n2' });
    expect({ ...log }).toEqual({
      calls: new Map(),
      sends: [send],
      receipts: new Map([[messageKey('t', 'p'), [receive, receive]]]),
      writes: new Map([['a', [write]]]),
      holds: new Map([['b', [hold]]]),
      assertions: [assertion],
    });
  });
});
