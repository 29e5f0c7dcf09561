/** What the members currently report, as far as steps choose victims and wait by it. */

import { copiedMembers } from '../../../domain/model/plans/copied-members.ts';
import type { MemberStatus, Observation } from '../../../impl/protocol.ts';
import { names } from '../../../util/format.ts';
import type { RunState } from '../run-state.ts';

export class ClusterWatch {
  readonly #run: RunState;
  /** By observer and subject, for the observer's current process. */
  readonly #statuses = new Map<string, Map<string, MemberStatus>>();
  readonly #restarted = new Set<string>();
  /** The members that another one has ever listed. */
  readonly #listed = new Set<string>();
  /** A protocol's Byzantine members. Those of a real system are correct again once their copies are gone. */
  readonly #byzantine: readonly string[];

  constructor(run: RunState) {
    this.#run = run;
    const copied = copiedMembers(run.plan);
    this.#byzantine = run.quiescence.context.conditions.byzantine.filter((name) => !copied.has(name));
  }

  observe(member: string, observation: Observation): void {
    if (observation.kind === 'status' || observation.kind === 'recall') {
      this.#statuses.getOrInsertComputed(member, () => new Map()).set(observation.subject, observation.status);
      if (observation.subject !== member) this.#listed.add(observation.subject);
    } else if (observation.kind === 'forget') this.#statuses.get(member)?.set(observation.subject, 'left');
  }

  down(member: string): void {
    this.#statuses.delete(member);
    this.#restarted.add(member);
  }

  /** The correct members that no fault keeps from running. */
  get expected(): string[] {
    const { members } = this.#run;
    return members.present.filter((name) => !members.isHeld(name) && !this.#byzantine.includes(name));
  }

  statusAt(observer: string, subject: string): MemberStatus | undefined {
    // In a cluster that starts formed, members report only changes.
    const initially = this.#run.plan.hasFormed && !this.#restarted.has(observer) ? 'alive' : undefined;
    return this.#statuses.get(observer)?.get(subject) ?? initially;
  }

  /** This and the following methods return what is still missing, or undefined if nothing is. */
  whyNotUp(members: readonly string[] = this.expected): string | undefined {
    const down = members.filter((name) => !this.#run.members.isUp(name));
    return down.length === 0 ? this.#whyEnding(members) : `${names(down)} had not started`;
  }

  whyNotReady(members: readonly string[]): string | undefined {
    const unready = members.filter((name) => !this.#run.members.hasPassed(name, 'ready'));
    return unready.length === 0 ? this.#whyEnding(members) : `${names(unready)} had not become ready`;
  }

  #whyEnding(members: readonly string[]): string | undefined {
    const { members: lives } = this.#run;
    const ending = members.filter((name) => lives.isEnding(name) && !lives.absent.has(name));
    return ending.length === 0 ? undefined : `${names(ending)} had not exited`;
  }

  /** Nobody can detect the failure of a member that nobody knew. */
  whyNeverListed(members: readonly string[]): string | undefined {
    const unknown = this.#run.plan.hasFormed ? [] : members.filter((name) => !this.#listed.has(name));
    return unknown.length === 0 ? undefined : `no member had ever listed ${names(unknown)}`;
  }

  whyUndetected(victims: readonly string[]): string | undefined {
    for (const observer of this.expected.filter((name) => !victims.includes(name))) {
      for (const victim of victims) {
        const status = this.statusAt(observer, victim);
        if (status === 'alive' || status === 'suspect') return `${observer} listed ${victim} as ${status}`;
      }
    }
    return undefined;
  }

  /** A view that lacks a running member differs from that member's own, which polls show. */
  whyViewsAreWrong(): string | undefined {
    const expected = new Set(this.expected);
    for (const observer of expected)
      for (const [subject, status] of this.#statuses.get(observer) ?? [])
        if (status !== 'alive' && subject !== observer && expected.has(subject))
          return `${observer} listed ${subject} as ${status}`;
    const others = this.#run.plan.members.filter(({ name }) => !expected.has(name) && !this.#byzantine.includes(name));
    return this.whyUndetected(others.map(({ name }) => name));
  }
}
