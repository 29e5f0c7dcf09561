/** Refusals over all faults, backends and subjects. Nothing is started: they follow from declarations. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { type Plan, planText } from '../../../domain/model/plan.ts';
import { CLUSTERS } from '../../../harness/app/cluster-registry.ts';
import { optionKeyOf } from '../../../harness/app/options/flag-names.ts';
import { planFromOptions, resolvePlacement } from '../../../harness/app/options/plan-from-options.ts';
import { toRunRequest } from '../../../harness/app/options/run-request.ts';
import { chooseSubject, subjectOf } from '../../../harness/app/subjects/choose-subject.ts';
import type { AttachedCluster } from '../../../harness/app/subjects/subject.ts';
import { planSupportedRuns } from '../../../harness/app/support/plan-supported-runs.ts';
import { obstaclesOn } from '../../../harness/app/support/support.ts';
import { resolveSystem } from '../../../harness/app/systems/real-system.ts';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine } from '../../../harness/cli/wording.testkit.ts';
import { readFaults, readOptions } from '../../../harness/library/read-options.ts';
import { collectUplink } from '../../../harness/plan/uplinks.ts';
import { Refusal } from '../../../nemesis/contract/refusal.ts';
import { CLI_NEMESES } from '../../../nemesis/registry.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { systems } from '../../systems/registry.ts';
import { unsafeParts } from '../attached/check-run.ts';

type Options = Readonly<Record<string, string | true | undefined>>;

const root = mkdtempSync(join(tmpdir(), 'hearsay-support-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** For each flag, values that differ in what they need. */
const VALUES: Readonly<Record<string, readonly (string | true)[]>> = {
  delay: ['10ms'],
  bandwidth: ['1mbit'],
  mtu: ['500'],
  'clock-skew': ['1s'],
  'clock-strobe': ['1s'],
  churn: ['20/min'],
  byzantine: ['1'],
  operator: ['sigterm'],
  rollout: [true, 'same-address', 'new-names,reuse-addresses'],
  scale: ['+1', '-1'],
  'syscall-error': ['accept'],
  discovery: ['late', 'stale'],
};
const FAULTS: readonly Options[] = CLI_NEMESES.flatMap(({ type, flag }) =>
  (VALUES[type] ?? [flag.includes(' <') ? '0.5' : true]).map((value) => ({ [optionKeyOf(`--${type}`)]: value })),
);
const ALL_FAULTS: Options = Object.assign({}, ...FAULTS.toReversed());
const BACKENDS = [...CLUSTERS.map(({ name }) => name), 'kubernetes'];
const SUBJECTS: readonly Options[] = [
  { protocol: 'swim' },
  { protocol: 'push' },
  { protocol: 'memberlist' },
  { protocol: 'swim', image: 'node:26-slim' },
  { program: './examples/nodes/broadcast.py' },
  { program: './examples/nodes/broadcast-once.mjs' },
  ...[...systems.keys()].map((system) => ({ system })),
  { system: 'redis', image: 'redis:8' },
  { system: 'pekko', image: 'pekko' },
];
const SMALL = { seed: 'a', time: '20s', rate: '1' };

/** Does what a run does before it opens its backend. */
async function prepare({ port, ...options }: Options): Promise<Plan> {
  const request = toRunRequest({
    ...readOptions(options),
    faults: readFaults(options),
    port: Number(port) || undefined,
  });
  const given = await chooseSubject(request.subject);
  const { first } = await planSupportedRuns(given, request);
  await resolvePlacement(subjectOf(first, given), request.backend, first.members.length, () => undefined);
  return first;
}

const refusalOf = (options: Options): Promise<Refusal | undefined> =>
  prepare(options).then(
    () => undefined,
    (error) => (error instanceof Refusal ? error : Promise.reject(new Error(`${JSON.stringify(options)}: ${error}`))),
  );

/** Returns the options that result from each suggestion, read from the message as a user would. */
function follow({ message }: Refusal, options: Options): Options[] {
  const apply = (variants: Options[], step: string): Options[] => {
    const omitted = /^leave out (.+)/.exec(step)?.[1]?.split(', ');
    const [, flag = '', values = ''] = /^(?:use|add|write) (\S+) (.+)/.exec(step) ?? [];
    const changes = omitted
      ? [Object.fromEntries(omitted.map((one) => [optionKeyOf(one), undefined]))]
      : values.split(' or ').map((value) => ({ [optionKeyOf(flag)]: value }));
    return variants.flatMap((variant) => changes.map((change) => ({ ...variant, ...change })));
  };
  const fixes = message.slice(message.lastIndexOf('; ') + 2).split(', or ');
  return fixes.flatMap((fix) => fix.split(' and ').reduce(apply, [options]));
}

const accepted = new Set<string>();

/** Returns the flags that the options are refused for, after checking that every suggested fix is accepted. */
async function refusedFlags(options: Options): Promise<string[]> {
  const refusal = await refusalOf(options);
  for (const fixed of refusal === undefined ? [] : follow(refusal, options)) {
    const key = JSON.stringify(fixed);
    if (!accepted.has(key)) expect((await refusalOf(fixed))?.message, `${refusal?.message}\n${key}`).toBeUndefined();
    accepted.add(key);
  }
  return [...new Set(refusal?.obstacles.map(({ given }) => given))];
}

test.for(SUBJECTS)(
  'every fault on every backend is accepted or gets a fix that works: %j',
  { tags: ['slow'] },
  async (subject) => {
    const refused: Record<string, string> = {};
    // A twin cannot be combined with a cold start on any backend.
    const all: Options = { ...ALL_FAULTS, ...('system' in subject && { byzantine: undefined }) };
    for (const cluster of BACKENDS) {
      const base = { ...SMALL, ...subject, cluster };
      const cannotRun = (await refusedFlags(base)).length > 0;
      const alone: Options[] = [];
      for (const fault of FAULTS) if ((await refusedFlags({ ...base, ...fault })).length > 0) alone.push(fault);
      const together = (await refusedFlags({ ...base, ...all })).map(optionKeyOf);
      if (cannotRun) continue;
      const entries = alone.flatMap(Object.entries);
      expect(together.sort()).toEqual(entries.flatMap(([key, value]) => (all[key] === value ? key : [])).sort());
      refused[cluster] = entries.map(([key, value]) => (VALUES[key]?.[1] ? `${key}=${value}` : key)).join(' ');
    }
    expect(refused).toMatchSnapshot();
  },
);

test.for<Options>([
  { foreignMember: true, grace: '1s' },
  { hostFailure: true, cluster: 'local', restartWithoutState: true, faultEvery: '10s', faultFor: '2s' },
  { hostFailure: true, cluster: 'local', discovery: 'empty,restarts' },
  { protocol: 'push', operator: 'promote', discovery: 'empty', replace: true },
  { foreignMember: true, port: '20000' },
  { system: 'serf', cluster: 'docker', dockerHost: 'unix:///none', discovery: 'empty' },
  { system: 'redis', cluster: 'docker', rollout: 'reuse-addresses', upgradeTo: 'nodeTimeoutMs=3000' },
  { system: 'serf', cluster: 'sim', members: '100' },
  { system: 'redis', cluster: 'kubernetes', image: 'redis:7', context: 'x', rollout: true, upgradeTo: 'redis:8' },
])('a fix covers the flags that depend on what it changes: %j', async (options) => {
  expect(await refusedFlags({ ...SMALL, ...options })).not.toEqual([]);
});

test.for(['docker', 'kubernetes'] as const)('--attach on %s names each refused fault once', async (cluster) => {
  const redis = await resolveSystem('redis');
  const attached = {
    ...redis,
    kind: 'attached',
    attached: { unsafeParts: (plan: Plan) => unsafeParts(plan, redis.only) } as unknown as AttachedCluster,
  } as const;
  const faults = readFaults({ mtu: 500, kill: true, replace: true, cpu: '5%', scale: '+1', operator: 'takeover' });
  const obstacles = obstaclesOn(cluster, planFromOptions(redis, { faults, time: 60_000 }), attached);
  const replace = cluster === 'docker' ? ['--replace'] : [];
  expect(obstacles.map(({ given }) => given)).toEqual(['--cpu', ...replace, '--scale', '--operator']);
  const distant = planFromOptions(redis, { rtt: 80, uplink: collectUplink('1mbit') });
  expect(obstaclesOn(cluster, distant, attached).map(({ given }) => given)).toEqual(['--rtt', '--uplink']);
});

describe('the command line', () => {
  test.for([
    ['--cluster sim --system serf --loss 0.1 --pause', EXIT.usage],
    ['--program ./examples/nodes/broadcast.py --cluster docker --loss 0.1', EXIT.usage],
    ['--cluster sim --system redis --slow --pause', EXIT.usage],
    ['--system serf --cluster docker --timer-drift 1.5 --discovery empty', EXIT.usage],
    ['--cluster kubernetes --image node:26-slim --cpu 5%', EXIT.unavailable],
    ['--cluster kubernetes --system serf --image any --clock-skew 1s --replace', EXIT.unavailable],
    ['--cluster kubernetes --system serf --image any --rollout --set serf.newAddressAtReturn=true', EXIT.usage],
    ['--cluster docker --system pekko --image any --disk-full', EXIT.usage],
    ['--cluster kubernetes --system pekko --image any', EXIT.usage],
  ] as const)('refuses %s, also with --plan-only', async ([flags, code]) => {
    const planned = await callCli('nemesis', ...flags.split(' '), '--plan-only');
    expect(planned.code).toBe(code);
    expect(errorLine(planned.stderr)).toMatchSnapshot();
    expect(await callCli('nemesis', ...flags.split(' '))).toMatchObject({ code, stderr: planned.stderr });
  });

  test.for(['netns', 'docker'])('accepts resource faults for a real system on %s', async (cluster) => {
    const flags = `--cluster ${cluster} --system redis --slow --pause --cpu 5% --disk-full --plan-only`;
    expect((await callCli('nemesis', ...flags.split(' '))).code).toBe(EXIT.ok);
  });

  test('--plan-only without --cluster accepts what any backend can run', async () => {
    expect((await callCli('nemesis', '--foreign-member', '--plan-only')).code).toBe(EXIT.ok);
    expect((await callCli('nemesis', '--system', 'redis', '--timer-drift', '1.5', '--plan-only')).code).toBe(
      EXIT.usage,
    );
  });

  test('the refusal of a stored plan names what to remove from it', async () => {
    const faults = readFaults({ loss: 0.1, timerDrift: 1.5, rollout: 'reuse-addresses' });
    const plan = planFromOptions(await resolveSystem('serf'), { faults, seed: 'a' });
    const links = [{ from: ['n1'], to: ['n2'], latencyMs: 80, jitterMs: 5 }];
    const path = join(root, 'plan.json');
    writeFileSync(path, planText({ ...plan, network: { ...plan.network, links } }));
    for (const command of [['nemesis', '--plan-only', '--plan'], ['nemesis', '--plan'], ['replay']]) {
      const { code, stderr } = await callCli(...command, path, '--cluster', 'docker');
      expect(code).toBe(EXIT.usage);
      expect(stderr).toContain('remove timer-drift-1, rollout-*, network.links from the plan');
    }
    writeFileSync(
      path,
      planText({ ...plan, faults: plan.faults.filter(({ id }) => !/^(timer-drift|rollout)-/.test(id)) }),
    );
    expect(await refusalOf({ plan: path, cluster: 'docker' })).toBeUndefined();
  });
});
