/**
 * Finds committed log offsets that regressed. Offsets may be local to a node, so each node is compared only with its
 * own responses.
 */

import type { Violations } from '../../../domain/facts/violations.ts';
import type { StoredOffset } from '../../../domain/model/recorded/log-offsets.ts';
import type { Data } from '../../../impl/protocol.ts';
import { formatTimestamp } from '../../../util/format.ts';
import type { ClientOperation } from './client-operation.ts';

/** An offset that a node is known to have committed: from a commit, or from a `list-committed` response. */
interface OffsetObservation {
  readonly operation: ClientOperation;
  readonly offset: bigint;
  readonly end: number;
}

type OffsetsByLog = { readonly [key: string]: StoredOffset } | null;

export function findOffsetRegressions(operations: readonly ClientOperation[], violations: Violations): void {
  const observations = new Map<string, OffsetObservation[]>();
  const commits = new Map<string, OffsetObservation[]>();
  for (const operation of operations) {
    const { invoked, ended } = operation;
    if (ended === undefined || ended.type === 'fail') continue;
    const { asked: requested, offsets } = (ended.value ?? {}) as {
      readonly asked?: OffsetsByLog;
      readonly offsets?: OffsetsByLog;
    };
    if (invoked.f === 'commit') {
      const end = ended.type === 'ok' ? ended.time : Number.POSITIVE_INFINITY;
      for (const [key, stored] of Object.entries(requested ?? {})) {
        const offset = BigInt(stored);
        commits.getOrInsertComputed(key, () => []).push({ operation, offset, end });
        observations.getOrInsertComputed(`${invoked.member} ${key}`, () => []).push({ operation, offset, end });
      }
    } else if (invoked.f === 'list-committed' && ended.type === 'ok') {
      for (const key of invoked.value as readonly string[]) {
        const memberKey = `${invoked.member} ${key}`;
        // A consumer that finds no offset starts at the first message, as if 0 had been committed.
        const offset = BigInt(offsets?.[key] ?? 0);
        let highest: OffsetObservation | undefined;
        for (const earlier of observations.get(memberKey) ?? []) {
          if (earlier.end <= invoked.time && earlier.offset > (highest?.offset ?? -1)) highest = earlier;
        }
        observations.getOrInsertComputed(memberKey, () => []).push({ operation, offset, end: ended.time });
        if (highest === undefined || offset >= highest.offset) continue;
        // A restarted consumer may legitimately commit a lower offset.
        const isReplaced = (commits.get(key) ?? []).some(
          (commit) => commit.offset < highest.offset && commit.end > highest.operation.invoked.time,
        );
        if (isReplaced) continue;
        const reported = offsets?.[key] === undefined ? 'none' : String(offset);
        violations.add(
          'reverted',
          () =>
            `${invoked.member} reported at ${formatTimestamp(ended.time)} that ${reported} is the committed offset of log ${key}, but ${highest.offset} was committed by ${formatTimestamp(highest.end)}.`,
          () => [highest.operation.ended as unknown as Data, ended as unknown as Data],
        );
      }
    }
  }
}
