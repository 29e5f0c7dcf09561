import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { MemberClient, MemberView } from '../../../domain/model/system.ts';
import type { MemberReport } from '../../clusters/common/control.ts';
import { MemberProxy } from './member-proxy.ts';
import { ProbeKeys } from './probe-keys.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const responds = async (): Promise<MemberView> => ({ n1: 'alive', n2: 'alive' });
const refuses = () => Promise.reject(new Error('refused'));

async function started(view: MemberClient['view'] = responds, probeKeys = new ProbeKeys('')) {
  const client: MemberClient = { view, close: () => undefined };
  const reports: MemberReport[] = [];
  const proxy = new MemberProxy({
    member: 'n1',
    address: '127.0.0.1',
    life: 1,
    channel: 'store',
    client,
    report: (report) => void reports.push(report),
    onView: () => undefined,
    onAdapterProblem: () => undefined,
    written: { keys: new Set(), hasNumbers: false, firstNumber: 0 },
    keyPrefix: '',
    probeKeys,
  });
  onTestFinished(() => proxy.handleCommand({ type: 'stop' }));
  await vi.advanceTimersByTimeAsync(1);
  if (view === responds) proxy.handleCommand({ type: 'start', originNs: '0', originWallMs: 0, seeds: [] });
  const ofType = (wanted: MemberReport['type']) => reports.filter(({ type }) => type === wanted);
  return { client, proxy, ofType };
}

test('reads that keep failing are one silence, dated from the first, which ends with a response', async () => {
  const { client, ofType } = await started();
  client.view = refuses;
  await vi.advanceTimersByTimeAsync(5000);
  client.view = responds;
  await vi.advanceTimersByTimeAsync(5000);
  expect(ofType('error')[0]).toEqual({ type: 'error', call: 'view', error: 'refused' });
  expect(ofType('responsiveness')).toMatchObject([
    { isResponding: false },
    { isResponding: true, forMs: expect.closeTo(5000, -3) },
  ]);
});

test('one failed read is an error, but no silence', async () => {
  const { client, ofType } = await started();
  client.view = vi.fn(responds).mockImplementationOnce(refuses);
  await vi.advanceTimersByTimeAsync(5000);
  expect([ofType('error').length, ofType('responsiveness')]).toEqual([1, []]);
});

test('a read that never settles is an error and a silence', async () => {
  const { client, ofType } = await started();
  client.view = () => new Promise(() => undefined);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(ofType('error')).toMatchObject([{ call: 'view', error: expect.stringContaining('no response') }]);
  expect(ofType('responsiveness')).toMatchObject([{ isResponding: false }]);
});

test.each([
  [new TypeError('list.map is not a function'), /^TypeError: list\.map/],
  [new TypeError('fetch failed', { cause: new Error('refused') }), /^(?!TypeError).*refused/],
  [new Error('x'.repeat(100_000)), /^x{10,2000}$/],
])('before the first response, errors are reported and no silence (%#)', async (error, text) => {
  const { ofType } = await started(() => Promise.reject(error));
  await vi.advanceTimersByTimeAsync(5000);
  expect(ofType('error')[0]).toMatchObject({ error: expect.stringMatching(text) });
  expect(ofType('responsiveness')).toEqual([]);
});

test('an operation is reported as an error if it throws or fails', async () => {
  const { client, proxy, ofType } = await started();
  const outcomes: NonNullable<MemberClient['operate']>[] = [
    refuses,
    async () => ({ type: 'fail', error: 'no quorum' }),
    async () => ({ type: 'fail', error: 'no such key', nothingToDo: true }),
    async () => ({ type: 'ok' }),
  ];
  for (const [id, operate] of outcomes.entries()) {
    client.operate = operate;
    proxy.handleCommand({ type: 'operation', id, channel: 'store', f: 'write', value: { key: 'k', value: 'v' } });
    await vi.advanceTimersByTimeAsync(10);
  }
  expect(ofType('reply')).toHaveLength(4);
  expect(ofType('error')).toMatchObject(['refused', 'no quorum'].map((error) => ({ call: 'operate', error })));
});

test('with one key per member, probes read that key, and test a write only by probeWrite', async () => {
  const { client, proxy, ofType } = await started(responds, new ProbeKeys('', true));
  const serve = vi.fn(async () => ({ type: 'ok', value: { value: 'a' } }) as const);
  const probe = (f: 'read' | 'write') => {
    proxy.handleCommand({ type: 'probes', channel: 'store', probes: [{ id: -1, f, key: 3 }] });
    return vi.advanceTimersByTimeAsync(1);
  };
  client.operate = serve;
  await probe('read');
  await probe('write');
  client.probeWrite = serve;
  await probe('write');
  expect(serve.mock.calls).toEqual([['read', { key: 'n1' }], ['n1']]);
  const outcomes = [{ type: 'ok' }, { nothingToDo: true }, { type: 'ok' }];
  expect(ofType('reply')).toMatchObject(outcomes.map((outcome) => ({ outcome })));
});
