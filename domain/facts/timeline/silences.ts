/** Tracks processes that run but do not respond, and records in their uptime intervals what follows from that. */

import type { MemberLine, ProcessLine } from '../../model/history.ts';
import type { UptimesByMember } from './uptimes.ts';

/** A real system's process that runs, but does not respond. */
export interface Silence {
  readonly life: number;
  /** When it was launched or, with `wasUp`, when it stopped responding. */
  readonly since: number;
  readonly wasUp: boolean;
}

export interface EndedSilence extends Silence {
  /** When the process responded again, or exited. */
  readonly until: number;
}

/** Returns the last of a member's ended silences that overlaps [from, until]. */
export const silenceWithin = (
  { endedSilences }: { readonly endedSilences: ReadonlyMap<string, readonly EndedSilence[]> },
  member: string,
  from: number,
  until: number,
): EndedSilence | undefined => endedSilences.get(member)?.findLast((one) => one.since <= until && one.until > from);

export class SilenceLog {
  readonly silences = new Map<string, Silence>();
  /** By member. A start that ended with a first response is left out. */
  readonly ended = new Map<string, EndedSilence[]>();
  readonly #actualUptimes: UptimesByMember;

  constructor(actualUptimes: UptimesByMember) {
    this.#actualUptimes = actualUptimes;
  }

  process(line: ProcessLine): void {
    const { member, life, time } = line;
    if (line.event === 'responsive') this.#close(member, time);
    // An exit may be noticed late, and is then sorted before this line.
    else if (line.event === 'unresponsive' && this.#actualUptimes.get(member)?.at(-1)?.endedBy === 'running')
      this.silences.set(member, { life, since: line.since, wasUp: true });
    else if (line.event === 'start') {
      this.silences.set(member, { life, since: time, wasUp: false });
      Object.assign(this.#actualUptimes.get(member)?.at(-1) ?? {}, { relaunchedAt: time });
    }
  }

  /** Ends a silence when the process comes up or exits. A process that is stopped with the run stays silent. */
  member({ member, event, time }: MemberLine, finalAt: number | undefined): void {
    const silence = this.silences.get(member);
    if (silence === undefined || (event !== 'up' && event !== 'crash' && event !== 'stop')) return;
    if (event === 'stop' && silence.since < (finalAt ?? -Infinity)) return;
    if (event === 'up') return void this.silences.delete(member);
    this.#close(member, time);
    if (!silence.wasUp) Object.assign(this.#actualUptimes.get(member)?.at(-1) ?? {}, { relaunchedAt: undefined });
  }

  #close(member: string, until: number): void {
    const silence = this.silences.get(member);
    if (silence !== undefined) this.ended.getOrInsertComputed(member, () => []).push({ ...silence, until });
    this.silences.delete(member);
  }

  /** A process that stopped responding permanently counts as paused, so that marking it dead is no false positive. */
  end(until: number): void {
    for (const [member, { since, wasUp }] of this.silences) {
      const pauses = wasUp ? this.#actualUptimes.get(member)?.at(-1)?.pauses : undefined;
      const from = Math.max(since, pauses?.at(-1)?.until ?? 0);
      if (from < until) pauses?.push({ from, until });
    }
  }
}
