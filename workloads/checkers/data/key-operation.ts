/** An operation on one key, as the linearizability checks see it. */
import type { Data } from '../../../impl/protocol.ts';

export interface KeyOperation {
  readonly f: 'read' | 'write' | 'delete';
  /** The value written or read; null for an empty key. */
  readonly value: Data;
  readonly start: number;
  /** Infinity for an indeterminate operation. Operations whose intervals touch may be ordered either way. */
  readonly end: number;
  /** Marks the read half of a compare-and-set. The new value is a separate write operation. */
  readonly isCas?: true | undefined;
  /** On the write half of a compare-and-set: the value that it expected. */
  readonly replaces?: Data | undefined;
}
