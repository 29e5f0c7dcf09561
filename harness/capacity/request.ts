/** The request of a `hearsay capacity` call, and its formatting as text and as a command. */

import { addTo } from '../../impl/primitives/entries.ts';
import { pushPullScale } from '../../impl/primitives/push-pull-scale.ts';
import { formatCommand } from '../app/execution/artifacts.ts';
import { shellQuote } from '../app/execution/self-command.ts';
import type { ProtocolSet } from '../app/protocol-registry.ts';
import type { ScopedExpectation } from '../model/results/expectation.ts';
import type { Profile, SettingOverride } from '../plan/plan-request.ts';
import { betweenText, crossRegionFraction, type Region, type RegionLatencies, regionsText } from '../plan/regions.ts';
import { percent } from '../util/format.ts';
import type { CapacityRow } from './rows.ts';
import type { SystemPhases } from './system-plan.ts';

/** Larger clusters are extrapolated. */
export const MAX_SIMULATED_SIZE = 100;
export const MAX_SIZE = 10_000;

export interface CapacityRequest {
  /** Set if a real system runs in place of the simulator. `protocols` then holds its name. */
  readonly system?: {
    readonly build: string;
    /** Set if the system's Go source runs in the simulator. */
    readonly cluster?: 'sim' | undefined;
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
  readonly ratePerSecond: number | undefined;
  readonly overrides: readonly SettingOverride[];
  /** The expected failures of hearsay.yaml. */
  readonly expect?: readonly ScopedExpectation[] | undefined;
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

/** Returns the command that reproduces the measurements. `request.asked` holds the requested cluster sizes. */
export function capacityCommand(request: CapacityRequest, loaded: ProtocolSet): string {
  const { loss, regions, between, seeds, timeMs, protocols, profile, workloads, ratePerSecond, overrides } = request;
  const flags: readonly (readonly [string, string | undefined])[] = [
    ['members', request.asked.join(',') || undefined],
    ['loss', loss === 0 ? undefined : String(loss)],
    ['regions', regions && regionsText(regions)],
    ['rtt', between === undefined ? undefined : betweenText(between)],
    ['runs', String(seeds.length)],
    ['time', timeMs === undefined ? undefined : timeMs % 1000 === 0 ? `${timeMs / 1000}s` : `${timeMs}ms`],
    ['protocol', request.system ? undefined : protocols.join(',')],
    ['profile', profileName(profile)],
    ['workload', workloads?.join(',')],
    ['rate', ratePerSecond === undefined ? undefined : `${ratePerSecond}/s`],
    ...overrides.map(({ protocol, key, text }) => ['set', `${protocol}.${key}=${text}`] as const),
    ['seed', baseSeed(seeds)],
  ];
  const given = flags.flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag} ${shellQuote(value)}`]));
  return formatCommand(['capacity', ...(request.flags ?? []).map(shellQuote), ...given].join(' '), loaded);
}

export function describeCapacity(request: CapacityRequest): string {
  const { seeds, members, protocols, profile, loss, regions, system, workloads, overrides } = request;
  const times = [...new Set(members.map((nodes) => loadMs(request, nodes) / 1000))];
  const load = times.length < 2 ? times.join() : `${Math.min(...times)} to ${Math.max(...times)}`;
  const names = seeds.length === 1 ? `seed ${seeds[0]}` : `${seeds.length} seeds from ${baseSeed(seeds)}`;
  return [
    ...(system === undefined ? [protocols.join(', '), 'sim'] : [system.build, system.cluster ?? 'real clusters']),
    ...(system?.config === undefined ? [] : [system.config]),
    ...(request.hasProfiles === false ? [] : [`${profileName(profile)} timeouts`]),
    ...overrides.map(({ protocol, key, text }) => `${protocol}.${key}=${text}`),
    ...(regions === undefined ? [] : [`regions ${regionsText(regions)}`]),
    system === undefined ? `${load} s of load` : workloads === undefined ? 'idle' : `load: ${workloads.join(', ')}`,
    loss === 0 ? 'no packet loss' : `${percent(loss)} packet loss`,
    names,
  ].join(' · ');
}

/**
 * Returns how many members' worth of traffic crosses regions. A member sends nothing to itself, which matters in a
 * small cluster.
 */
export function crossRegionMembers(regions: readonly Region[], members: number): number {
  return members * Math.min(1, (crossRegionFraction(regions) * members) / (members - 1));
}

export const isSimulated = ({ system }: Pick<CapacityRequest, 'system'>): boolean =>
  system === undefined || system.cluster === 'sim';

export function scopeText(scope: string): string {
  return scope === '' ? 'all' : scope;
}

/** Groups the rows by metric and scope. */
export function groupRows(rows: readonly CapacityRow[]): (readonly [CapacityRow, ...CapacityRow[]])[] {
  const groups = new Map<string, CapacityRow[]>();
  for (const row of rows) addTo(groups, `${row.figure} ${row.scope}`, row);
  return [...groups.values()] as [CapacityRow, ...CapacityRow[]][];
}
