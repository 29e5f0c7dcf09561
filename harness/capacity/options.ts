/** Checks the options of `hearsay capacity`, and makes a request of them. */

import type { Plan } from '../../domain/model/plan.ts';
import { groupSizesText } from '../../domain/model/plans/groups.ts';
import { SIZED_WORKLOADS } from '../../domain/model/plans/message-size.ts';
import type { Slo } from '../../domain/slo/slo-file.ts';
import { SEED_PATTERN } from '../../nemesis/contract/plan-limits.ts';
import { UserError } from '../../util/errors.ts';
import { flagOf } from '../app/options/flag-names.ts';
import type { Values } from '../app/options/option-kinds.ts';
import { parseProtocols } from '../app/options/parse-options.ts';
import { readSlo, slosForPlan } from '../app/options/read-slo.ts';
import { asFlag, refuseUnusedOptions } from '../app/options/unused-options.ts';
import type { Subject, SystemSubject } from '../app/subjects/subject.ts';
import { checkBetween, sizeOf } from '../plan/regions.ts';
import { MIN_SIZES } from './growth.ts';
import { dataWorkloads, isLoaded, valuesOf } from './load.ts';
import { type CAPACITY_OPTIONS, DEFAULTS } from './parse-options.ts';
import { type CapacityRequest, hasProfiles, MAX_SIMULATED_SIZE, MAX_SIZE } from './request.ts';

export interface CapacityOptions extends Omit<Values<typeof CAPACITY_OPTIONS>, 'slo'> {
  readonly expect?: CapacityRequest['expect'];
  /** The path of an SLO file, or the SLOs of hearsay.yaml. */
  readonly slo?: string | readonly Slo[] | undefined;
  /** The hearsay.yaml that has supplied options. */
  readonly file?: string | undefined;
}

const MODES = ['validate', 'maxDetection', 'maxBandwidth'] as const;
const CONFLICTS = [
  ['system', [...MODES, 'protocol']],
  ['slo', MODES],
  ['find', [...MODES, 'timeLimit']],
  ['fit', ['validate']],
  ['validate', ['uplink', 'preload']],
] as const;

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
  if (MODES.some(isGiven) && (options.rate?.[1] ?? options.messageSize?.[1] ?? options.preload?.[1]) !== undefined)
    throw new UserError(
      'a list of loads cannot be combined with this flag',
      flagOf(MODES.find(isGiven) ?? ''),
      'give one rate and one size',
    );
  const ofSystems = [
    'binary',
    'image',
    'config',
    'parallel',
    'context',
    'dockerHost',
    'cluster',
    'congestionControl',
    'groups',
    'timeLimit',
  ] as const;
  const unused = isGiven('system') ? undefined : ofSystems.find((key) => isGiven(key) && options[key] !== 'sim');
  if (unused !== undefined)
    throw new UserError(
      `${flagOf(unused)} needs --system`,
      unused === 'timeLimit' ? undefined : String(options[unused]),
      'add --system redis, or leave it out',
    );
  refuseUnusedOptions({ context: options.context, cluster: options.cluster }, { spell: asFlag });
  if (options.fit !== undefined && options.fit.length < MIN_SIZES) {
    const hint = `give at least ${MIN_SIZES}: the largest tests the fit on the others`;
    throw new UserError('--fit has too few sizes', options.fit.join(','), hint);
  }
}

/**
 * A rate, a size or a state implies a workload. A workload's default rate can depend on the size of the cluster, so that
 * of the size in question is used for all. Throws a UserError.
 */
export function withSystemLoad(options: CapacityOptions, { only, choices }: SystemSubject): CapacityOptions {
  const { rate, messageSize, preload, find, members = DEFAULTS.systemMembers } = options;
  const implied =
    (preload ? ['register'] : SIZED_WORKLOADS).find((name) => only.workloads.includes(name)) ??
    dataWorkloads(only.workloads)[0];
  const needsLoad = (rate ?? messageSize ?? preload ?? find) !== undefined || !only.workloads.includes('membership');
  const workload = options.workload ?? (needsLoad && implied !== undefined ? [implied] : undefined);
  const loaded = choices.workloads.filter(({ name }) => dataWorkloads(workload).includes(name));
  if (find !== undefined && !isLoaded(workload))
    throw new UserError('--find rate needs a workload with data', undefined, 'use --workload broadcast or register');
  const usual = valuesOf(loaded, ({ defaultRate }) => defaultRate(Math.max(...members)) || undefined);
  return { ...options, workload, rate: rate ?? (find === undefined && usual.length === 1 ? usual : undefined) };
}

/** Up to this size a system's cluster runs without smaller ones before it, which leaves time for repeats. */
const MAX_REPEATED_SIZE = 9;

/** Whether hearsay chooses a system's sizes, and may stop below the one in question. */
export const climbs = ({ exact, fit, find }: CapacityOptions): boolean => !exact && (fit ?? find) === undefined;

/** Returns the sizes that the user asks about, and those to run for them or, in a climb, to check the options with. */
function sizesOf(
  options: CapacityOptions,
  system: SystemSubject | undefined,
  isClimb: boolean,
): Pick<CapacityRequest, 'asked' | 'members'> {
  const regionalSize = options.regions && sizeOf(options.regions);
  const findsSize = options.slo !== undefined && options.find === undefined;
  const several = system === undefined ? DEFAULTS.members : DEFAULTS.systemMembers;
  const usual = options.find ? [system?.defaults.nodes ?? several[0]] : findsSize ? [] : several;
  const asked = options.members ?? (regionalSize === undefined ? usual : [regionalSize]);
  const fit =
    options.fit ?? (system ? DEFAULTS[system.startMs === undefined ? 'systemFit' : 'heavyFit'] : DEFAULTS.fit);
  if (isClimb) return { asked, members: [Math.min(...asked, Math.max(...DEFAULTS.systemFit))] };
  // The highest rate is not extrapolated.
  const isExact = options.exact || (options.find && options.fit === undefined);
  const maxRun = isExact ? MAX_SIZE : Math.max(...fit, system === undefined ? MAX_SIMULATED_SIZE : 0);
  const run = asked.filter((size) => size <= maxRun);
  const needsFit =
    run.length < asked.length || (findsSize && !(options.exact && asked.length > 0)) || options.fit !== undefined;
  return { asked, members: valuesOf([...run, ...(needsFit ? fit : [])], (size) => size) };
}

export function requestOf(options: CapacityOptions, seed: string, system?: SystemSubject): CapacityRequest {
  checkBetween(options.regions, options.rtt);
  const isClimb = system !== undefined && climbs(options);
  const sizes = sizesOf(options, system, isClimb);
  const loads = (options.preload ?? [undefined]).flatMap((preloadKeys) =>
    (options.rate ?? [undefined]).flatMap((ratePerSecond) =>
      (options.messageSize ?? [undefined]).map((messageBytes) => ({ ratePerSecond, messageBytes, preloadKeys })),
    ),
  );
  // A fit takes its scatter from all points together.
  const points = (isClimb ? sizes.asked : sizes.members).length * loads.length;
  const hasManyPoints =
    (isClimb && (sizes.asked.at(-1) ?? Infinity) > MAX_REPEATED_SIZE) ||
    (isLoaded(options.workload) && (points >= MIN_SIZES || options.find !== undefined));
  const runs = options.runs ?? (system === undefined ? DEFAULTS.runs : hasManyPoints ? 1 : DEFAULTS.systemRuns);
  const seeds = Array.from({ length: runs }, (_, index) => `${seed}-${index + 1}`);
  // Each seed must be valid for `hearsay nemesis --seed`.
  if (!seeds.every((each) => SEED_PATTERN.test(each))) {
    throw new UserError('--seed is too long', seed, 'write at most 60 characters');
  }
  const valued = {
    '--file': options.file,
    '--cluster': options.cluster,
    '--context': system?.flags.includes('--context') ? undefined : options.context,
    '--find': options.find,
    '--config': options.config,
    '--groups': options.groups && groupSizesText(options.groups),
    '--slo': typeof options.slo === 'string' ? options.slo : undefined,
    '--fit': options.fit?.join(','),
    '--time-limit': options.timeLimit === undefined ? undefined : `${options.timeLimit / 1000}s`,
  };
  const flags = Object.entries(valued).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
  return {
    ...sizes,
    flags: [
      ...(system?.flags ?? []),
      ...flags,
      ...(options.dockerHost ?? []).flatMap((host) => ['--docker-host', host]),
      ...(options.exact ? ['--exact'] : []),
    ],
    loss: options.loss ?? 0,
    regions: options.regions,
    between: options.rtt,
    uplinks: options.uplink,
    congestionControl: options.congestionControl,
    seeds,
    timeMs: options.time,
    protocols: system === undefined ? (options.protocol ?? parseProtocols('suite')) : [system.only.name],
    profile: options.profile ?? 'default',
    ...(system && { hasProfiles: hasProfiles(system.only) }),
    workloads: options.workload,
    ratePerSecond: options.rate?.at(-1),
    messageBytes: options.messageSize?.at(-1),
    preloadKeys: options.preload?.at(-1),
    loads: loads.length > 1 ? loads : undefined,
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
