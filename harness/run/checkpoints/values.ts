/** The values that checkpoints write and look for. */
import type { Data } from '../../../impl/protocol.ts';
import type { Version } from '../../../nemesis/contract/nemesis.ts';

export interface Side {
  readonly name: string;
  /** Undefined in a run without an upgrade. */
  readonly version: Version | undefined;
}

/** An acknowledged write, delete, addition to a set, or broadcast. */
export interface Written {
  readonly channel: string;
  readonly f: 'write' | 'add' | 'broadcast';
  readonly key?: string | undefined;
  /** Null for a deleted key. */
  readonly value: Data;
  /** Undefined for a key that was stored before the run. */
  readonly writer?: Side;
}

/** One value that one member should have. */
export interface Lookup {
  readonly written: Written;
  readonly reader: Side;
  isFound: boolean;
}

export const isBroadcast = ({ written }: Lookup): boolean => written.f === 'broadcast';
export const isMissing = ({ isFound }: Lookup): boolean => !isFound;

/** Identifies one kind of value on its way from one member to another. */
export const routeOf = ({ written: { channel, f, writer }, reader }: Lookup): string =>
  `${channel} ${f} ${writer?.name} ${reader.name}`;
