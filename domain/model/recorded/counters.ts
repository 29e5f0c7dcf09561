/**
 * Kernel packet counters of each member's network device during a run. They are stored in their own file, not in the
 * history.
 */

export const COUNTERS_FORMAT = 'hearsay-counters';
export const COUNTERS_VERSION = 1;

/** Ethernet, IPv4 (without options) and UDP headers, which the kernel counts on top of a datagram's payload. */
export const HEADER_BYTES = 14 + 20 + 8;

export interface Counter {
  readonly packets: number;
  /** Includes the Ethernet, IP and UDP or TCP headers. */
  readonly bytes: number;
}

export interface DeviceCounters {
  readonly sent: Counter;
  readonly received: Counter;
}

export interface MemberCounters extends DeviceCounters {
  readonly member: string;
}

export interface KernelCounters {
  readonly format: typeof COUNTERS_FORMAT;
  readonly version: typeof COUNTERS_VERSION;
  readonly members: readonly MemberCounters[];
}

export function kernelCounters(devices: ReadonlyMap<string, DeviceCounters>): KernelCounters {
  const members = [...devices].map(([member, { sent, received }]) => ({ member, sent, received }));
  return { format: COUNTERS_FORMAT, version: COUNTERS_VERSION, members };
}
