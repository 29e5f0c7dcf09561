/** Records the requests, starts and exits of a real system's Byzantine members and their copies. */

import { NS_PER_MS } from '../../util/time-units.ts';
import type { HistoryLine, InvokeLine } from '../model/history.ts';
import type { PlanWithoutOps } from '../model/plan.ts';
import { copiedMembers } from '../model/plans/copied-members.ts';
import { nonMembersOf } from '../model/plans/non-members.ts';
import { describeExitReason, parseExitReason } from '../model/recorded/exit-reason.ts';
import type { ProcessOutcome } from '../model/verdict.ts';
import { isMutation } from '../model/workload.ts';

export const processOf = ({ member, copy }: InvokeLine): string => copy ?? member;

export class CopyLog {
  /** By process: the ids of its writes and broadcasts. */
  readonly sent: ReadonlyMap<string, number[]>;
  readonly exits = new Map<string, ProcessOutcome['exit']>();
  readonly upAtMs = new Map<string, number>();
  readonly #byzantine: ReadonlySet<string>;

  constructor(plan: PlanWithoutOps) {
    const copies = nonMembersOf(plan).filter(({ original }) => original !== undefined);
    this.#byzantine = new Set([...copiedMembers(plan), ...copies.map(({ name }) => name)]);
    this.sent = new Map([...plan.members, ...copies].map(({ name }) => [name, []]));
  }

  line(line: HistoryLine): void {
    if (line.type === 'invoke' && isMutation(line.f)) this.sent.get(processOf(line))?.push(line.op);
    if (line.type === 'non-member' && line.event === 'up')
      this.upAtMs.getOrInsertComputed(line.name, () => line.time / NS_PER_MS);
    if ((line.type !== 'member' && line.type !== 'non-member') || line.event !== 'crash') return;
    const name = line.type === 'member' ? line.member : line.name;
    const { isUnexpected, cause } = parseExitReason(line.reason);
    if (!this.#byzantine.has(name) || (line.type === 'member' && !isUnexpected && cause !== 'downed')) return;
    this.exits.set(name, { atMs: line.time / NS_PER_MS, reason: describeExitReason(line.reason ?? 'reason unknown') });
  }
}
