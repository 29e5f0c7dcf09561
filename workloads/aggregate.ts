/** Aggregation workload: sets random inputs at all members and reads the members' estimates. */
import type { Workload, WorkloadOperation } from '../domain/model/workload.ts';
import { arrivals, sampleMember, serialOf } from './open-loop.ts';

const SET_FRACTION = 0.6;
/** Inputs are sampled from [-500, 1000), so sums may cancel and maxima may fall. */
const MIN_INPUT = -500;
const INPUT_RANGE = 1500;
/** Step of a per-operation offset that makes equal samples distinct, so each value can be traced to its operation. */
const SERIAL_STEP = 1 / 65_536;

export const aggregate: Workload = {
  name: 'aggregate',
  summary: 'changing inputs, and reads of their aggregates',
  operations: [
    { f: 'set', doc: "a unique number, the member's new input -> nothing" },
    { f: 'read', doc: 'null -> { epoch, average, sum, count, max, min } of the last completed epoch, or null' },
  ],
  defaultRate: (n) => Math.min(10, n),
  plan: (context) =>
    arrivals(context).map((atMs, index): WorkloadOperation => {
      const member = sampleMember(context, atMs);
      if (context.random.next() >= SET_FRACTION) return { atMs, member, f: 'read', value: null };
      // The offset is a binary fraction, so adding it is exact.
      const value = MIN_INPUT + context.random.int(INPUT_RANGE) + (serialOf(context, index) % 65_536) * SERIAL_STEP;
      return { atMs, member, f: 'set', value };
    }),
};
