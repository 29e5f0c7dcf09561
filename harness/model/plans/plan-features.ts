/**
 * What older plans lack. A stored plan must replay to the same history and verdict, so a change to what runs do or
 * check applies only to plans that have its switch. The planner sets a switch wherever it makes a difference.
 *
 * Only this file reads the switches. Other code asks for a feature, and knows nothing of releases.
 */

/** Released fields of a plan file. `FEATURES` says what each turns on. */
export const SWITCHES = [
  'tracksRetention',
  'tracksLimits',
  'followsLinux',
  'tracksReadiness',
  'tracksProcesses',
  'checksRefutation',
  'checksRecoveries',
] as const;

type Switch = (typeof SWITCHES)[number];

export type PlanSwitches = { readonly [Name in Switch]?: true | undefined };

/** Likewise, in the plan's `closing`. */
export interface ClosingSwitches {
  readonly awaitsCompleteEpoch?: true | undefined;
  readonly hasFinalBroadcasts?: true | undefined;
}

type Switched = PlanSwitches & { readonly closing?: ClosingSwitches };

const FEATURES = {
  /** The run records when a protocol forgets a member, and waits for that. */
  'forgotten-members': (plan) => plan.tracksRetention,
  /** The run records how close members came to each limit, such as an MTU. */
  'limit-peaks': (plan) => plan.tracksLimits,
  /** A simulated Go service has Linux's file system, page cache and congestion control. */
  'simulated-linux': (plan) => plan.followsLinux,
  /** Resolvers have their default timeout. */
  'resolver-timeout': (plan) => plan.followsLinux,
  /** A process can lose its readiness, which holds up a deployment. */
  'revocable-readiness': (plan) => plan.tracksReadiness,
  /** The run records the lifecycle of a real system's processes, and checks that they respond. */
  'process-lifecycle': (plan) => plan.tracksProcesses,
  /** After a fault, the run waits until a real system serves clients and all keys can be read. */
  'service-recovery': (plan) => plan.tracksProcesses,
  /** A real system that claims convergence also claims refutation. */
  'implied-refutation': (plan) => plan.checksRefutation,
  /** The subject must also recover between faults, within the bounds that the earlier faults allow. */
  'recovery-between-faults': (plan) => plan.checksRecoveries,
  /** A crash or an exemption excuses nothing that happened before it. */
  'checks-before-exemptions': (plan) => plan.checksRecoveries,
  /** Most repetitions of a fault must have an effect, and not only one. */
  'effect-of-repetitions': (plan) => plan.checksRecoveries,
  /** The run waits for an epoch of aggregation whose estimates can be checked, and not for any after the heal. */
  'complete-epoch': (plan) => plan.closing?.awaitsCompleteEpoch,
  /** After the final reads, protocols that claim `coverage` get more broadcasts, which no fault affects. */
  'final-broadcasts': (plan) => plan.closing?.hasFinalBroadcasts,
} satisfies Record<string, (plan: Switched) => true | undefined>;

export const hasFeature = (plan: Switched, feature: keyof typeof FEATURES): boolean => FEATURES[feature](plan) === true;

/** These add checks and no measurement, so runs with and without them belong to the same experiment. */
export const CHECK_SWITCHES: readonly Switch[] = ['checksRefutation', 'checksRecoveries'];
/** These are all that the runs in a capacity directory of version 1 can differ in. */
export const CAPACITY_SWITCHES: readonly Switch[] = ['tracksProcesses'];

export const withoutSwitches = <P extends PlanSwitches>(plan: P, names: readonly Switch[]): P => ({
  ...plan,
  ...Object.fromEntries(names.map((name) => [name, undefined])),
});

/** Returns the plan as the release that stored `planText` would have made it, as far as these switches go. */
export const withStoredSwitches = <P extends PlanSwitches>(plan: P, names: readonly Switch[], planText: string): P =>
  withoutSwitches(
    plan,
    names.filter((name) => !planText.includes(`"${name}"`)),
  );
