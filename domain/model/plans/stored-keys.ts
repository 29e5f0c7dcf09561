/**
 * Keys that a real system gets before the run, that no client touches again, and that the final reads look for. The
 * workload overwrites its own keys, which would erase the evidence of a loss.
 */
import type { Data } from '../../../impl/protocol.ts';
import type { Plan } from '../plan.ts';

/** The number of write-once keys, and of those of `--preload`. */
export interface StoredKeyCounts {
  readonly writeOnce: number;
  readonly preload: number;
}

/** The field `stored` of a member's final view. It returned the written value for each key that is not listed. */
export interface StoredKeysReport extends StoredKeyCounts {
  /** What it returned instead. */
  readonly wrong: { readonly [key: string]: Data };
  readonly unread: readonly string[];
}

export const writeOnceKey = (index: number): string => `once${index}`;
export const preloadKey = (index: number): string => `preload${index}`;
/** Unlike all others, such a key lacks the run's prefix. */
export const isPreloadKey = (key: string): boolean => key.startsWith('preload');

export const storedKeyNames = ({ writeOnce, preload }: StoredKeyCounts): string[] => [
  ...Array.from({ length: writeOnce }, (_, index) => writeOnceKey(index)),
  ...Array.from({ length: preload }, (_, index) => preloadKey(index)),
];

export const plannedStoredKeys = ({ systemData, preload }: Pick<Plan, 'systemData' | 'preload'>): StoredKeyCounts => ({
  writeOnce: systemData?.writeOnceKeys ?? 0,
  preload: preload?.keys ?? 0,
});

export const hasStoredKeys = ({ writeOnce, preload }: StoredKeyCounts): boolean => writeOnce + preload > 0;

/** Returns how long a member may take to read them. What it has not read by then counts as unread. */
export const readBudgetMs = (counts: StoredKeyCounts): number =>
  hasStoredKeys(counts) ? 10_000 + 5 * (counts.writeOnce + counts.preload) : 0;
