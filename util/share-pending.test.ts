import { expect, it } from 'vitest';
import { sharePending } from './share-pending.ts';

it('shares a call with equal arguments only while it is pending', async () => {
  let calls = 0;
  const count = sharePending(async (name: string) => `${name}${++calls}`);
  expect([...(await Promise.all([count('a'), count('a'), count('b')])), await count('a')]).toEqual([
    'a1',
    'a1',
    'b2',
    'a3',
  ]);
});
