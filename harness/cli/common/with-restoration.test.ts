import { expect, test } from 'vitest';
import { UnavailableError } from '../../../util/errors.ts';
import type { CliIo } from './io.ts';
import { withRestoration } from './with-restoration.ts';

/** Returns the exit code and the last line of stdout and stderr together. */
async function end(isRestored: boolean | undefined, run: () => Promise<number>) {
  let output = '';
  const stream = { write: (text: string) => (output += text) };
  const io = { stdout: stream, stderr: stream, environment: {} } as unknown as CliIo;
  const restoration = async () => (isRestored === undefined ? undefined : { isRestored, text: 'the state' });
  return [await withRestoration({ attached: { restoration } }, {}, io, run), output.trimEnd().split('\n').at(-1)];
}

const lost = () => Promise.reject(new UnavailableError('the injector was lost', undefined, 'run again'));

test('the exit code is 0 only if the cluster is restored, and its state is the last line', async () => {
  expect(await end(true, async () => 0)).toEqual([0, 'the state']);
  expect(await end(false, async () => 0)).toEqual([69, 'the state']);
  expect(await end(false, async () => 1)).toEqual([1, 'the state']);
  expect(await end(true, lost)).toEqual([69, 'the state']);
});

test('a command that touched no cluster keeps its exit code or error', async () => {
  expect(await end(undefined, async () => 0)).toEqual([0, '']);
  await expect(end(undefined, lost)).rejects.toThrow('the injector was lost');
});
