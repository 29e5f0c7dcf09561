/** The names of the metrics of traffic between regions. */
export const CROSS_REGION = {
  bytes: 'cross_region_bytes_per_member_second',
  wireBytes: 'cross_region_wire_bytes_per_member_second',
  fraction: 'cross_region_fraction',
} as const;
