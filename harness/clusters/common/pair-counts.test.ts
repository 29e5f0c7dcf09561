import { expect, it } from 'vitest';
import type { NamespaceShell } from '../../../nemesis/linux/shell.ts';
import { HubPairCounter } from './pair-counts.ts';

/** Returns a counter that has started. Its members n1 and n2 are at the addresses `a` and `b`. */
async function startHub() {
  const packets = new Map<string, number>();
  let respond = (_: string): void => {};
  const write = (): void => {
    const elem = Array.from(packets, ([pair, count]) => ({
      elem: { val: { concat: [...pair.split(' '), 'udp'] }, counter: { packets: count, bytes: 128 * count } },
    }));
    respond(JSON.stringify({ nftables: [{ set: { name: 'pairs', elem } }] }));
  };
  const onLine = (callback: typeof respond): void => {
    respond = callback;
  };
  const shell: NamespaceShell = {
    run: async () => '',
    start: () => ({ pid: 1, ended: new Promise(() => {}), write, onLine, async stop() {} }),
  };
  const counter = new HubPairCounter(shell, 'driver');
  await counter.started('n1', 'a');
  await counter.started('n2', 'b');
  const sentByN1 = async () => {
    await counter.tick(0n);
    return counter.take()?.('n1').members;
  };
  expect(await sentByN1()).toBeUndefined();
  const send = (pair: string, count = 1) => packets.set(pair, (packets.get(pair) ?? 0) + count);
  return { counter, send, sentByN1 };
}

it('reports each packet once, for every address of a member and for no other host', async () => {
  const { counter, send, sentByN1 } = await startHub();
  await counter.started('n2', 'c');
  for (const pair of ['a b', 'a c', 'a database', 'b a']) send(pair);
  expect(await sentByN1()).toEqual({ n2: [2, 200, 256] });
  expect(await sentByN1()).toEqual({});
});

it('splits the packets for an address between its holders', async () => {
  const { counter, send, sentByN1 } = await startHub();
  send('a b');
  await counter.started('n3', 'b');
  send('a b', 2);
  expect(await sentByN1()).toEqual({ n2: [1, 100, 128], n3: [2, 200, 256] });
});

it('reads many pairs less often, and loses nothing by it', async () => {
  const { send, sentByN1 } = await startHub();
  for (let host = 0; host < 1200; host++) send(`b ${host}`);
  const counts = [];
  for (let second = 0; second < 7; second++) {
    send('a b');
    counts.push((await sentByN1())?.n2?.[0]);
  }
  expect(counts).toEqual([1, undefined, undefined, 3, undefined, undefined, 3]);
});
