/** What the driver, the facts and the checkers share about the broadcasts of a real system. */
import type { AnyDeclaration } from '../../../impl/protocol.ts';

/** The origin of a delivered value that nobody published. */
export const UNKNOWN_ORIGIN = '?';

export const BROADCAST_WORKLOADS: readonly string[] = ['broadcast', 'reliable-broadcast'];

/** The history of such a system also has what its members replay or rewrite. */
export const claimsTotalOrder = ({ claims }: Pick<AnyDeclaration, 'claims'>): boolean =>
  claims.some(({ property }) => property === 'total-order');
