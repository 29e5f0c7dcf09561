/** The kernel's table of ARP entries, which all network namespaces of a machine share. */

export const FULL_TABLE = "the kernel's neighbour table was full, so packets may have been lost";

export const FULL_TABLE_HINT = "raise net.ipv4.neigh.default.gc_thresh3 on the engine's host";
