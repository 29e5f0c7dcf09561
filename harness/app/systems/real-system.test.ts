import { expect, it } from 'vitest';
import { resolveSystem } from './real-system.ts';

it("uses the adapter's in-image program with --image, unless --binary overrides it", async () => {
  const program = async (flags: object): Promise<string | undefined> =>
    (await resolveSystem('cassandra', flags)).only.program;
  expect(await program({})).toMatch(/cassandra\/member$/);
  expect(await program({ image: 'cassandra:5' })).toBe('cassandra');
  expect(await program({ image: 'cassandra:5', binary: '/opt/own/cassandra' })).toBe('/opt/own/cassandra');
});
