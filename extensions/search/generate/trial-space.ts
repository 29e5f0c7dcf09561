/** What a search in the simulator samples, as explore.json stores it. */

import type { ScopedExpectation } from '../../../domain/model/results/expectation.ts';
import type { Api } from '../../../domain/model/systems/api.ts';
import type { SettingOverride } from '../../../harness/plan/plan-request.ts';
import type { ProgramSpace } from './program-space.ts';

/** The space that trials are sampled from. The same space and seed yield the same plan. */
export interface TrialSpace {
  readonly protocols: readonly string[];
  /** Inclusive range of the number of members. */
  readonly nodes: readonly [number, number];
  /** Inclusive range of the load's duration. */
  readonly timeMs: readonly [number, number];
  /**
   * `quick`: the settings of `--profile quick`; `drawn`: the same, with some changed at random; `production`: the
   * defaults.
   */
  readonly settings: 'quick' | 'drawn' | 'production';
  /** The flags that the user left out. Some trials of a service then go beyond `nodes`, `timeMs` or `settings`. */
  readonly omitted?: readonly ('members' | 'time' | 'profile')[] | undefined;
  /** For protocols and systems: settings that all trials have. */
  readonly overrides?: readonly SettingOverride[] | undefined;
  /** Rate of each workload, over all members. If undefined, the workload's default rate or a random one. */
  readonly ratePerSecond?: number | undefined;
  /** Some trials have a deployment, although `faults` names none. */
  readonly deploys?: true | undefined;
  /** For protocols: the fault kinds to sample. Defaults to all. If it has a kind of deployment, every trial has one. */
  readonly faults?: readonly string[] | undefined;
  /** Fault kinds that no trial has. The others are sampled as by default. */
  readonly excludedFaults?: readonly string[] | undefined;
  /** For a Go protocol: the directory or MODULE@VERSION that members run, if not the declared one. */
  readonly binary?: string | undefined;
  /** For a Go protocol: the build that a rollout in every trial moves to. */
  readonly upgradeTo?: string | undefined;
  /** Set if the subject is a user's program. Otherwise trials use all workloads that the protocols support. */
  readonly program?: ProgramSpace | undefined;
  /**
   * Set if the subject is a system. Its plans then come from `generateSystemPlan`, and `timeMs` is their phase of
   * random faults.
   */
  readonly system?: SearchedSystem | undefined;
  /** What the subject's glue or adapter declares. */
  readonly api?: Api | undefined;
  /** The failures that the search goes past. They do not change its plans. */
  readonly expect?: readonly ScopedExpectation[] | undefined;
}

/** The flags that select a system, as they were given. */
export interface SearchedSystem {
  readonly system: string;
  readonly binary?: string | undefined;
  readonly strict?: true | undefined;
  readonly upgradeTo?: readonly string[] | undefined;
}
