/** Checks the flags of `hearsay explore` for combinations that a kind of search would ignore. */

import type { ScopedExpectation } from '../../../domain/model/results/expectation.ts';
import { flagOf } from '../../../harness/app/options/flag-names.ts';
import type { Values } from '../../../harness/app/options/option-kinds.ts';
import { UserError } from '../../../util/errors.ts';
import { checkKinds, type EXPLORE_OPTIONS, type FaultSelection, SIMULATED_KINDS } from '../explore/parse-options.ts';
import { SAMPLED_KINDS, SIMULATED_SYSTEM_KINDS } from '../generate/weighted-faults.ts';

export interface SystemSearchFlags extends Omit<Values<typeof EXPLORE_OPTIONS>, 'system'> {
  /** The expected failures of hearsay.yaml. */
  readonly expect?: readonly ScopedExpectation[] | undefined;
}

const MAX_CLUSTERS = 32;

const SYSTEM_ONLY_FLAGS = ['image', 'strict', 'cluster'];
const PROTOCOL_ONLY_FLAGS = ['protocol', 'program', 'workload', 'job'];
const SIMULATOR_ONLY_FLAGS = ['runs', 'shard', 'upgradeTo', 'against'];
const REAL_ONLY_FLAGS = ['image'];
/** Flags that a Kubernetes Job determines itself. */
const NON_JOB_FLAGS = ['program', 'binary', 'upgradeTo', 'parallel', 'shard', 'out', 'json'];

const OWN_SEEDS = 'run a search with another --seed on each machine';
/** The flags that `--against` refuses, with what to do instead. */
const NOT_DIFFERENTIAL = {
  shard: OWN_SEEDS,
  job: OWN_SEEDS,
  upgradeTo: 'name the new build with --binary: some plans then upgrade to it',
  program: 'use nemesis --against',
};

/** Throws a UserError for any flag that this kind of search would ignore. */
export function rejectIncompatibleFlags(options: object): void {
  const given: Readonly<Record<string, unknown>> = { ...options };
  const isSystem = given.system !== undefined;
  for (const [flag, hint] of Object.entries(NOT_DIFFERENTIAL)) {
    if (given.against !== undefined && given[flag] !== undefined)
      throw new UserError('--against cannot be combined with this flag', flagOf(flag), hint);
  }
  for (const flag of ['minChange', 'failOnFlaky']) {
    if (given[flag] !== undefined && given.against === undefined)
      throw new UserError(`${flagOf(flag)} needs --against`, undefined, 'add --against BUILD, or leave it out');
  }
  if (given.plan !== undefined && given.against === undefined)
    throw new UserError(
      '--plan needs --against',
      undefined,
      'add --against BUILD, or run one build with nemesis --plan',
    );
  if (given.program !== undefined && given.protocol !== undefined) {
    throw new UserError('--program cannot be combined with this flag', '--protocol', 'leave one of them out');
  }
  if (given.workload !== undefined && given.program === undefined && !isSystem) {
    throw new UserError(
      '--workload needs --program',
      String(given.workload),
      'add --program ./PROGRAM, or leave it out',
    );
  }
  const isJob = given.job !== undefined && !isSystem;
  const jobConflict = isJob ? NON_JOB_FLAGS.find((flag) => given[flag] !== undefined) : undefined;
  if (jobConflict !== undefined)
    throw new UserError('--job cannot be combined with this flag', `--${jobConflict}`, 'leave it out');
  const { kinds, excluded } = (given.faults ?? {}) as FaultSelection;
  if (given.upgradeTo !== undefined && excluded?.includes('rollout'))
    throw new UserError('--upgrade-to needs rollouts', '--faults -rollout', 'leave one of them out');
  const ofSystem = given.cluster === 'sim' ? SIMULATED_SYSTEM_KINDS : SAMPLED_KINDS;
  if (kinds !== undefined && given.program === undefined) checkKinds(kinds, isSystem ? ofSystem : SIMULATED_KINDS);
  const isSimulated = given.cluster === 'sim';
  const misplaced = (isSimulated ? REAL_ONLY_FLAGS : SIMULATOR_ONLY_FLAGS).find((flag) => given[flag] !== undefined);
  if (isSystem && misplaced !== undefined) {
    throw isSimulated
      ? new UserError('--cluster sim cannot be combined with this flag', flagOf(misplaced), 'leave one of them out')
      : new UserError('with --system, this flag needs --cluster sim', flagOf(misplaced), 'add that, or leave it out');
  }
  if (isSystem && !isSimulated && Number(given.parallel) > MAX_CLUSTERS) {
    throw new UserError('--parallel is too high for --system', String(given.parallel), `use at most ${MAX_CLUSTERS}`);
  }
  if (isSystem && given.profile === 'random') {
    throw new UserError('--profile random cannot be combined with --system', undefined, 'use quick or production');
  }
  const allowed = isJob ? ['image'] : [];
  const disallowed = isSystem ? PROTOCOL_ONLY_FLAGS : SYSTEM_ONLY_FLAGS.filter((flag) => !allowed.includes(flag));
  const conflict = disallowed.find((flag) => given[flag] !== undefined);
  if (conflict === undefined) return;
  if (!isSystem)
    throw new UserError('this flag needs --system', flagOf(conflict), 'add --system NAME, or leave it out');
  throw new UserError('--system cannot be combined with this flag', `--${conflict}`, 'leave one of them out');
}

/** Returns the flags whose values a search of a service may choose for each trial. */
export const omittedFlags = (flags: SystemSearchFlags) =>
  (['members', 'time', 'profile'] as const).filter((flag) => flags[flag] === undefined);
