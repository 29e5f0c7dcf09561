import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { resolvePlacement } from '../../../harness/app/options/plan-from-options.ts';
import { chooseSubject } from '../../../harness/app/subjects/choose-subject.ts';
import type { SystemSubject } from '../../../harness/app/subjects/subject.ts';
import type { SubjectFlags } from '../../../harness/app/subjects/subject-flags.ts';

const ALERTMANAGER = 'github.com/prometheus/alertmanager/cmd/alertmanager';
const EXAMPLE = resolve('examples/go-service');

const simulated = async (flags: SubjectFlags): Promise<SystemSubject> =>
  (await chooseSubject({ system: 'alertmanager', cluster: 'sim', ...flags })) as SystemSubject;

test("an adapter's directory is relative to its file", async () => {
  const subject = await simulated({ system: 'examples/go-service/adapter.mjs' });
  expect(subject.builds).toMatchObject({ spec: `${EXAMPLE}/adapter.mjs`, go: { package: EXAMPLE } });
  expect(await subject.identity.version()).toBe('go-service (source: go-service/)');
});

test('--binary and --upgrade-to name Go packages, which keep the files of the source', async () => {
  const subject = await simulated({ binary: 'v0.34.0', upgradeTo: [`${ALERTMANAGER}@v0.35.1,label=true`] });
  const { go, newGo } = subject.builds ?? {};
  expect([go?.package, newGo?.package]).toEqual([`${ALERTMANAGER}@v0.34.0`, `${ALERTMANAGER}@v0.35.1`]);
  expect(newGo?.files).toHaveProperty(['ui/app/dist/index.html']);
  expect(subject.flags.slice(2)).toEqual(['--binary', go?.package, '--upgrade-to', newGo?.package]);
  expect(await subject.identity.version()).toBe('0.34.0 → 0.35.1');
});

test('a directory with Go files is a build, not a configuration', async () => {
  expect((await simulated({ upgradeTo: ['examples/go-service'] })).builds?.newGo?.package).toBe(EXAMPLE);
});

test('a system that only a plan names is simulated too', async () => {
  const { subject } = await resolvePlacement(await simulated({ cluster: undefined }), { cluster: 'sim' }, 3, () => 0);
  expect(subject).toMatchObject({ simulation: { isSimulated: true }, clusters: ['sim'] });
});

test.each<[SubjectFlags, RegExp]>([
  [{ system: 'redis' }, /redis has no Go source for the simulator.*use --cluster netns or docker/],
  [{ system: 'examples/my-system.mjs' }, /my-system has no Go source.*add go: /],
  [{ binary: process.execPath }, /in the simulator, --binary must name a Go package/],
  [{ upgradeTo: ['v0.35.0'] }, /names the build that members start with/],
])('%j is refused', async (flags, message) => {
  const placed = simulated(flags).then((subject) => resolvePlacement(subject, { cluster: 'sim' }, 3, () => 0));
  await expect(placed).rejects.toThrow(message);
});
