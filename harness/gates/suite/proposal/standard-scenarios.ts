/** Chooses the standard scenarios that a subject and this host support. No member is started. */

import { clusterOf } from '../../../app/cluster-registry.ts';
import { isAdapter, isBuiltIn } from '../../../app/subjects/builtin-systems.ts';
import type { Subject } from '../../../app/subjects/subject.ts';
import type { Requirement } from '../../../clusters/requirements.ts';
import { resolveOptions } from '../../../library/resolve-options.ts';
import { UserError } from '../../../model/errors.ts';
import { hasVariants, SECOND_FAULTS, VARIANT_COUNT } from '../../../plan/variants.ts';
import { AdapterSupport, whyUnsupported } from '../../../subjects/adapter/adapter-support.ts';
import { type PlannedScenario, planScenario } from '../plan-scenario.ts';
import { type Scenario, SUITE_FILE } from '../suite.ts';

export type Options = Scenario['options'];

/** The options of a scenario, or why it is left out. */
export type StandardScenarios = Readonly<Record<string, Options | string>>;

/** A rollout's default length allows 8 s for each restart. Most processes need less than this fraction. */
const ROLLOUT_SHARE = 0.4;

/** A few values that take many fragments. */
export const LARGE_VALUES = 'large-values';
/** Enough data to fill the send buffers during partitions that are too brief to be detected. */
export const BACKPRESSURE = 'backpressure';
/** A correct service may refuse the values of these scenarios. */
export const SIZED_SCENARIOS: readonly string[] = [LARGE_VALUES, BACKPRESSURE];

export const supportedOf = (scenarios: StandardScenarios): StandardScenarios =>
  Object.fromEntries(Object.entries(scenarios).filter(([, each]) => typeof each !== 'string'));

export const planOptions = (options: Options) =>
  planScenario(
    { name: 'standard', options, source: SUITE_FILE, sharedSlos: [], slos: [], expect: [] },
    { seed: 'init', runs: hasVariants(options) ? VARIANT_COUNT : 1, log: () => undefined },
  );

/** Adds what keeps a suite short: the simulator for protocols, and shortened timeouts for real processes. */
export async function withDefaults(given: Options): Promise<Options> {
  const { subject } = await resolveOptions(given);
  const cluster = given.cluster ?? (subject.simulation.isSimulated ? 'sim' : undefined);
  const { after } = await planOptions({ ...given, cluster });
  const { members, channels } = after.planOf(1);
  const hasProfiles = subject.choices.protocols.some(
    ({ name, settings }) =>
      channels.some(({ protocol }) => protocol === name) &&
      Object.values<{ quick?: unknown }>(settings).some(({ quick }) => quick !== undefined),
  );
  // A team's own configuration is tested with its own timeouts.
  const profile = given.profile ?? (hasProfiles && given.config === undefined ? 'quick' : undefined);
  const checked = checkedWorkloads(subject);
  const usual = after.planOf(1).workloads.map(({ name }) => name);
  const workload = given.workload ?? (checked && usual.some((name) => !checked.includes(name)) ? checked : undefined);
  return { ...given, cluster, members: members.length, profile, workload };
}

export function checkedWorkloads({ only }: Subject): string[] | undefined {
  if (!isAdapter(only)) return undefined;
  const support = new AdapterSupport(only);
  return only.workloads.filter((name) => whyUnsupported(support.workload(name)) === undefined);
}

/** Returns the option that runs all of an adapter's workloads, unless they run anyway or the user chose some. */
export function fullLoad(shared: Options, { target, planOf }: PlannedScenario['after']): Options {
  const all = checkedWorkloads(target.subject) ?? [];
  return shared.workload === undefined && all.length > planOf(1).workloads.length ? { workload: all } : {};
}

/** The first process of a container ignores SIGTERM unless it handles it. */
export const containerGrace = ({ image, cluster }: Options): Options | undefined =>
  image !== undefined || cluster === 'docker' ? { grace: '3s' } : undefined;

export async function standardScenarios(shared: Options): Promise<StandardScenarios> {
  const { target, planOf } = (await planOptions(shared)).after;
  const { only } = target.subject;
  // An adapter names its most important role first.
  const [victim = 'one'] = Object.keys((isAdapter(only) && only.memberRoles) || {});
  const all = checkedWorkloads(target.subject) ?? [];
  const load = fullLoad(shared, { target, planOf });
  // A new adapter claims nothing, so even a write that is lost without any fault would be excused.
  const strict = isAdapter(only) && !isBuiltIn(only) ? { strict: true } : {};
  const sized = ['broadcast', 'register'].filter(
    (name) => target.cluster !== 'sim' && all.includes(name) && String(shared.workload ?? all).includes(name),
  );
  const stalls = { partition: 'one', faultEvery: '2500ms', faultFor: '1s', faultShift: '0s', time: '5s' };
  const loaded = (options: Options): Options[] => [{ ...options, ...load }, options];
  const secondFault = (kinds: readonly string[]) =>
    loaded({ kill: 'one', secondFault: kinds, vary: ['duration', 'idle'] });
  /** The first choice that is supported is taken. */
  const choices: Record<string, readonly Options[]> = {
    steady: [{ ...load, ...strict }, strict],
    partition: [...loaded({ partition: true, loss: '10%' }), { partition: true }],
    // Loss causes retries and reconnections, which can repair what a partition alone would leave broken.
    'lossless-partition': loaded({ partition: true, vary: ['shape', 'duration', 'idle'] }),
    // Each run breaks only some of the connections.
    connections: loaded({ tcpFault: true, runs: VARIANT_COUNT }),
    crash: [{ kill: victim }, { kill: 'one' }],
    // The runs take turns among the members, so this also covers the seed and the other roles.
    ...(victim !== 'one' && { 'crash-any': [{ kill: 'one' }] }),
    'host-failure': [{ hostFailure: victim }, { hostFailure: 'one' }],
    'second-fault': [...secondFault(SECOND_FAULTS), ...secondFault(['same', 'other'])],
    'clock-skew': loaded({ clockSkew: '500ms' }),
    'rolling-restart': [await rollingRestart(shared, planOf(1).closing.healAtMs)],
    ...(sized.includes('register') && {
      [LARGE_VALUES]: [{ workload: 'register', messageSize: '4MB', rate: '4/s', time: '4s' }],
    }),
    ...(sized.length > 0 && { [BACKPRESSURE]: [{ workload: sized, messageSize: '50kB', rate: '40/s', ...stalls }] }),
  };
  const requirements =
    target.cluster === 'kubernetes'
      ? []
      : await clusterOf(target.cluster).requirements(process.env, target.subject.kind);
  const unmet = requirements.filter(({ found }) => !found);
  const scenarios: Record<string, Options | string> = {};
  for (const [name, each] of Object.entries(choices)) scenarios[name] = await firstSupported(shared, each, unmet);
  return scenarios;
}

async function rollingRestart(shared: Options, usualMs: number): Promise<Options> {
  const options = { rollout: 'same-address' };
  const grace = containerGrace(shared);
  if (grace !== undefined) return { ...options, ...grace };
  if (shared.cluster === 'sim') return options;
  return planOptions({ ...shared, ...options }).then(
    ({ after }) => ({
      rollout: `${options.rollout},extend`,
      time: `${Math.round(Math.max(usualMs, ROLLOUT_SHARE * after.planOf(1).closing.healAtMs) / 1000)}s`,
    }),
    () => options,
  );
}

async function firstSupported(
  shared: Options,
  choices: readonly Options[],
  unmet: readonly Requirement[],
): Promise<Options | string> {
  let refusal = '';
  for (const options of choices) {
    try {
      const { faults } = (await planOptions({ ...shared, ...options })).after.planOf(1);
      const missing = unmet.find(({ brings }) => faults.some(({ type }) => brings?.includes(type)));
      if (missing === undefined) return options;
      refusal = `this machine lacks ${missing.name}`;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      // The user gave no flag that could be left out.
      refusal = error.message.replace(/ \(given: --[^)]*\); leave out --[\w-]+$/, '');
    }
  }
  return refusal;
}
