import type { Declared } from './core.ts';

/** How workloads and probes may use the system. */
export interface ClientLoadCapability<Settings>
  extends Declared<
    Settings,
    'usualWorkloads' | 'hasKeyPerMember' | 'endsWithAll' | 'probing' | 'sharedState' | 'messageLimit'
  > {
  /** Set if a member answers reads from its own copy, so that they cause no traffic between members. */
  readonly hasLocalReads?: true | undefined;
}
