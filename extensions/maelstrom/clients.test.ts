import { expect, it } from 'vitest';
import { NodeClients } from './clients.ts';
import { Directory } from './directory.ts';
import type { MaelstromBody, MaelstromMessage } from './messages.ts';
import { VirtualClock } from './virtual-clock.testkit.ts';

/** Creates the clients of n0, and records their requests and the responses by request type. */
function createClients(maxConcurrent: number) {
  const clock = new VirtualClock();
  const directory = new Directory(['n0', 'n1']);
  const sent: MaelstromMessage[] = [];
  const clients = new NodeClients({
    clock,
    directory,
    node: 'n0',
    maxConcurrent,
    write: (message) => sent.push(message),
  });
  const responses: Record<string, MaelstromBody | undefined> = {};
  const request = (type: string, timeoutMs: number): void =>
    clients.request({ type }, timeoutMs, (respond) => {
      responses[type] = respond;
    });
  const respond = ({ src, body }: MaelstromMessage, from = 'n0'): void =>
    directory.receiverOf(src)?.receive({ src: from, dest: src, body: { type: 'ok', in_reply_to: body.msg_id } }, 1);
  const enter = (timeoutMs: number): boolean[] => {
    const free: boolean[] = [];
    clients.acquire(timeoutMs, (isFree) => free.push(isFree));
    return free;
  };
  return { clock, clients, sent, responses, request, respond, enter };
}

it('each client has a unique name and waits for its own response, from any node', () => {
  const { clients, sent, responses, request, respond } = createClients(0);
  request('a', 60_000);
  request('b', 60_000);
  const [a, b] = sent as [MaelstromMessage, MaelstromMessage];
  expect([a.src, b.src, a.body.msg_id, b.body.msg_id]).toEqual(['c0', 'c1', 1, 1]);
  respond(b, 'n1');
  expect(responses).toMatchObject({ b: { type: 'ok' } });
  request('c', 60_000);
  expect(sent[2]).toMatchObject({ src: 'c1', body: { msg_id: 2 } });
  clients.close();
  expect(responses).toEqual({ a: undefined, b: expect.anything(), c: undefined });
});

it('replaces a client that timed out, and ignores its late response', () => {
  const { clock, sent, responses, request, respond } = createClients(0);
  request('a', 1);
  clock.advance(1);
  expect(responses).toEqual({ a: undefined });
  request('b', 60_000);
  expect(sent[1]?.src).toBe('c1');
  respond(sent[0] as MaelstromMessage);
  respond(sent[1] as MaelstromMessage);
  expect(responses).toMatchObject({ a: undefined, b: { in_reply_to: 1 } });
});

it('the timeout of a completed request does not end the next one', () => {
  const { clock, sent, responses, request, respond } = createClients(0);
  request('a', 10);
  respond(sent[0] as MaelstromMessage);
  request('b', 60_000);
  clock.advance(1000);
  expect(responses).not.toHaveProperty('b');
});

it('queues operations when all clients are busy, until they time out', () => {
  const { clock, clients, enter } = createClients(1);
  expect(enter(60_000)).toEqual([true]);
  const late = enter(1);
  clock.advance(1);
  expect(late).toEqual([false]);
  const next = enter(60_000);
  clients.release();
  expect(next).toEqual([true]);
  clients.release();
  expect(enter(60_000)).toEqual([true]);
});
