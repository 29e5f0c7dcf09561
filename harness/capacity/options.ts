/** The options of `hearsay capacity`, and the request that they make. */
import { parseProtocols } from '../app/options/parse-options.ts';
import type { PlanOptions } from '../app/options/plan-from-options.ts';
import { readSlo, slosForPlan } from '../app/options/read-slo.ts';
import type { Subject, SystemSubject } from '../app/subjects/subject.ts';
import { UserError } from '../model/errors.ts';
import type { Plan } from '../model/plan.ts';
import { SEED_PATTERN } from '../model/plans/plan-limits.ts';
import { checkBetween, sizeOf } from '../plan/regions.ts';
import type { Slo } from '../slo/slo-file.ts';
import type { Threshold } from '../slo/threshold.ts';
import { MIN_SIZES } from './extrapolation.ts';
import { type CapacityRequest, hasProfiles, MAX_SIMULATED_SIZE, MAX_SIZE } from './request.ts';

export const DEFAULTS = {
  members: [10, 30, 100],
  fit: [10, 20, 30, 50],
  runs: 5,
  systemMembers: [100],
  systemFit: [6, 12, 18, 24, 48],
  /** For a system whose members take seconds of CPU to start. */
  heavyFit: [3, 4, 5, 6],
  systemRuns: 3,
} as const;

type LoadOptions = Pick<
  PlanOptions,
  'time' | 'protocol' | 'profile' | 'set' | 'workload' | 'rate' | 'seed' | 'regions' | 'rtt'
>;

export interface CapacityOptions extends LoadOptions {
  readonly expect?: CapacityRequest['expect'];
  readonly system?: string | undefined;
  readonly binary?: string | undefined;
  readonly image?: string | undefined;
  readonly config?: string | undefined;
  readonly cluster?: 'sim' | undefined;
  /** The path of an SLO file, or the SLOs of hearsay.yaml. */
  readonly slo?: string | readonly Slo[] | undefined;
  /** The hearsay.yaml that has supplied options. */
  readonly file?: string | undefined;
  readonly members?: readonly number[] | undefined;
  readonly fit?: readonly number[] | undefined;
  readonly loss?: number | undefined;
  readonly exact?: true | undefined;
  readonly validate?: string | undefined;
  readonly maxDetection?: Threshold | undefined;
  readonly maxBandwidth?: Threshold | undefined;
  readonly runs?: number | undefined;
  readonly parallel?: number | undefined;
  readonly out?: string | undefined;
  readonly json?: true | undefined;
  readonly markdown?: true | undefined;
}

const ascending = (sizes: Iterable<number>): number[] => [...new Set(sizes)].sort((a, b) => a - b);

const MODES = ['validate', 'maxDetection', 'maxBandwidth'] as const;
const CONFLICTS = [
  ['system', [...MODES, 'protocol', 'rtt']],
  ['slo', MODES],
  ['fit', ['validate']],
] as const;

const flagOf = (key: string): string => `--${key.replace(/[A-Z]/g, '-$&').toLowerCase()}`;

/** Throws a UserError for flags that exclude each other, or would have no effect. */
export function checkConflicts(options: CapacityOptions): void {
  const isGiven = (key: keyof CapacityOptions): boolean => options[key] !== undefined;
  if (options.markdown && MODES.some(isGiven)) {
    const problem = '--markdown cannot be combined with --validate, --max-detection or --max-bandwidth';
    throw new UserError(problem, undefined, 'omit --markdown');
  }
  for (const [key, others] of CONFLICTS) {
    const other = isGiven(key) ? others.find(isGiven) : undefined;
    if (other !== undefined)
      throw new UserError(`${flagOf(key)} cannot be combined with this flag`, flagOf(other), 'leave one of them out');
  }
  const unused = isGiven('system') ? undefined : (['binary', 'image', 'config', 'parallel'] as const).find(isGiven);
  if (unused !== undefined)
    throw new UserError(
      `${flagOf(unused)} needs --system`,
      String(options[unused]),
      'add --system redis, or leave it out',
    );
  if (options.fit !== undefined && options.fit.length < MIN_SIZES) {
    const hint = `give at least ${MIN_SIZES}: the largest tests the fit on the others`;
    throw new UserError('--fit has too few sizes', options.fit.join(','), hint);
  }
}

/** Returns the sizes that the user asks about, and those to run for them. */
function sizesOf(
  options: CapacityOptions,
  system: SystemSubject | undefined,
): Pick<CapacityRequest, 'asked' | 'members'> {
  const regionalSize = options.regions && sizeOf(options.regions);
  const usual = options.slo !== undefined ? [] : system === undefined ? DEFAULTS.members : DEFAULTS.systemMembers;
  const asked = options.members ?? (regionalSize === undefined ? usual : [regionalSize]);
  const fit =
    options.fit ??
    (system === undefined ? DEFAULTS.fit : system.startMs === undefined ? DEFAULTS.systemFit : DEFAULTS.heavyFit);
  const maxRun = options.exact ? MAX_SIZE : Math.max(...fit, system === undefined ? MAX_SIMULATED_SIZE : 0);
  const run = asked.filter((size) => size <= maxRun);
  const needsFit = run.length < asked.length || options.slo !== undefined || options.fit !== undefined;
  return { asked, members: ascending([...run, ...(needsFit ? fit : [])]) };
}

export function requestOf(options: CapacityOptions, seed: string, system?: SystemSubject): CapacityRequest {
  checkBetween(options.regions, options.rtt);
  const runs = options.runs ?? (system === undefined ? DEFAULTS.runs : DEFAULTS.systemRuns);
  const seeds = Array.from({ length: runs }, (_, index) => `${seed}-${index + 1}`);
  // Each seed must be valid for `hearsay nemesis --seed`.
  if (!seeds.every((each) => SEED_PATTERN.test(each))) {
    throw new UserError('--seed is too long', seed, 'write at most 60 characters');
  }
  const valued = {
    '--file': options.file,
    '--cluster': options.cluster,
    '--config': options.config,
    '--slo': typeof options.slo === 'string' ? options.slo : undefined,
    '--fit': options.fit?.join(','),
  };
  const flags = Object.entries(valued).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
  return {
    ...sizesOf(options, system),
    flags: [...(system?.flags ?? []), ...flags, ...(options.exact ? ['--exact'] : [])],
    loss: options.loss ?? 0,
    regions: options.regions,
    between: options.rtt,
    seeds,
    timeMs: options.time,
    protocols: system === undefined ? (options.protocol ?? parseProtocols('suite')) : [system.only.name],
    profile: options.profile ?? 'default',
    ...(system && { hasProfiles: hasProfiles(system.only) }),
    workloads: options.workload,
    ratePerSecond: options.rate,
    overrides: options.set ?? [],
    expect: options.expect,
  };
}

export async function slosOf(
  { slo }: CapacityOptions,
  plan: Plan,
  log: (text: string) => void,
  subject: Pick<Subject, 'protocols' | 'only'>,
): Promise<readonly Slo[] | undefined> {
  return typeof slo === 'object' ? slosForPlan(slo, plan, subject) : (await readSlo(slo, plan, log, subject))?.slos;
}
