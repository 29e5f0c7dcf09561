/** What an uplink is, in the kernel and wherever hearsay models one. */

/** The queue holds what the uplink sends in this time, and drops packets that arrive when it is full. */
export const UPLINK_QUEUE_MS = 1000;
/** The rate counts Ethernet frames, as tc does. */
export const ETHERNET_HEADER_BYTES = 14;

/** Returns the key under which a run's effects count the packets offered to a real system's uplink, and its drops. */
export const uplinkKeyOf = (member: string): string => `uplink:${member}`;
