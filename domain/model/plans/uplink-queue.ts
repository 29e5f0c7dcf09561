/** How busy an uplink is, wherever hearsay models one. */

import { ETHERNET_HEADER_BYTES } from '../../../nemesis/contract/uplinks.ts';
import { HEADER_BYTES, segmentsOf } from '../recorded/packet-headers.ts';

/** An uplink counts as full if it is busy for this fraction of an interval. TCP rarely uses all of it. */
export const FULL_UPLINK = 0.9;

/** Returns how long an uplink needs for a message with its headers, in ms. */
export function transmissionMs(bytes: number, transport: 'udp' | 'tcp', bitsPerSecond: number): number {
  return ((bytes + segmentsOf(bytes) * (HEADER_BYTES[transport] + ETHERNET_HEADER_BYTES)) * 8000) / bitsPerSecond;
}
