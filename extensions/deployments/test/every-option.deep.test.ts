/**
 * Every option changes what a call would execute, or is rejected, for each kind of subject. The tables are typed by the
 * public options, so a new option does not compile without a sample. `compare` and `signal` need real calls, and are
 * tested with those.
 * The credentials are tested in credential-options.test.ts.
 */
// @module-tag slow

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { type OptionName, RUN_OPTIONS } from '../../../harness/app/options/run-options.ts';
import { prepareSimulation } from '../../../harness/capacity/measure.ts';
import { prepareSystem } from '../../../harness/capacity/measure-system.ts';
import { simulatedPlan } from '../../../harness/capacity/simulated-runs.ts';
import { readCapacityOptions } from '../../../harness/library/capacity.ts';
import { OPTION_NAMES } from '../../../harness/library/read-options.ts';
import { type ResolvedCall, resolveCall } from '../../../harness/library/resolve-options.ts';
import { prepareRun } from '../../../harness/library/run.ts';
import { planStep, prepareCluster } from '../../../harness/library/start-cluster.ts';
import type { CapacityOptions, Faults, RunOptions } from '../../../harness/library/types.ts';
import { UserError } from '../../../util/errors.ts';
import { startFakeProject } from '../docker/fake-project.testkit.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-options-'));
const file = (name: string, text: string): string => {
  writeFileSync(join(dir, name), text);
  return join(dir, name);
};
// The name needs `yes`, and the tmpfs needs `allowDataLoss`.
const startEngine = () =>
  startFakeProject(
    'prod',
    ['a', 'b', 'c'].map((service) => ({ service, tmpfs: '/data' })),
  );
const [engine, otherEngine] = [await startEngine(), await startEngine()];
beforeEach(() => void vi.stubEnv('DOCKER_HOST', engine.host));
afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([engine.stop(), otherEngine.stop()]);
  rmSync(dir, { recursive: true });
});

type Samples<Options> = Required<Omit<Options, 'signal' | 'username' | 'password'>>;

const FAULTS: Samples<Faults> = {
  partition: true,
  loss: 0.1,
  delay: '20ms',
  duplicate: 0.1,
  reorder: 0.1,
  corrupt: 0.1,
  bandwidth: '1mbit',
  mtu: 600,
  clockSkew: '1s',
  clockDrift: '10%',
  clockStrobe: '1s',
  timerDrift: '10%',
  pause: 1,
  slow: 1,
  cpu: '10%',
  diskFull: 1,
  kill: 1,
  preempt: 1,
  hostFailure: 1,
  syscallError: true,
  rejectRoutes: true,
  tcpFault: true,
  replace: 1,
  churn: '10/min',
  byzantine: 1,
  operator: 'promote',
  rollout: true,
  scale: '+1',
  discovery: 'empty',
  foreignMember: true,
};
const SHARED = {
  system: 'serf',
  binary: process.execPath,
  image: 'other:1',
  protocol: 'push',
  seed: 2,
  out: join(dir, 'out'),
  time: '91s',
  workload: 'register',
  rate: '0.5/s',
  groups: 'server:3',
  regions: 2,
  rtt: '33ms',
  uplink: '7mbit',
  congestionControl: 'reno',
  runs: 2,
  parallel: 2,
  set: { 'redis.nodeTimeoutMs': 1234 },
  config: file('redis.conf', 'cluster-node-timeout 4321\n'),
  slo: file('slo.yaml', 'detection_ms.p50: "< 1m"'),
};
const PROGRAM = 'examples/nodes/broadcast-once.mjs';
const RUN: Samples<RunOptions> = {
  ...FAULTS,
  ...SHARED,
  attach: 'prod:a,b',
  context: 'other',
  namespace: 'other',
  yes: true,
  allowDataLoss: true,
  ipv4Only: true,
  program: PROGRAM,
  strict: true,
  cluster: 'kubernetes',
  dockerHost: otherEngine.host,
  members: 8,
  profile: 'quick',
  scenario: 'sensors',
  preload: 10,
  messageSize: '100B',
  preformed: true,
  restartWithoutState: true,
  grace: '7s',
  upgradeTo: 'redis.nodeTimeoutMs=2345',
  faultEvery: '9s',
  faultFor: '3s',
  faultShift: '2s',
  steps: [{ kill: 'one', for: '1s' }],
  secondFault: 'same',
  vary: 'duration',
  plan: join(dir, 'missing.json'),
};
/** Options that modify others are tried alone, and together with those. */
const COMPANIONS: Readonly<Record<string, RunOptions>> = {
  restartWithoutState: { kill: 1 },
  grace: { rollout: true },
  upgradeTo: { rollout: true },
  faultEvery: { loss: 0.1 },
  faultFor: { loss: 0.1 },
  faultShift: { kill: 1, runs: 2 },
  secondFault: { kill: 1 },
  vary: { kill: 1, runs: 2 },
  parallel: { runs: 2 },
  dockerHost: { cluster: 'docker' },
};

const REJECTED = 'rejected';
const outcomeOf = (prepare: () => unknown): Promise<string> =>
  Promise.resolve()
    .then(prepare)
    .then(JSON.stringify, (error) => (error instanceof UserError ? REJECTED : Promise.reject(error)));

/** Returns the options that are accepted, and leave the result of `prepare` as it is without them. */
async function ignoredOf<Options>(prepare: (options: Options) => unknown, base: Options, samples: Options & object) {
  const plain = JSON.stringify(await prepare(base));
  const ignored: string[] = [];
  for (const [name, value] of Object.entries(samples)) {
    if ((await outcomeOf(() => prepare({ ...base, [name]: value }))) === plain) ignored.push(name);
    if (COMPANIONS[name] === undefined) continue;
    const joined = { ...base, ...COMPANIONS[name] };
    const outcome = await outcomeOf(() => prepare({ ...joined, [name]: value }));
    if (outcome !== REJECTED && outcome === (await outcomeOf(() => prepare(joined)))) ignored.push(name);
  }
  return ignored;
}

/** What the subject contributes to an execution: what members run, and what an attached cluster permits. */
async function traitsOf(call: ResolvedCall) {
  const { subject } = call;
  if (subject.kind !== 'attached') return subject.flags;
  const { plan, cluster } = await prepareCluster({ ...call, planning: {} });
  const faults = planStep({ kill: 'all' }, { subject, plan, cluster }, '1');
  const permits = [() => subject.open(cluster, {}), () => subject.attached?.checkFaults({ ...plan, faults })];
  return [subject.flags, await Promise.all(permits.map(outcomeOf))];
}

const resolve = (kind: 'run' | 'startCluster', options: RunOptions) =>
  resolveCall({ kind, options, adapter: undefined }, undefined);

async function preparedRun(options: RunOptions) {
  const call = await resolve('run', options);
  const { planOf, placement, slo } = await prepareRun(call);
  const { runs, parallel, output } = call;
  return [
    planOf(runs ?? 1),
    placement.cluster,
    placement.dockerHosts,
    slo,
    runs && parallel,
    output.out,
    await traitsOf(call),
  ];
}

async function preparedCluster(options: RunOptions) {
  const call = await resolve('startCluster', options);
  return [await prepareCluster(call), call.backend.dockerHost, call.output.out, await traitsOf(call)];
}

const OF_SWIM = { profile: 'production', set: { 'swim.probeIntervalMs': 321 } } as const;

describe.each<[string, RunOptions, RunOptions]>([
  ['a protocol', { protocol: 'swim' }, OF_SWIM],
  ['a program', { program: 'examples/nodes/broadcast.mjs', rate: '0.2/s' }, {}],
  ['a system', { system: 'redis' }, { workload: 'membership' }],
  ['a custom adapter', { system: 'examples/my-system.mjs' }, {}],
  ['an image', { system: 'redis', image: 'redis:7' }, { workload: 'membership' }],
  ['an attached cluster', { system: 'examples/my-system.mjs', attach: 'prod' }, {}],
])('%s', (_, subject, own) => {
  const [base, samples] = [
    { ...subject, seed: 1 },
    { ...RUN, ...own },
  ];

  it('run ignores no option', async () => expect(await ignoredOf<RunOptions>(preparedRun, base, samples)).toEqual([]));

  it('startCluster ignores no option', async () =>
    expect(await ignoredOf<RunOptions>(preparedCluster, base, samples)).toEqual([]));

  it('inject ignores no option', async () => {
    const call = await resolve('startCluster', base);
    const context = { ...call, ...(await prepareCluster(call)) };
    expect(await ignoredOf<Faults>((faults) => planStep(faults, context, '1'), { loss: 0.5 }, samples)).toEqual([]);
    expect(() => planStep({}, context, '1')).toThrow(UserError);
  });
});

it.each<[string, RunOptions]>([
  ['a simulated protocol', { protocol: 'swim', cluster: 'sim' }],
  ['a protocol in pods', { protocol: 'swim', cluster: 'kubernetes', image: 'hearsay:1' }],
])('run ignores no option for %s', async (_, subject) => {
  expect(
    await ignoredOf<RunOptions>(preparedRun, { ...subject, seed: 1 }, { ...RUN, ...OF_SWIM, cluster: 'local' }),
  ).toEqual([]);
});

it('rejects a rollout that is to extend the run of an attached cluster', async () => {
  const attached = { system: 'examples/my-system.mjs', attach: 'prod', rollout: 'same-address,extend' };
  await expect(preparedRun(attached)).rejects.toThrow('--rollout extend');
});

it('has a sample for every option that is parsed', () => {
  expect(OPTION_NAMES.filter((name) => !(name in RUN))).toEqual(['signal']);
});

it.each([...OPTION_NAMES.filter((name) => RUN_OPTIONS[name as OptionName]?.type === 'boolean'), 'set'])(
  'rejects %s: 1',
  async (name) => {
    await expect(resolve('run', { attach: 'prod', [name]: 1 })).rejects.toThrow(`option ${name}`);
  },
);

it("reads a cluster's configuration file, and rejects a missing one", async () => {
  const start = async (config: string) => prepareCluster(await resolve('startCluster', { system: 'redis', config }));
  expect((await start(SHARED.config)).plan.channels[0]?.settings).toMatchObject({ nodeTimeoutMs: 4321 });
  await expect(start('missing.conf')).rejects.toThrow('missing.conf');
});

async function preparedCapacity(given: CapacityOptions) {
  const { options, protocols } = await readCapacityOptions(given);
  const context = { protocols, log: () => undefined, signal: new AbortController().signal };
  if (options.system === undefined) {
    const { request, slos } = await prepareSimulation(options, context);
    const plans = request.seeds.map((seed) => simulatedPlan(request, 6, seed, protocols));
    return [plans, request.members, request.asked, slos, options.out, options.find];
  }
  const { plan, request, slos, setup, target } = await prepareSystem(options.system, options, context);
  return [
    [plan, request.members, request.seeds, request.flags, target.dockerHosts],
    request.asked,
    slos,
    setup.subject.flags,
    options.parallel,
    options.out,
  ];
}

const CAPACITY: Samples<CapacityOptions> = {
  ...SHARED,
  cluster: 'sim',
  profile: 'quick',
  members: 8,
  fit: [6, 8, 10, 14],
  exact: true,
  messageSize: '1kB',
  preload: 200,
  find: 'rate',
  timeLimit: '1h',
  context: 'other',
  dockerHost: otherEngine.host,
  loss: 0.1,
};

it.each<[CapacityOptions, CapacityOptions, string[]]>([
  // Protocols are always simulated, so `cluster: 'sim'` states the default.
  [{ protocol: 'swim' }, { set: OF_SWIM.set }, ['cluster']],
  [{ system: 'redis' }, {}, []],
])('capacity ignores no option with %j', async (subject, own, defaults) => {
  const base = { ...subject, seed: 1, runs: 1, members: 101, fit: [6, 8, 10, 12] };
  expect(await ignoredOf<CapacityOptions>(preparedCapacity, base, { ...CAPACITY, ...own })).toEqual(defaults);
});
