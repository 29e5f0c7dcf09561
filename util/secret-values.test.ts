import { expect, test } from 'vitest';
import { secretsIn } from './secret-values.ts';

test.each([
  ['/services/T01/B02/xK9qLmZ7pQ2w', true],
  ['/ab/q3ZkT0v9+Lm2Xr8dYw==', true],
  ['/run/secrets/gossip_key', false],
  ['./keys/Cluster2Keyring.json', false],
])('%s is a secret, not a path: %s', (value, isSecret) => {
  expect(secretsIn('HOOK_SECRET', value).some(([, secret]) => secret === value)).toBe(isSecret);
});
