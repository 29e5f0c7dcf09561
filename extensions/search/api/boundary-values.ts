/** Counts and sizes at which code tends to break. */
import type { Random } from '../../../impl/protocol.ts';

/** The ranges of length fields, and the usual sizes of buffers, queues and datagrams. */
const BOUNDARIES = [16, 32, 64, 128, 256, 512, 1024, 1400, 4096, 32_768, 65_536, 2 ** 20];
/** Headers and envelopes bring a limit forward by up to this much. */
const MAX_OVERHEAD = 128;

/** Returns an integer from `min` to `max`; `min` if there is no other. */
export function sampleBoundaryValue(min: number, max: number, random: Random): number {
  if (max <= min) return min;
  const boundaries = [...BOUNDARIES.filter((value) => value < max), max];
  const boundary = boundaries[random.int(boundaries.length)] as number;
  const candidates = [
    min,
    min + random.int(4),
    min + random.int(16),
    Math.floor((max + 1) ** random.next()),
    boundary - 1 + random.int(3),
    boundary - random.int(Math.min(boundary, MAX_OVERHEAD)),
    max,
  ];
  return Math.max(min, Math.min(max, candidates[random.int(candidates.length)] as number));
}
