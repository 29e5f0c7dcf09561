/** A plan that names a built-in system makes `--system` unnecessary. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { errorLine } from '../../cli/wording.testkit.ts';
import { chooseSubject } from './choose-subject.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-subject-'));
const planOf = (name: string): string => join(root, name, 'plan.json');
const program = join(root, 'bin', 'other-server');

beforeAll(async () => {
  mkdirSync(join(root, 'bin'));
  writeFileSync(program, '#!/bin/sh\n', { mode: 0o755 });
  await callCli('nemesis', '--system', 'redis', '--plan-only', '--out', join(root, 'redis'));
  await callCli('nemesis', '--protocol', 'consul', '--plan-only', '--out', join(root, 'model'));
});
afterEach(() => vi.unstubAllEnvs());
afterAll(() => rmSync(root, { recursive: true, force: true }));

test.each([
  [{ binary: program }, ['--binary', program]],
  [{ strict: true }, ['--strict']],
  [{ image: 'valkey/valkey:9' }, ['--image', 'valkey/valkey:9']],
] as const)('%j applies to the system of the plan', async (flags, repeated) => {
  const subject = await chooseSubject({ ...flags, plan: planOf('redis') });
  expect(subject.flags).toEqual(['--system', 'redis', ...repeated]);
});

test('--binary finds a program on the PATH', async () => {
  vi.stubEnv('PATH', join(root, 'bin'));
  const subject = await chooseSubject({ system: 'redis', binary: 'other-server' });
  expect(subject.flags).toEqual(['--system', 'redis', '--binary', program]);
});

test('nemesis and replay accept --binary without --system', async () => {
  const planned = await callCli('nemesis', '--plan', planOf('redis'), '--binary', program, '--plan-only');
  expect(planned.code, planned.stderr).toBe(0);
  // This error comes before anything starts, and only once the plan has named the system.
  const replayed = await callCli('replay', join(root, 'redis'), '--binary', program, '--cluster', 'sim');
  expect(errorLine(replayed.stderr)).toMatchInlineSnapshot(
    `"hearsay: redis has no Go source for the simulator (given: --cluster sim); use --cluster netns or docker"`,
  );
});

test.each([[['--strict']], [['--binary', program]]])('faults can be planned for a system with %j', async (flags) => {
  const planned = await callCli('nemesis', '--system', 'redis', '--partition', ...flags, '--plan-only');
  expect(planned.code, planned.stderr).toBe(0);
});

test('check accepts --strict without --system', async () => {
  const run = fileURLToPath(new URL('../../test/compat/f8a873a/run-serf', import.meta.url));
  const implicit = await callCli('check', run, '--strict', '--json');
  expect(implicit).toEqual(await callCli('check', run, '--strict', '--json', '--system', 'serf'));
  expect(JSON.parse(implicit.stdout).verdict).toBe('valid');
});

test('a built-in protocol is not mistaken for the system of the same name', async () => {
  const plan = planOf('model');
  await expect(chooseSubject({ plan, binary: program })).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: --binary needs a plan of a real system (given: a plan of consul); leave the flag out]`,
  );
  expect((await chooseSubject({ plan, image: 'node:26-slim' })).flags).toEqual(['--image', 'node:26-slim']);
});

test('--context is rejected, not ignored, if Kubernetes is not used', async () => {
  await expect(chooseSubject({ system: 'redis', context: 'staging' })).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: --context applies only to Kubernetes (given: staging); add --attach statefulset/NAME, or leave it out]`,
  );
});

test('a program may be a command that ends with the name of a script', async () => {
  const script = fileURLToPath(new URL('../../../examples/nodes/broadcast-once.mjs', import.meta.url));
  const { code, stderr } = await callCli('nemesis', '--program', `node ${script}`, '--plan-only');
  expect(code, stderr).toBe(0);
});
