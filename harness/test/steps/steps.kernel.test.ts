/** Steps through a user's adapter. A pause breaks a member, and a later restart would repair it. */
// @module-tag slow

import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { startTestEngine, whyNoEngine } from '../../clusters/docker/engine.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { run, startCluster } from '../../library/client.ts';
import type { Step } from '../../library/types.ts';

const system = fileURLToPath(new URL('../recoveries/adapter.mjs', import.meta.url));
const VIOLATED = { data: 'convergence', view: 'convergence', service: 'final-availability', none: undefined };
const STEPS: readonly Step[] = [
  { pause: 'one', as: 'victim', for: '2s' },
  { until: { log: 'was paused' }, of: 'victim' },
  'check',
  { kill: 'victim', for: '500ms' },
  'check',
];

for (const [bug, violated] of Object.entries(VIOLATED))
  it(`checks a recovery with the bug "${bug}"`, async () => {
    const out = join(enterProject({}), 'run');
    const { properties } = await run({ system, steps: STEPS, set: { 'masked.bug': bug }, seed: 1, out });
    const reasonOf = (wanted?: string) =>
      properties.flatMap(({ name, reason }) => (name === wanted ? reason : [])).join();
    expect(reasonOf('steps')).toContain(violated === undefined ? '5 of 5 steps ran' : 'gave up');
    // On a stalled host, a violation is `unknown`, and keeps its reason.
    if (violated !== undefined) expect(reasonOf(violated), JSON.stringify(properties)).toMatch(/; in (step|the warm)/);
    else expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
  });

it('gives startCluster the same targets and waits', async () => {
  const cluster = await startCluster({ system, out: join(enterProject({}), 'run') });
  try {
    await cluster.partition({ between: ['n1', 'n2'] });
    await expect(cluster.wait({ until: 'detected', within: '3s' })).rejects.toThrow(
      /timed out: n\d listed n1 as alive/,
    );
    await cluster.heal();
    await cluster.inject({ kill: 'one except n1', as: 'victim' });
    await cluster.wait('detected');
    await cluster.restart('victim');
    await cluster.wait('converged');
    await expect(cluster.wait({ until: { log: 'never' }, within: '100ms' })).rejects.toThrow('no member had logged');
    await expect(cluster.wait('new leader')).rejects.toThrow('no roles');
  } finally {
    const { properties } = await cluster.end();
    expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
  }
});

it.skipIf(!hasProgram(process.env, 'etcd'))('replaces a member of etcd', async () => {
  const etcd = new URL('../../../examples/systems/etcd.mjs', import.meta.url);
  const steps: Step[] = [
    { remove: 'follower', as: 'old' },
    { operator: 'remove-member', at: 'old' },
    { operator: 'add-member', at: 'n4' },
    { add: 1 },
    'check',
  ];
  const { properties } = await run({ system: etcd, members: 3, steps, out: join(enterProject({}), 'run') });
  expect(properties.find(({ name }) => name === 'steps')?.reason).toContain('1 check passed');
  expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
});

const MIXED: readonly Step[] = [
  { partition: { from: 'one' }, as: 'mute' },
  { until: 'detected' },
  { loss: '50%', to: 'mute', transport: 'udp', for: '3s' },
  { kill: 'one except mute', for: '1s' },
  'heal',
  'check',
];

for (const [cluster, subject] of [
  ['local', { protocol: 'swim' }],
  ['docker', { protocol: 'swim' }],
  ['docker', { system }],
] as const)
  it.skipIf(cluster === 'docker' && whyNoEngine() !== undefined)(
    `runs the steps of a ${Object.keys(subject)} on ${cluster}`,
    async () => {
      const engine = cluster === 'docker' ? await startTestEngine() : undefined;
      try {
        const out = join(enterProject({}), 'run');
        const { properties } = await run({
          ...subject,
          cluster,
          dockerHost: engine?.host,
          members: 3,
          steps: MIXED,
          out,
        });
        expect(properties.find(({ name }) => name === 'steps')?.reason).toContain('6 of 6 steps ran');
        expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
      } finally {
        await engine?.stop();
      }
    },
  );
