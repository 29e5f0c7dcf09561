/** Finds divergence in the versions that the members of a replicated map report. Times are in ns. */

import type { CheckContext } from '../../../domain/facts/checker.ts';
import type { Apply, RegisterHistory } from '../../../domain/facts/writes.ts';
import type { HistoryLine, MemberLine } from '../../../domain/model/history.ts';
import { countBefore } from '../../../impl/primitives/search-sorted.ts';
import type { Data } from '../../../impl/protocol.ts';
import { seconds } from '../../../util/format.ts';
import type { RecoveryGroup } from '../common/recovery-intervals.ts';
import { type Lag, type LagFinder, partsWithin } from './lag.ts';

interface KeyVersions {
  /** What each member applied last. */
  readonly held: Map<string, Apply>;
  /** Each version that was the newest among the running members, in order. Undefined after those have changed. */
  newest: Apply[] | undefined;
}

interface MissedVersion {
  readonly member: string;
  readonly newer: Apply;
  readonly from: number;
  readonly until: number;
}

export class OldVersions implements LagFinder {
  readonly lineKinds = ['apply', 'member', 'phase'] as const;
  readonly #context: CheckContext;
  readonly #history: RegisterHistory;
  readonly #minNs: number;
  readonly #keys = new Map<string, KeyVersions>();
  /** The `up` line of each running member. */
  readonly #running = new Map<string, MemberLine>();
  #changedAt = 0;
  readonly #missed: MissedVersion[] = [];

  /** Lags up to `minNs` are not kept. */
  constructor(context: CheckContext, history: RegisterHistory, minNs: number) {
    this.#context = context;
    this.#history = history;
    this.#minNs = minNs;
  }

  line(line: HistoryLine): void {
    if (line.type === 'phase' && line.phase === 'heal') this.#endPeriod(line.time);
    else if (line.type === 'observe' && line.kind === 'apply') this.#apply(line);
    else if (line.type === 'member' && ['up', 'crash', 'stop', 'leave', 'terminate'].includes(line.event)) {
      this.#endPeriod(line.time);
      if (line.event !== 'up') this.#running.delete(line.member);
      else if (!this.#history.byzantineMembers.has(line.member)) this.#running.set(line.member, line);
    }
  }

  within({ intervals, exempt }: RecoveryGroup): Lag[] {
    if (this.#missed.length === 0 || !this.#isReported()) return [];
    const { timeline } = this.#context;
    return this.#missed.flatMap(({ member, newer, ...missed }) => {
      if (exempt.includes(member) || exempt.includes(newer.member)) return [];
      const describe: Lag['describe'] = () => [
        `${member} lacked version ${newer.version} of ${newer.key}, which ${newer.member} had applied at ${seconds(newer.time)}`,
        [newer as Data],
      ];
      return partsWithin(intervals, missed.from, missed.until)
        .filter(([from]) => [member, newer.member].every((name) => timeline.ranThroughout(name, from, from)))
        .map(([from, until]) => ({ from, until, isData: true, describe }));
    });
  }

  #apply(line: Apply): void {
    if (line.channel !== this.#history.channel.name) return;
    const key = this.#keys.getOrInsertComputed(line.key, () => ({ held: new Map(), newest: undefined }));
    const isRunning = this.#running.get(line.member)?.life === line.life;
    if (isRunning) this.#record(key, line.member, line.time);
    const before = key.held.get(line.member);
    key.held.set(line.member, line);
    // A member goes back to an older version once its tombstone has expired.
    if (before?.life === line.life && line.version < before.version) key.newest = undefined;
    else if (isRunning && line.version > (key.newest?.at(-1)?.version ?? '')) key.newest?.push(line);
  }

  /** Ends a period in which the same members ran. */
  #endPeriod(time: number): void {
    const members = time - this.#changedAt > this.#minNs ? [...this.#running.keys()] : [];
    for (const key of this.#keys.values()) {
      for (const member of members) this.#record(key, member, time);
      key.newest = undefined;
    }
    this.#changedAt = time;
  }

  /** Records for how long the member's version has been outdated. */
  #record(key: KeyVersions, member: string, time: number): void {
    key.newest ??= this.#newestOf(key);
    const { newest, held } = key;
    const own = held.get(member)?.life === this.#running.get(member)?.life ? held.get(member) : undefined;
    const index = countBefore(newest.length, (at) => (newest[at]?.version ?? '') <= (own?.version ?? ''));
    const newer = newest[index];
    const from = Math.max(this.#changedAt, newer?.time ?? time);
    if (newer === undefined || time - from <= this.#minNs) return;
    // A member without a value needs no tombstone.
    const deletion = own === undefined || own.deleted ? newest.slice(index).find(({ deleted }) => deleted) : undefined;
    const until = deletion?.time ?? time;
    if (until - from > this.#minNs) this.#missed.push({ member, newer, from, until });
  }

  /** What a member applied before a restart may not have been stored, so it obliges nobody. */
  #newestOf({ held }: KeyVersions): Apply[] {
    return [...held.values()]
      .filter(({ member, time }) => time >= (this.#running.get(member)?.time ?? Infinity))
      .sort((a, b) => (a.version === b.version ? b.time - a.time : a.version < b.version ? -1 : 1))
      .slice(-1);
  }

  /** Whether members report what they apply. They do not if a final view has a write that its member never reported. */
  #isReported(): boolean {
    const { log, remoteApplies } = this.#history;
    const isComplete = log.replicas.every(({ final }, member) =>
      [...this.#keys.keys()]
        .map((key) => final.get(log.keys.find(key)))
        .every((version) => version < 0 || log.holders.has(version, member)),
    );
    return isComplete && remoteApplies > 0;
  }
}
