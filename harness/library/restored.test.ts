import { expect, test } from 'vitest';
import { restoredAfter } from './restored.ts';

const subject = (isRestored: boolean) => ({
  attached: { restoration: async () => ({ isRestored, text: 'a rule is left' }) },
});
const fail = () => Promise.reject(new Error('the injector was lost'));

test("rejects if the cluster was not restored, regardless of the run's outcome", async () => {
  await expect(restoredAfter(subject(true), async () => 'valid')).resolves.toBe('valid');
  await expect(restoredAfter({}, async () => 'valid')).resolves.toBe('valid');
  await expect(restoredAfter(subject(true), fail)).rejects.toThrow('the injector was lost');
  for (const run of [async () => 'valid', fail])
    await expect(restoredAfter(subject(false), run)).rejects.toMatchObject({ message: 'a rule is left', exitCode: 69 });
});
