/** What an uplink is, in the kernel and wherever hearsay models one. */
import { HEADER_BYTES, segmentsOf } from '../recorded/packet-headers.ts';

/** The queue holds what the uplink sends in this time, and drops packets that arrive when it is full. */
export const UPLINK_QUEUE_MS = 1000;
/** The rate counts Ethernet frames, as tc does. */
export const ETHERNET_HEADER_BYTES = 14;
/** An uplink counts as full if it is busy for this fraction of an interval. TCP rarely uses all of it. */
export const FULL_UPLINK = 0.9;

/** Returns how long an uplink needs for a message with its headers, in ms. */
export function transmissionMs(bytes: number, transport: 'udp' | 'tcp', bitsPerSecond: number): number {
  return ((bytes + segmentsOf(bytes) * (HEADER_BYTES[transport] + ETHERNET_HEADER_BYTES)) * 8000) / bitsPerSecond;
}

/** Returns the key under which a run's effects count the packets offered to a real system's uplink, and its drops. */
export const uplinkKeyOf = (member: string): string => `uplink:${member}`;
