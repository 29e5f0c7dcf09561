/** Carries out the changes that the fault schedule decides: on the network, on discovery and on the members. */

import { delayedBy } from '../../domain/facts/timeline/fault-windows.ts';
import type { Declarations } from '../../domain/model/claims/channel-claims.ts';
import type { Observation } from '../../impl/protocol.ts';
import { isDiscovery } from '../../nemesis/discovery.ts';
import { asInjected, drainMs, type PlannedFault, processOf } from '../../nemesis/registry.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import { DiscoveryPublisher } from './discovery-publisher.ts';
import { FaultSchedule } from './fault-schedule.ts';
import type { ReactionTimes } from './reaction-times.ts';
import { Reactions } from './reactions.ts';
import { RoleHolders } from './role-holders.ts';
import type { RunState } from './run-state.ts';
import { UndecidedCrashes } from './undecided-crashes.ts';

type Faults = readonly PlannedFault[];

export class FaultInjector {
  readonly schedule: FaultSchedule;
  readonly #run: RunState;
  readonly #discovery: DiscoveryPublisher;
  readonly roles: RoleHolders;
  readonly reactions: Reactions;
  readonly #crashes: UndecidedCrashes;
  /** Until when the faults that have ended may have kept each member from running, in ns. */
  readonly #delayedUntil = new Map<string, number>();

  /** `onInjected` is called after each change, with the faults that it started. */
  constructor(run: RunState, protocols: Declarations, onInjected: (started: Faults) => void, times?: ReactionTimes) {
    const { plan, record, members } = run;
    this.#run = run;
    this.roles = new RoleHolders(plan);
    this.reactions = new Reactions(run, times);
    this.#discovery = new DiscoveryPublisher(members);
    this.#crashes = new UndecidedCrashes(plan, protocols);
    this.schedule = new FaultSchedule({
      plan,
      record,
      members,
      active: run.activeFaults,
      roleHolders: this.roles,
      stalls: run.stalls,
      isOpen: () => run.phase === 'load',
      isUndecided: (crash) => this.#crashes.isUndecided(crash, members.namesIn('up')),
      release: (fault) => run.dependencies.release(fault),
      apply: (expiring, starting) => {
        this.#apply(expiring, starting);
        onInjected(starting);
      },
    });
  }

  /** Ends the active faults that match. */
  remove(matches: (fault: PlannedFault) => boolean): void {
    this.schedule.change([...this.#run.activeFaults.values()].filter(matches), []);
  }

  /** Records the end of the faults that outlasted the heal. The cluster removes them as it shuts down. */
  endAll(): void {
    const run = this.#run;
    const stillActive = [...run.activeFaults.values()];
    for (const { id, type } of stillActive)
      run.record({ type: 'fault', time: run.now(), fault: id, kind: type, event: 'end' });
    run.activeFaults.clear();
    // Resume paused processes so that they can write their last lines.
    for (const fault of stillActive) if (processOf(fault)?.action === 'pause') run.members.endFault(fault);
  }

  /** Tells the cluster what a lookup of seeds returns now. */
  publishDiscovery(): void {
    this.#discovery.publish(this.#run.cluster);
  }

  memberDown(member: string): void {
    this.publishDiscovery();
    this.roles.down(member);
    this.reactions.memberDown(member);
    this.#crashes.down(member);
  }

  observe(member: string, channel: string, observation: Observation): void {
    this.roles.observe(member, channel, observation);
    this.reactions.observe(member, observation);
    this.#crashes.observe(member, observation);
  }

  /** Whether a fault may have kept the member from running at some time since then. */
  hasDelayed(member: string, sinceNs: number): boolean {
    if (sinceNs <= (this.#delayedUntil.get(member) ?? -1)) return true;
    return [...this.#run.activeFaults.values()].some((fault) => delayedBy(fault).includes(member));
  }

  #apply(expiring: Faults, starting: Faults): void {
    const { cluster, activeFaults, members, copies, dependencies } = this.#run;
    this.reactions.changeFaults(expiring, starting);
    for (const fault of expiring) {
      const untilNs = this.#run.now() + drainMs(fault) * NS_PER_MS;
      for (const member of delayedBy(fault))
        this.#delayedUntil.set(member, Math.max(untilNs, this.#delayedUntil.get(member) ?? 0));
    }
    if (asInjected([...expiring, ...starting]).some(isClusterFault))
      cluster?.setFaults(asInjected([...activeFaults.values()]).filter(isClusterFault));
    for (const fault of starting) dependencies.start(fault);
    for (const fault of expiring) dependencies.release(fault);
    copies.changeFaults(expiring, starting);
    this.#discovery.changeFaults(expiring, starting);
    this.publishDiscovery();
    // Apply starts before ends, so that a member does not run between two consecutive pauses.
    for (const fault of starting) members.startFault(fault);
    for (const fault of expiring) members.endFault(fault);
    this.publishDiscovery();
  }
}

/** Whether `cluster.setFaults` applies the fault. Process faults and discovery have calls of their own. */
function isClusterFault(fault: PlannedFault): boolean {
  return processOf(fault) === undefined && !isDiscovery(fault);
}
