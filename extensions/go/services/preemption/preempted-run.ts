/** What the preempted processes of a run share. */

import type { ProgramRunContext } from '../../../../harness/clusters/sim/program-environment.ts';
import { type PreemptFault, preempts } from '../../../../nemesis/preempt.ts';
import { CallSites } from './call-sites.ts';

/** Locks are tracked for this long after a fault and its delays. */
const LINGER_MS = 3000;

export class PreemptedRun {
  readonly sites = new CallSites();
  readonly #env: ProgramRunContext;
  readonly #boots = new Map<string, number>();
  /** By fault. The plan's times would not do, because a system's run begins after a warm-up. */
  readonly #lastActiveNs = new Map<string, number>();

  constructor(env: ProgramRunContext) {
    this.#env = env;
  }

  nameNextProcess(member: string): string {
    const boot = (this.#boots.get(member) ?? 0) + 1;
    this.#boots.set(member, boot);
    return `${member}/${boot}`;
  }

  /** Counts a point that a goroutine reached during the fault. */
  count({ id }: PreemptFault, isPreempted: boolean): void {
    this.#env.faultEffects.count(id, isPreempted);
    this.#lastActiveNs.set(id, this.#env.now());
  }

  /** Whether a fault of the member is still to come, active, or just over. */
  needsPoints(member: string): boolean {
    const env = this.#env;
    const isDue = ({ id, stallMs }: PreemptFault): boolean =>
      env.now() < (this.#lastActiveNs.get(id) ?? Number.POSITIVE_INFINITY) + (stallMs + LINGER_MS) * 1e6;
    return (
      env.activeFaults.some((fault) => preempts(fault, member)) ||
      env.plan.faults.some((fault) => preempts(fault, member) && isDue(fault))
    );
  }
}
