/**
 * The digest with which a member of a real system responds in a comparison. It is that of its view, with a suffix if its
 * data differs from what others returned in the round, or if it could read none of the keys.
 */
import type { Data } from '../../../impl/protocol.ts';
import { digestOf } from '../canonical-json.ts';

const UNREAD = 'unread';

export interface ComparedData {
  readonly differences: readonly Data[];
  readonly isUnread: boolean;
}

export function comparisonDigest(view: Data, { differences, isUnread }: ComparedData): string {
  const suffix = differences.length > 0 ? digestOf(differences) : isUnread && UNREAD;
  return suffix ? `${digestOf(view)}.${suffix}` : digestOf(view);
}

export function parseComparisonDigest(digest: string): { view: string; hasDifferences: boolean; isUnread: boolean } {
  const [view = '', suffix] = digest.split('.');
  return { view, hasDifferences: suffix !== undefined && suffix !== UNREAD, isUnread: suffix === UNREAD };
}
