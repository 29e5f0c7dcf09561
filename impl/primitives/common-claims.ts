/** Claims shared by several protocols. */
import type { PropertyName } from '../property-name.ts';
import type { Claim } from '../protocol.ts';

/** Returns a claim that a property always holds. */
export function guaranteed<Settings>(
  property: PropertyName,
  details: Omit<Claim<Settings>, 'property' | 'strength'>,
): Claim<Settings> {
  return { property, strength: 'guaranteed', ...details };
}

/** Claims of replicated maps. */
export const NO_PHANTOM_VALUES = {
  property: 'phantom-values',
  strength: 'guaranteed',
  statement: 'Every value that is read was written by a client.',
  source: 'hearsay',
} as const;

export const MONOTONIC_VERSIONS = {
  property: 'version-order',
  strength: 'guaranteed',
  statement: "Within a life, a member's version of a key never decreases, even across restarts with state.",
  source: 'hearsay',
} as const;

export const DELIVERED_ONCE = {
  property: 'delivery',
  strength: 'guaranteed',
  statement:
    'Nothing is delivered twice in one life, even across restarts with state, and nothing that was not broadcast.',
  source: 'hearsay',
} as const;

/** Claims of SWIM-style membership protocols. */
export const PARTITIONS_MERGE = {
  property: 'convergence',
  strength: 'guaranteed',
  statement:
    'After the heal all correct members list the same members as alive, after any loss, partitions, crashes, restarts ' +
    'or false positives, on both sides of a partition.',
} as const;

export const SUSPECTS_REFUTE = {
  property: 'refutation',
  strength: 'guaranteed',
  statement:
    'A live, reachable member that is suspected or marked dead refutes it in bounded time, and is not marked dead at the ' +
    'end. Only a member itself raises its incarnation, and only when it was suspected or marked dead. Within the life of an ' +
    'observer, its view of a member only advances in the order (life, incarnation, status), even across restarts with ' +
    'state.',
} as const;
