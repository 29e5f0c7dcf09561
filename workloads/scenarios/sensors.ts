/**
 * Eight temperature sensors in a ring, each knowing the next three. Gossip aggregation estimates their average, sum,
 * maximum and so on, and the estimates are compared with the actual readings.
 */
import type { Scenario } from '../../domain/model/plans/scenario.ts';
import type { WorkloadContext, WorkloadOperation } from '../../domain/model/workload.ts';
import { arrivals, roundToMicros } from '../open-loop.ts';

const NEIGHBOURS = 3;
/** Minimum and range of the initial readings, and the maximum change between consecutive readings, °C. */
const INITIAL_MIN = 15;
const INITIAL_RANGE = 15;
const MAX_DELTA = 0.5;
/** Readings are multiples of 1/64 °C, so their sums are exact. */
const RESOLUTION = 64;
/** After the initial readings, the fraction of operations that are new readings. The rest read the aggregates. */
const READING_FRACTION = 0.5;

export const sensors: Scenario = {
  name: 'sensors',
  summary: 'eight temperature sensors in a ring, each linked to the next three; checks their average, sum and maximum',
  nodes: { usual: 8, least: 8, most: 8 },
  timeMs: 40_000,
  protocols: ['aggregation'],
  // On real machines an exchange may take a full cycle, so a useful error bound needs this many cycles per epoch.
  settings: { aggregation: { cyclesPerEpoch: 160 } },
  rates: { aggregate: 4 },
  members: (count) => Array.from({ length: count }, (_, i) => `sensor-${i + 1}`),
  overlay: (members) =>
    members.map((member, i) => ({
      member,
      knows: Array.from({ length: NEIGHBOURS }, (_, offset) => members[(i + offset + 1) % members.length] ?? member),
    })),
  plan: (workload, context) => (workload === 'aggregate' ? planReadings(context) : undefined),
};

/** Plans an initial reading for every sensor, then a random walk of readings mixed with reads of the aggregates. */
function planReadings(context: WorkloadContext): WorkloadOperation[] {
  const { members, random } = context;
  const current = members.map(() => INITIAL_MIN * RESOLUTION + random.int(INITIAL_RANGE * RESOLUTION));
  const set = (atMs: number, i: number): WorkloadOperation => ({
    atMs,
    member: members[i]?.name ?? '',
    f: 'set',
    value: (current[i] ?? 0) / RESOLUTION,
  });
  const first = members.map((_, i) => set(roundToMicros(50 + 10 * i + 10 * random.next()), i));
  const later = arrivals(context).map((atMs): WorkloadOperation => {
    const i = random.int(members.length);
    if (random.next() >= READING_FRACTION) return { atMs, member: members[i]?.name ?? '', f: 'read', value: null };
    const delta = random.int(2 * MAX_DELTA * RESOLUTION + 1) - MAX_DELTA * RESOLUTION;
    current[i] = (current[i] ?? 0) + delta;
    return set(atMs, i);
  });
  return [...first, ...later];
}
