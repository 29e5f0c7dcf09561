/** Multicast that a real system sent, and that the run's network did not carry. */
import { plural } from '../../../util/format.ts';

/** The number of datagrams by destination, such as `239.255.77.1:7000`. */
export type DroppedMulticast = { readonly [destination: string]: number };

const MAX_NAMED = 2;

export const MULTICAST_HINT =
  'if the service needs multicast, use netns or Docker on a kernel with nft_dup_ipv4, or configure unicast peers';

export function describeMulticast(dropped: DroppedMulticast): string {
  const counts = Object.entries(dropped).sort(([, a], [, b]) => b - a);
  const total = counts.reduce((sum, [, count]) => sum + count, 0);
  const named = counts.slice(0, MAX_NAMED).map(([destination]) => destination);
  const destinations = `${named.join(', ')}${counts.length > MAX_NAMED ? ' and others' : ''}`;
  return `this network carries no multicast, and dropped ${plural(total, 'datagram')} to ${destinations}`;
}
