import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { SerfCalls } from './serf-calls.ts';
import type { SerfRpc } from './serf-rpc.ts';

function open() {
  const [responders, connections] = [[] as ((body?: unknown) => void)[], new Set<object>()];
  const calls = new SerfCalls(() => {
    const rpc = {
      call: () => new Promise((resolve) => responders.push(resolve)),
      close: () => connections.delete(rpc),
    };
    connections.add(rpc);
    return rpc as unknown as SerfRpc;
  });
  return { calls, responders, connections };
}

it('gives no caller a list that was requested before its call', async () => {
  const { calls, responders } = open();
  const early = [calls.members(), calls.members()];
  await nextTurn();
  const late = [calls.members(), calls.members()];
  responders[0]?.('first');
  await nextTurn();
  responders[1]?.('second');
  expect(await Promise.all([...early, ...late])).toEqual(['first', 'first', 'second', 'second']);
});

it('lets no write wait for another, and keeps one of their connections', async () => {
  const { calls, responders, connections } = open();
  const writes = [1, 2, 3].map(() => calls.send('tags', {}));
  const sizes = [connections.size];
  for (const respond of responders) respond();
  await Promise.all(writes);
  sizes.push(connections.size);
  calls.close();
  expect([...sizes, connections.size]).toEqual([4, 2, 0]);
});
