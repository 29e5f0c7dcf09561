/**
 * Signed entries of a replicated map. The writer signs key, version and value, and the signature travels with the entry, so a member that
 * relays it can neither alter it nor attribute another one to that writer. Every member may still write any key in its own name.
 */
import type { Signer } from '../protocol.ts';
import { parseVersion } from './hybrid-clock.ts';
import type { MapEntry } from './versioned-map.ts';

const payloadOf = ({ key, version, value }: MapEntry): string => JSON.stringify(['entry', key, version, value]);

export function signEntry(entry: MapEntry, signer: Signer | undefined): MapEntry {
  return { ...entry, signature: signer?.sign(payloadOf(entry)) };
}

/** Returns whether the entry has the signature of the writer that its version names. */
export function isSignedByWriter(entry: MapEntry, signer: Signer | undefined): boolean {
  const writer = parseVersion(entry.version)?.writer;
  if (writer === undefined || entry.signature === undefined) return false;
  return signer?.verify(writer, payloadOf(entry), entry.signature) === true;
}
