/** Chooses the standard scenarios that a subject and this host support. No member is started. */

import { UserError } from '../../../../util/errors.ts';
import { AdapterSupport, whyUnsupported } from '../../../adapters/adapter-support.ts';
import { clusterOf } from '../../../app/cluster-registry.ts';
import { targetableServers } from '../../../app/options/plan-from-options.ts';
import { asFlag, refuseUnusedOptions } from '../../../app/options/unused-options.ts';
import { isAdapter, isBuiltIn } from '../../../app/subjects/builtin-systems.ts';
import type { Subject } from '../../../app/subjects/subject.ts';
import type { Requirement } from '../../../clusters/requirements.ts';
import { resolveOptions } from '../../../library/resolve-options.ts';
import type { Step } from '../../../library/types.ts';
import { withoutTiming } from '../file/options.ts';
import { type PlannedScenario, planScenario } from '../plan-scenario.ts';
import { type Scenario, SUITE_FILE } from '../suite.ts';
import type { Alternative, Alternatives } from './alternatives.ts';
import { MIN_PERIOD_MS, type Pace, paceOf } from './pace.ts';
import * as steps from './standard-steps.ts';

export type Options = Scenario['options'];

/** Three members have few shapes, and no majority without two of them. Five in all scenarios would double a gate. */
const LARGER_CLUSTER = 5;

export const planOptions = (options: Options) =>
  planScenario(
    {
      name: 'standard',
      options,
      inherited: Object.keys(options),
      source: SUITE_FILE,
      sharedSlos: [],
      slos: [],
      expect: [],
    },
    { seed: 'init', runs: 1, log: () => undefined },
  );

/** Adds what keeps a suite short: the simulator for protocols, and shortened timeouts for real processes. */
export async function withDefaults(given: Options): Promise<Options> {
  const { subject } = await resolveOptions(given);
  refuseUnusedOptions(given, { subject, spell: asFlag });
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

/** `shared` has the options at the top of the file, and `given` those of them that the user chose. */
export async function standardScenarios(shared: Options, given = shared): Promise<Alternatives> {
  const { after } = await planOptions(shared);
  const { cluster, subject } = after.target;
  const requirements = cluster === 'kubernetes' ? [] : await clusterOf(cluster).requirements(process.env, subject.kind);
  const unmet = requirements.filter(({ found }) => !found);
  const scenarios: Record<string, Alternatives[string]> = {};
  for (const [name, all] of Object.entries(alternativesFor(shared, given, after))) {
    const supported: Alternative[] = [];
    let refusal = '';
    for (const each of all) {
      const load = WITH_FULL_LOAD.includes(name) ? [fullLoad(shared, after), {}] : [{}];
      const options = await firstSupported(
        shared,
        load.map((own) => ({ ...own, ...each.options })),
        unmet,
      );
      if (typeof options === 'string') refusal = options;
      else supported.push({ ...each, options, ...(WITH_SLOS.includes(name) && { getsSlos: true }) });
    }
    if (all.length > 0) scenarios[name] = supported.length > 0 ? supported : refusal;
  }
  return scenarios;
}

export const outageScenario = (dependency: string): string => `${dependency}-outage`;

const WITH_FULL_LOAD = ['steady', 'partition', 'connections', 'second-fault', 'clock-skew'];
const WITH_SLOS = ['steady', 'partition', 'crash'];

const onlyIf = (condition: boolean, ...alternatives: Alternative[]): Alternative[] => (condition ? alternatives : []);

/** The last alternative of most scenarios has one fault and no steps. */
function alternativesFor(
  shared: Options,
  given: Options,
  side: PlannedScenario['after'],
): Record<string, Alternative[]> {
  const { only } = side.target.subject;
  const [pace, grace] = [paceOf(side), containerGrace(shared)];
  const detects = pace.detectionMs !== undefined;
  const plain = (options: Options): Alternative => ({ options });
  // The steps vary the phases themselves, so a later start would only cost time.
  const shift = pace.longestPeriodMs > MIN_PERIOD_MS && { faultShift: '0s' };
  const repeated = (steps: Step[], options?: Options): Alternative => plain({ ...options, ...shift, steps });
  const paced = (stepsAt: (pace: Pace) => Step[]): Alternative[] => [
    ...onlyIf(detects, repeated(stepsAt(pace))),
    repeated(stepsAt({ ...pace, detectionMs: undefined })),
  ];
  return {
    // A new adapter claims nothing, so even a write that is lost without any fault would be excused.
    steady: [plain(isAdapter(only) && !isBuiltIn(only) ? { strict: true } : {})],
    partition: [...paced(steps.partitions), plain({ partition: true, loss: '10%' }), plain({ partition: true })],
    bridge: [repeated(steps.bridges(pace))],
    'brief-isolation': onlyIf(pace.role !== undefined, repeated(steps.isolations(pace))),
    connections: [repeated(steps.brokenConnections(pace)), plain({ tcpFault: true })].map((each) => ({
      ...each,
      needsTcp: true,
    })),
    crash: [
      ...onlyIf(pace.role !== undefined, repeated(steps.crashes(pace, true))),
      ...paced(steps.crashes),
      plain({ kill: 'one' }),
    ],
    'host-failure': [...paced(steps.hostFailures), plain({ hostFailure: 'one' })],
    'second-fault': [
      ...onlyIf(given.members === undefined && Number(shared.members) < LARGER_CLUSTER, {
        ...repeated(steps.secondFaults(pace), { members: LARGER_CLUSTER }),
        needs: `${LARGER_CLUSTER} members`,
        isExpensive: true,
      }),
      ...paced(steps.secondFaults),
      plain({ kill: 'one', secondFault: ['same', 'other'] }),
    ],
    'clock-skew': [repeated(steps.clockSkews(pace)), plain({ clockSkew: '500ms' })],
    'rolling-restart': [
      ...onlyIf(shared.system !== undefined, {
        ...repeated(steps.restarts(pace, true), grace),
        needs: 'new addresses',
      }),
      repeated(steps.restarts(pace, false), grace),
      plain({ rollout: 'same-address', ...grace }),
    ],
    'join-leave': [
      // Without a failure detector, a member that was only stopped stays in the views.
      ...onlyIf(pace.canGrow && detects && !pace.expiresSlowly, {
        ...repeated(steps.resizes(pace), grace),
        needs: 'an added member',
      }),
      ...onlyIf(pace.canLeave, { ...repeated(steps.rejoins(pace)), needs: 'a member that rejoins' }),
    ],
    ...Object.fromEntries(
      targetableServers(side.target.subject).map((name) => [
        outageScenario(name),
        [repeated(steps.outagesOf(name, pace)), plain({ kill: name })],
      ]),
    ),
    ...withLargeValues(shared, side),
  };
}

function withLargeValues(shared: Options, { target }: PlannedScenario['after']): Record<string, Alternative[]> {
  const all = checkedWorkloads(target.subject) ?? [];
  const workload = ['broadcast', 'register'].filter(
    (name) => target.cluster !== 'sim' && all.includes(name) && String(shared.workload ?? all).includes(name),
  );
  const sized = (options: Options): Alternative => ({
    options,
    needs: `values of ${options.messageSize}`,
    runsLast: true,
    isExpensive: true,
  });
  const stalls = { partition: 'one', faultEvery: '2500ms', faultFor: '1s', faultShift: '0s', time: '5s' };
  return {
    // A few values that take many fragments.
    'large-values': onlyIf(
      workload.includes('register'),
      sized({ workload: 'register', messageSize: '4MB', rate: '4/s', time: '4s' }),
    ),
    // Enough data to fill the send buffers during partitions that are too brief to be detected.
    backpressure: onlyIf(workload.length > 0, sized({ workload, messageSize: '50kB', rate: '40/s', ...stalls })),
  };
}

async function firstSupported(
  shared: Options,
  choices: readonly Options[],
  unmet: readonly Requirement[],
): Promise<Options | string> {
  let refusal = '';
  for (const options of choices) {
    try {
      const { faults } = (
        await planOptions({ ...(options.steps ? withoutTiming(shared) : shared), ...options })
      ).after.planOf(1);
      const missing = unmet.find(({ brings }) => faults.some(({ type }) => brings?.includes(type)));
      if (missing === undefined) return options;
      refusal = `this machine lacks ${missing.name}`;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      // The user gave no flag that could be left out.
      refusal = error.message.replace(/^step [\d.]+: /, '').replace(/ \(given: --[^)]*\); leave out --[\w-]+$/, '');
    }
  }
  return refusal;
}
