/** An option changes what runs or is refused, alike on the command line, in hearsay.yaml and in the library. */
import { expect, it } from 'vitest';
import { runCli } from '../../../programs/commands.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { parseSuite } from '../../gates/suite/file/read-suite.ts';
import { planScenario } from '../../gates/suite/plan-scenario.ts';
import { readCapacityOptions } from '../../library/capacity.ts';
import { resolveCall } from '../../library/resolve-options.ts';
import { prepareRun } from '../../library/run.ts';
import { flagOf } from './flag-names.ts';
import { hasTag, type OptionName } from './run-options.ts';

type Options = Readonly<Record<string, unknown>>;

const REFUSED = 'refused';
const orRefused = (error: unknown) => (error instanceof UserError ? REFUSED : Promise.reject(error));
const planFile = async (file: object) => {
  const { scenarios } = parseSuite(JSON.stringify(file), 'hearsay.yaml');
  return Promise.all(scenarios.map((each) => planScenario(each, { seed: '1', log: () => undefined })));
};

/** Each returns the plan as text. */
const ENTRIES: Readonly<Record<string, (options: Options) => Promise<string>>> = {
  async flags(options) {
    const args = Object.entries(options).flatMap(([name, value]) => [
      flagOf(name),
      ...(value === true ? [] : [`${value}`]),
    ]);
    const plan: string[] = [];
    const io = { stdout: { write: (text: string) => void plan.push(text) }, stderr: { write: () => undefined } };
    const code = await runCli(['nemesis', ...args, '--plan-only'], { ...io, environment: process.env });
    expect([EXIT.ok, EXIT.usage]).toContain(code);
    return code === EXIT.ok ? plan.join('') : REFUSED;
  },
  file: (options) =>
    planFile({ scenarios: { a: options } }).then(([one]) => JSON.stringify(one?.after.planOf(1)), orRefused),
  library: (options) =>
    resolveCall({ kind: 'run', options, adapter: undefined }, undefined)
      .then(prepareRun)
      .then(({ plan }) => JSON.stringify(plan), orRefused),
};

/** Null marks an option that changes something else than the first plan, or that has a test of its own. */
const SAMPLES: Readonly<Record<OptionName, unknown>> = {
  ...{ profile: 'quick', scenario: 'sensors', members: 4, time: '1m3s', rate: '3/s', messageSize: '200B' },
  ...{ preload: 100, regions: 'east-us,west-us', rtt: '20ms', uplink: '1mbit', congestionControl: 'reno' },
  ...{ preformed: true, restartWithoutState: true, upgradeTo: 'swim.probeIntervalMs=300', grace: '2s' },
  ...{ faultEvery: '4s', faultFor: '1s', secondFault: 'same', seed: 'other', maxRuns: 5, breakFor: '1m' },
  ...{ namespace: 'a', partitionClients: true, allowUnconverged: true, allowDataLoss: true, ipv4Only: true },
  ...{ yes: true, context: 'a', port: 41_000 },
  ...{ protocol: null, system: null, program: null, set: null, cluster: null, workload: null, plan: null },
  ...{ faultShift: null, vary: null, runs: null, parallel: null, against: null, baseline: null, planOnly: null },
  ...{ slo: null, out: null, json: null, markdown: null, verbose: null, capture: null, break: null, breakAt: null },
  ...{ groups: null, binary: null, image: null, config: null, strict: null, attach: null, dockerHost: null },
};

const SWIM = { protocol: 'swim', cluster: 'sim' };
const ADAPTER = { system: './examples/my-system.mjs' };

it.each<[string, Options]>([
  ['a protocol', { ...SWIM, profile: 'production' }],
  ['an adapter', ADAPTER],
])('no entry ignores an option for %s', { timeout: 60_000 }, async (_, subject) => {
  const base = { ...subject, kill: 'one', seed: '1' };
  const entries = await Promise.all(
    Object.entries(ENTRIES).map(async ([entry, plan]) => ({ entry, plan, usual: await plan(base) })),
  );
  expect(entries.map(({ usual }) => usual)).not.toContain(REFUSED);
  const wrong: string[] = [];
  for (const [name, value] of Object.entries(SAMPLES).filter(([, sample]) => sample !== null)) {
    const outcomes = new Set<string>();
    for (const { plan, usual } of entries.filter(({ entry }) => entry === 'flags' || !hasTag(name, 'cliOnly'))) {
      const changed = await plan({ ...base, [name]: value });
      outcomes.add(changed === REFUSED ? REFUSED : changed === usual ? 'ignored' : 'used');
    }
    if (outcomes.size > 1 || outcomes.has('ignored')) wrong.push(`${name}: ${[...outcomes]}`);
  }
  expect(wrong).toEqual([]);
});

it('an option at the top of hearsay.yaml needs an effect in one scenario', () => {
  const parse = (scenarios: object) => () =>
    parseSuite(JSON.stringify({ ...ADAPTER, yes: true, scenarios }), 'hearsay.yaml');
  expect(parse({ a: {}, b: { attach: 'shop' } })).not.toThrow();
  expect(parse({ a: {}, b: {} })).toThrow('yes has no effect');
  expect(parse({ a: { ipv4Only: true }, b: { attach: 'shop', ipv4Only: true } })).toThrow('ipv4Only has no effect');
});

it('a profile at the top, as earlier versions of init wrote it for any subject, gives a note', async () => {
  const [planned] = await planFile({ ...ADAPTER, profile: 'quick', scenarios: { a: {} } });
  expect(planned?.notes.join()).toContain('profile has no effect');
});

it('capacity refuses a context outside Kubernetes', async () => {
  await expect(readCapacityOptions({ system: 'redis', context: 'a' })).rejects.toThrow('context has no effect');
  await readCapacityOptions({ system: 'redis', context: 'a', cluster: 'kubernetes', image: 'redis:7' });
});
