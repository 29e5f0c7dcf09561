/** The request of a `hearsay capacity` call, and its formatting as text and as a command. */

import type { ScopedExpectation } from '../../domain/model/results/expectation.ts';
import { pushPullScale } from '../../impl/primitives/push-pull-scale.ts';
import { percent } from '../../util/format.ts';
import { maskSetting } from '../../util/mask.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import type { ClusterName } from '../app/cluster-registry.ts';
import { formatCommand } from '../app/execution/artifacts.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import type { PlanRequest, Profile, SettingOverride } from '../plan/plan-request.ts';
import { betweenText, type Region, type RegionLatencies, regionsText } from '../plan/regions.ts';
import { type Load, loadOf, valuesOf } from './load.ts';
import type { RateAnswer } from './rate-search.ts';
import type { SystemPhases } from './run-spec.ts';

/** Larger clusters are extrapolated. */
export const MAX_SIMULATED_SIZE = 100;
export const MAX_SIZE = 10_000;
export const OUT_HINT = 'choose a new or empty directory with --out';

export interface CapacityRequest extends Pick<PlanRequest, 'uplinks' | 'congestionControl'> {
  /** Set if a real system runs in place of the simulator. `protocols` then holds its name. */
  readonly system?: {
    readonly build: string;
    readonly cluster?: ClusterName | undefined;
    /** The name of the user's configuration file. */
    readonly config?: string | undefined;
    /** How the members' configuration differed from that file. */
    readonly caveats?: readonly string[] | undefined;
    /** For each size in `members`. */
    readonly phases: readonly SystemPhases[];
  };
  /** Flags for the command that repeats the runs, beyond those that follow from the other fields. */
  readonly flags?: readonly string[];
  readonly seeds: readonly string[];
  /** Duration of each run. Defaults to a value that depends on the cluster size. */
  readonly timeMs: number | undefined;
  readonly protocols: readonly string[];
  readonly profile: Profile;
  /** False if no setting of the subject depends on the profile. */
  readonly hasProfiles?: boolean;
  /** The cluster sizes to run, ascending. */
  readonly members: readonly number[];
  /** The cluster sizes that the user requested, ascending. Empty if `--slo` is to find the size. */
  readonly asked: readonly number[];
  /** Packet loss rate on every link. */
  readonly loss: number;
  /** Regions, each with its fraction of the members. Defaults to a single region. */
  readonly regions?: readonly Region[] | undefined;
  readonly between?: RegionLatencies | undefined;
  readonly workloads: readonly string[] | undefined;
  /** These three are of the heaviest load. */
  readonly preloadKeys?: number | undefined;
  readonly ratePerSecond: number | undefined;
  readonly messageBytes?: number | undefined;
  /** Every rate with every message size and state, ascending. Undefined for a single load. */
  readonly loads?: readonly Load[] | undefined;
  readonly overrides: readonly SettingOverride[];
  /** The expected failures of hearsay.yaml. */
  readonly expect?: readonly ScopedExpectation[] | undefined;
}

export const loadsOf = (request: CapacityRequest): readonly Load[] => request.loads ?? [loadOf(request)];

/** Without `--rate`, the question of `--find rate` is about the rate that it found. */
export function atFoundRate(request: CapacityRequest, found: RateAnswer | undefined): CapacityRequest {
  if (found === undefined || request.ratePerSecond !== undefined) return request;
  const ratePerSecond = found.highestRatePerSecond ?? found.limit.ratePerSecond;
  return { ...request, ratePerSecond, loads: request.loads?.map((load) => ({ ...load, ratePerSecond })) };
}

const MIN_TIME_MS = { quick: 30_000, default: 60_000 } as const;

/**
 * Returns the load duration; without --time it depends on the size. Steady-state traffic is measured in the second
 * half, which must include one full state exchange per member: every 30 s with default settings, less often in large
 * clusters.
 */
export function loadMs({ timeMs, profile }: Pick<CapacityRequest, 'timeMs' | 'profile'>, nodes: number): number {
  return timeMs ?? MIN_TIME_MS[profile] * (profile === 'default' ? pushPullScale(nodes) : 1);
}

/** The `--seed` from which the seeds of the runs are derived. */
const baseSeed = (seeds: readonly string[]): string | undefined => seeds[0]?.replace(/-1$/, '');

export const hasProfiles = ({ settings }: { readonly settings: object }): boolean =>
  Object.values(settings).some(({ quick }) => quick !== undefined);

const profileName = (profile: Profile): string => (profile === 'default' ? 'production' : profile);

const networkFlags = ({ regions, between, uplinks = [], congestionControl }: CapacityRequest) =>
  [
    ['regions', regions && regionsText(regions)],
    ['rtt', between === undefined ? undefined : betweenText(between)],
    ...uplinks.map(({ text }) => ['uplink', text] as const),
    ['congestion-control', congestionControl],
  ] as const;

const listText = (values: readonly number[], unit = '') => values.map((value) => value + unit).join() || undefined;

/** Returns the command that reproduces the measurements. `request.asked` holds the requested cluster sizes. */
export function capacityCommand(request: CapacityRequest, loaded: ProtocolSet): string {
  const { loss, seeds, timeMs, protocols, profile, workloads, overrides } = request;
  const listOf = (axis: keyof Load, unit: string): string | undefined =>
    listText(
      valuesOf(loadsOf(request), (load) => load[axis]),
      unit,
    );
  const flags: readonly (readonly [string, string | undefined])[] = [
    ['members', listText(request.asked)],
    ['loss', loss === 0 ? undefined : String(loss)],
    ...networkFlags(request),
    ['runs', String(seeds.length)],
    ['time', timeMs === undefined ? undefined : timeMs % 1000 === 0 ? `${timeMs / 1000}s` : `${timeMs}ms`],
    ['protocol', request.system ? undefined : protocols.join(',')],
    ['profile', profile === 'default' ? undefined : profile],
    ['workload', workloads?.join(',')],
    ['rate', listOf('ratePerSecond', '/s')],
    ['message-size', listOf('messageBytes', 'B')],
    ['preload', listOf('preloadKeys', '')],
    ...overrides.map(({ protocol, key, text }) => ['set', `${protocol}.${key}=${maskSetting(key, text)}`] as const),
    ['seed', baseSeed(seeds)],
  ];
  const given = flags.flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag} ${shellQuote(value)}`]));
  return formatCommand(['capacity', ...(request.flags ?? []).map(shellQuote), ...given].join(' '), loaded);
}

export function describeCapacity(request: CapacityRequest): string {
  const { seeds, members, protocols, profile, loss, system, workloads, overrides } = request;
  const times = [...new Set(members.map((nodes) => loadMs(request, nodes) / 1000))];
  const load = times.length < 2 ? times.join() : `${Math.min(...times)} to ${Math.max(...times)}`;
  const names = seeds.length === 1 ? `seed ${seeds[0]}` : `${seeds.length} seeds from ${baseSeed(seeds)}`;
  return [
    ...(system === undefined ? [protocols.join(', '), 'sim'] : [system.build, system.cluster ?? 'real clusters']),
    ...(system?.config === undefined ? [] : [system.config]),
    ...(request.hasProfiles === false ? [] : [`${profileName(profile)} timeouts`]),
    ...overrides.map(({ protocol, key, text }) => `${protocol}.${key}=${maskSetting(key, text)}`),
    ...networkFlags(request).flatMap(([name, value]) => (value === undefined ? [] : `${name} ${value}`)),
    system === undefined ? `${load} s of load` : workloads === undefined ? 'idle' : `load: ${workloads.join(', ')}`,
    loss === 0 ? 'no packet loss' : `${percent(loss)} packet loss`,
    names,
  ].join(' · ');
}

export const isSimulated = ({ system }: Pick<CapacityRequest, 'system'>): boolean =>
  system === undefined || system.cluster === 'sim';
