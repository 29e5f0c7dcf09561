import { expect, it } from 'vitest';
import { setupFacts } from './setup.ts';

it.each([
  ['alertmanager', 'alertmanager 0.35.0', 'alertmanager 0.35.0, 5 members'],
  ['valkey', 'the image valkey/valkey:9', 'valkey, the image valkey/valkey:9, 5 members'],
  ['swim', undefined, 'swim, 5 members'],
])('names the subject %s once in a header', (subject, version, expected) => {
  const facts = setupFacts({ subject, version, conditions: ['5 members'] });
  expect(facts.filter(Boolean).join(', ')).toBe(expected);
});
