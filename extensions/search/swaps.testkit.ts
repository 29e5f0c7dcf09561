/** Test support: puts a mutant in the place of its protocol. */
import type { AnyProtocol } from '../../impl/protocol.ts';

/** Returns the protocols with those named in `replacements` replaced. */
export function withSwaps(
  protocols: ReadonlyMap<string, AnyProtocol>,
  replacements: Readonly<Record<string, AnyProtocol>>,
): ReadonlyMap<string, AnyProtocol> {
  return new Map([...protocols, ...Object.entries(replacements)]);
}
