/**
 * Tests a six-pod Redis Cluster in a real Kubernetes (`npm run test:kernel -- kubernetes`).
 * examples/kubernetes/redis.yaml and rights.yaml must be applied there, and HEARSAY_TEST_KUBERNETES must name hearsay's
 * image as the nodes know it.
 */
// @module-tag host
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { RUN_LABEL } from '../../../harness/clusters/docker/engine/labels.ts';
import { skipLoudly } from '../../../harness/clusters/docker/engine.testkit.ts';
import { programPath } from '../../../harness/host/program-path.ts';
import { rolloutOf, stepsOf } from '../attached/rollout.testkit.ts';
import { HEARSAY_NAMESPACE, liveRuns } from './managed-pod.ts';
import { resolveKubectl } from './target.ts';

const image = process.env.HEARSAY_TEST_KUBERNETES;
const isSkipped = skipLoudly('Kubernetes', image === undefined ? 'HEARSAY_TEST_KUBERNETES is not set' : undefined);
const dir = mkdtempSync(join(tmpdir(), 'hearsay-kubernetes-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const NAMESPACE = 'shop';
const MEMBERS = ['--system', 'redis', '--attach', 'statefulset/redis', '--namespace', NAMESPACE];
const hearsay = (...args: string[]) => runCli(undefined, args);
/** Runs the CLI with HEARSAY_IMAGE set to `hearsayImage`. */
const runCli = (hearsayImage: string | undefined, args: readonly string[]) =>
  execa(process.execPath, [programPath('cli.js'), ...args], {
    cwd: dir,
    reject: false,
    env: { HEARSAY_IMAGE: hearsayImage ?? '' },
  });
const runNemesis = (name: string, hearsayImage: string | undefined, ...faults: string[]) =>
  runCli(hearsayImage, ['nemesis', ...MEMBERS, '--time', '30s', '--out', name, ...faults]);

const hearsayKubectl = () => resolveKubectl({ namespace: HEARSAY_NAMESPACE });
const verdictOf = (name: string): RunVerdict => JSON.parse(readFileSync(join(dir, name, 'verdict.json'), 'utf8'));

describe.skipIf(isSkipped)('a cluster in Kubernetes', () => {
  it('can be observed with `watch`', async () => {
    const { exitCode, stdout } = await hearsay('watch', ...MEMBERS, '--for', '5s');
    expect([exitCode, stdout]).toEqual([0, expect.stringContaining('all 6 members agreed throughout')]);
  });

  it.each([['--partition'], ['--kill', 'master'], ['--pause', 'one'], ['--replace', 'one', '--loss', '10%']])(
    'is restored after %s',
    async (...fault) => {
      const name = fault[0]?.slice(2) ?? '';
      const { stdout, stderr } = await runNemesis(name, image, ...fault);
      expect(stdout, stderr).toContain('restored: 6 pods running; verified');
      const { properties } = verdictOf(name);
      expect(properties.find((property) => property.name === 'fault-effect')?.verdict).toBe('valid');
      expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
      expect(await liveRuns(await hearsayKubectl())).toEqual(new Set());
    },
  );

  it.each([
    ['pods of hearsay', image],
    ["a developer's rights", undefined],
  ])(
    'stops serving clients when all pods are replaced together, until hearsay rejoins them using %s',
    async (_, hearsayImage) => {
      const name = `all-${hearsayImage === undefined}`;
      const { stdout, stderr } = await runNemesis(name, hearsayImage, '--replace', 'all');
      const { properties, serving } = verdictOf(name);
      const verdicts = new Map(properties.map((property) => [property.name, property.verdict]));
      expect([verdicts.get('fault-effect'), verdicts.get('convergence')], stdout).toEqual(['valid', 'invalid']);
      expect(serving?.notAgain?.forMs).toBeGreaterThan(10_000);
      expect(stderr).toContain('after hearsay sent CLUSTER MEET, and serve clients');
      expect(await hearsay('watch', ...MEMBERS, '--for', '5s')).toMatchObject({ exitCode: 0 });
    },
  );

  it('is started by hearsay, takes faults, and is removed', async () => {
    // Reuse the StatefulSet's image, which the nodes already have.
    const getImageArgs = ['get', 'statefulset/redis', '--output', 'jsonpath={.spec.template.spec.containers[0].image}'];
    const systemFlags = [
      '--system',
      'redis',
      '--cluster',
      'kubernetes',
      '--image',
      await (await hearsayKubectl()).in(NAMESPACE).run(getImageArgs),
    ];
    const faults = ['--partition', '--kill', 'master', '--pause', 'one', '--time', '30s'];
    const { stdout, stderr } = await runCli(image, ['nemesis', ...systemFlags, ...faults, '--out', 'own']);
    const { properties } = verdictOf('own');
    expect(properties.find(({ name }) => name === 'fault-effect')?.verdict, stdout + stderr).toBe('valid');
    expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
    const hearsayPods = async () =>
      (await hearsayKubectl()).run(['get', 'pods', '--selector', RUN_LABEL, '--output', 'name']);
    await expect.poll(hearsayPods, { timeout: 60_000, interval: 1000 }).toBe('');
  });

  it('is started by hearsay, scaled, and restarted gracefully', async () => {
    const getImageArgs = ['get', 'statefulset/redis', '--output', 'jsonpath={..containers[0].image}'];
    const redisImage = await (await hearsayKubectl()).in(NAMESPACE).run(getImageArgs);
    const system = ['--system', 'redis', '--cluster', 'kubernetes', '--image', redisImage];
    const faults = ['--rollout', 'n6,same-address', '--scale', '+1,-1', '--time', '40s'];
    const { stdout, stderr } = await runCli(image, ['nemesis', ...system, ...faults, '--out', 'deployed']);
    const { events, verdicts } = rolloutOf(join(dir, 'deployed'));
    expect(verdicts['fault-effect'], stdout + stderr).toBe('valid');
    expect(events.filter((event) => event.endsWith('n6'))).toEqual(stepsOf(['n6']));
    expect(events.slice(-2)).toEqual(['terminate n7', 'stop n7']);
    expect(readFileSync(join(dir, 'deployed/members/n6.log'), 'utf8')).toContain('Received SIGTERM');
  });
});
