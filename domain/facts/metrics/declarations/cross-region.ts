import { CROSS_REGION } from '../../../model/results/cross-region.ts';
import { type MetricSpec, number } from '../declaration.ts';

const SAME_COUNTS = `Over the same counts as \`${CROSS_REGION.bytes}\``;
const resolution = {
  text:
    "payload and headers are those of the bandwidth metrics. A packet counts once it has left its sender's uplink, also if a " +
    'fault then drops it. In containers the receiver counts, so what is sent to a container that is down, or lost by tc netem, is left out',
  relative: 0.1,
};

export const CROSS_REGION_METRICS: readonly MetricSpec[] = [
  number(CROSS_REGION.bytes, 'bytes/s', ['during', 'step', 'phase'], {
    title: 'cross-region bandwidth',
    doc: 'Payload bytes sent to other regions per member and second during the load.',
    sample:
      "the payload in `sentTo` for receivers outside the sender's region, divided by the total duration of those counts. They are " +
      'chosen by their interval as the lines of `bytes_per_member_second` are, and end less than 0.5 s after the load. A twin or a clone ' +
      'receives in the region of its original. Not due without regions, and not measured in a history without `sentTo`',
    resolution,
    compared: [{ least: 10, mayLackBaseline: true, dependsOnPace: true }],
  }),
  number(CROSS_REGION.wireBytes, 'bytes/s', ['during', 'step', 'phase'], {
    title: 'cross-region wire bandwidth',
    doc: 'Bytes sent to other regions, with IP, UDP and TCP headers, per member and second during the load.',
    sample: `the wire bytes in \`sentTo\` for receivers outside the sender's region, divided by the total duration. ${SAME_COUNTS}`,
    resolution,
  }),
  number(CROSS_REGION.fraction, 'share', ['during', 'step', 'phase'], {
    title: 'cross-region fraction',
    doc: 'The fraction of the payload between members that went to another region during the load.',
    sample: `the payload for receivers outside the sender's region, divided by all payload in \`sentTo\`, or 0 if there is none. ${SAME_COUNTS}`,
    resolution,
  }),
];
