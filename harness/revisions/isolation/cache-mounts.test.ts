import { expect, test } from 'vitest';
import { withOwnCacheMounts } from './cache-mounts.ts';

test.each([
  ['--mount=type=cache,target=/app/target make', '--mount=id=old-/app/target,type=cache,target=/app/target make'],
  ['--mount=dst=$HOME/.m2,uid=1,type=cache', '--mount=dst=$HOME/.m2,uid=1,id=old-$HOME/.m2,type=cache'],
  ['--mount=type=cache,\\\r\nid=go,target=/go', '--mount=type=cache,\\\r\nid=old-go,target=/go'],
  ['--mount=type=secret,id=token', '--mount=type=secret,id=token'],
])('gives only cache mounts another id: %j', (given, expected) => {
  expect(withOwnCacheMounts(`RUN ${given}`, 'old-')).toBe(`RUN ${expected}`);
});
