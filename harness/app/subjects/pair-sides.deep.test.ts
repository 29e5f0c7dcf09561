import { writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { checkedChannels } from '../../../domain/model/claims/channel-claims.ts';
import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import { planText } from '../../../domain/model/plan.ts';
import { UserError } from '../../../util/errors.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import type { RunOptions } from '../../library/types.ts';
import { runOnce } from '../execution/run-once.ts';
import { resolvePlacement } from '../options/plan-from-options.ts';
import { planSupportedRuns } from '../support/plan-supported-runs.ts';
import { locateBuild } from './build-identity.ts';
import { pairSides, sidesOfUpgrade } from './pair-sides.ts';
import { commit, enterProject, protocolWithFanout, writeFiles } from './project.testkit.ts';
import type { Baseline } from './side.ts';

function adapterWith(defaults: Record<string, number>, fields: string): string {
  const settings = Object.entries(defaults).map(([key, value]) => `${key}: { default: ${value}, unit: 'ms', doc: '' }`);
  return `export default {
    name: 'app', program: './server', settings: { ${settings} }, command: () => ({ args: [] }),
    connect: () => ({ view: async () => ({}), operate: async () => ({ type: 'ok' }), close() {} }),
    bounds: ({ shared }) => ({ convergenceMs: shared }), ${fields}
  };`;
}

const enterCheckouts = (): string =>
  enterProject({
    server: '#!/bin/sh\n',
    'adapter.mjs': adapterWith({ shared: 1000, removed: 1 }, "workloads: ['membership', 'register']"),
    'protocol.mjs': protocolWithFanout(3),
    'redis.conf': 'cluster-node-timeout 3000\nhz 20',
    'keys.mjs': adapterWith({ shared: 1 }, 'hasKeyPerMember: true'),
    'unbuilt/adapter.mjs': adapterWith({ shared: 1 }, ''),
    'new/server': '#!/bin/sh\n# 2\n',
    'new/daemon': '#!/bin/sh\n',
    'new/adapter.mjs': adapterWith({ shared: 9000, added: 2 }, "name: 'renamed', program: './daemon'"),
    'new/protocol.mjs': protocolWithFanout(4),
    'new/redis.conf': 'hz 30',
  });

const APP = { system: './adapter.mjs' };
const REDIS = { system: 'redis', binary: './server', config: 'redis.conf' };
const MODULE = { protocol: './protocol.mjs', cluster: 'sim', members: 4 } as const;

const sideOf = (options: RunOptions) => resolveOptions({ seed: '1', rollout: 'same-address,rollback', ...options });
const planOf = async ({ subject, request }: Baseline) => (await planSupportedRuns(subject, request)).first;

test.each<[RunOptions, string, object]>([
  [APP, 'new', { shared: 9000, added: 2 }],
  [APP, 'new,added=5', { shared: 9000, added: 5 }],
  [APP, 'new/adapter.mjs,new/server', { shared: 9000, added: 2 }],
  [{ ...APP, set: { 'app.shared': 1000, 'app.removed': 3 } }, 'new', { added: 2 }],
  [APP, '.', {}],
  [REDIS, 'new', { nodeTimeoutMs: 15_000 }],
  [MODULE, 'new', { fanout: 4 }],
  [MODULE, 'new/protocol.mjs', {}],
])('%j, upgraded to %s, changes %j, and its flags repeat the plan', async (options, upgradeTo, settings) => {
  enterCheckouts();
  const side = await sideOf({ ...options, upgradeTo });
  const plan = await planOf(side);
  expect(plan.channels[0]?.upgrade?.settings).toEqual(settings);

  writeFileSync('plan.json', planText(plan));
  const { system, binary, protocol, cluster } = options;
  const parts = side.subject.flags.filter((_, index, flags) => flags[index - 1] === '--upgrade-to');
  const again = await planOf(
    await resolveOptions({ system, binary, protocol, cluster, plan: 'plan.json', upgradeTo: parts }),
  );
  expect(again.channels[0]?.upgrade?.settings).toEqual(settings);
  expect(again.channels[0]?.upgrade?.config).toEqual(plan.channels[0]?.upgrade?.config);
});

test('a pair has the shared workloads, the longer bound, and the parts of both builds', async () => {
  const root = enterCheckouts();
  const side = await sideOf({ ...APP, upgradeTo: 'new' });
  const plan = await planOf(side);
  expect(side.subject.only?.workloads).toEqual(['membership']);
  const [channel] = checkedChannels(plan, conditionsOf(plan, 'netns'), side.subject.registry.analyzerDeps.protocols);
  expect(channel?.bounds.convergenceMs).toBeGreaterThanOrEqual(9000);
  const { parts } = await locateBuild(side.subject, plan);
  expect(parts.map(({ path }) => path?.replace(root, ''))).toEqual([
    '/new/daemon',
    '/new/adapter.mjs',
    '/server',
    '/adapter.mjs',
  ]);
});

test('the new side does not inherit what only the old one sets', async () => {
  enterCheckouts();
  const plan = await planOf(await pairSides(await sideOf(REDIS), await sideOf({ ...REDIS, config: undefined })));
  expect(plan.channels[0]).toMatchObject({
    settings: { nodeTimeoutMs: 3000 },
    upgrade: { settings: { nodeTimeoutMs: 15_000 }, config: { lines: [] } },
  });
});

test.each<RunOptions>([APP, REDIS, { protocol: 'swim' }, { system: 'alertmanager', cluster: 'sim' }])(
  '%j can be paired with itself',
  async (options) => {
    enterCheckouts();
    const side = await sideOf(options);
    const { faults, channels } = await planOf(await pairSides(side, side));
    expect(faults[0]).toMatchObject({ version: 'new' });
    expect(channels[0]?.upgrade?.settings ?? {}).toEqual({});
  },
);

test('a simulated upgrade runs the new module, and its control does not', async () => {
  enterCheckouts();
  const crashing =
    "import old from '../protocol.mjs'; export default { ...old, handle() { throw new Error('bad'); } };";
  writeFiles('new', { 'protocol.mjs': crashing });
  const { request, protocols } = await sideOf({ ...MODULE, upgradeTo: 'new' });
  const [old, next] = await sidesOfUpgrade(request, protocols);
  const verdictOf = async (side: Baseline) => {
    const target = await resolvePlacement(side.subject, request.backend, 4, () => undefined);
    return (await runOnce({ ...target, plan: await planOf(side), signal: new AbortController().signal }, undefined))
      ?.verdict;
  };
  expect(await verdictOf(await pairSides(old, next))).toBe('invalid');
  expect(await verdictOf(await pairSides(old, old))).toBe('valid');
});

test.each<[RunOptions, string]>([
  [{ ...APP, upgradeTo: 'HEAD' }, 'git worktree'],
  [{ ...MODULE, upgradeTo: 'new,HEAD' }, 'git worktree'],
  [{ ...APP, upgradeTo: 'unbuilt' }, 'unbuilt/server'],
  [{ ...APP, upgradeTo: 'new,removed=1' }, 'removed'],
  [{ ...APP, upgradeTo: 'keys.mjs' }, 'hasKeyPerMember'],
  [{ ...APP, upgradeTo: 'new', rollout: undefined }, '--rollout'],
  [{ ...APP, upgradeTo: 'new', image: 'app:1', cluster: 'kubernetes' }, 'kubernetes'],
  [{ program: './server', upgradeTo: 'new' }, '--program'],
])('%j is refused', async (options, named) => {
  const root = enterCheckouts();
  commit(root, { 'bin/HEAD': '#!/bin/sh\n# libwww-perl installs a program of this name.\n' });
  vi.stubEnv('PATH', `${root}/bin:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(
    await sideOf(options)
      .then(planOf)
      .catch((error) => error instanceof UserError && error.message),
  ).toContain(named);
});
