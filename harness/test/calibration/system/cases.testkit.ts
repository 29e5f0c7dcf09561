/** The runs of the reference service, and the metrics that each calibrates. */
import type { Step } from '../../../library/types.ts';
import { CLIENTS, OUTAGES } from './clients.testkit.ts';
import { CATCH_UP, PROPAGATION } from './data.testkit.ts';
import { MEMBERS, type Truths } from './event-log.testkit.ts';
import { KEYS } from './keys.testkit.ts';
import { HOST_FAILURE, LEAVES, MEMBERSHIP, PARTITION, PROCESSES, RECOVERY, VICTIM } from './membership.testkit.ts';
import { CROSS_REGION, REDUNDANCY, SETTLED, TRAFFIC } from './traffic.testkit.ts';

export interface SystemCalibration {
  readonly flags: readonly string[];
  readonly steps?: readonly Step[];
  /** The service makes mistakes by itself, so that a run without faults has some to measure. */
  readonly isFlawed: boolean;
  readonly truths: Truths;
}

const ALWAYS = { ...TRAFFIC, ...PROPAGATION, ...MEMBERSHIP, ...CLIENTS, ...KEYS, ...PROCESSES };
const ghosts = (count: number): Truths => ({
  view_entries: () => MEMBERS.length + count,
  ghost_entries: () => count,
  remaining_ghosts: () => MEMBERS.length * count,
});

export const SYSTEM_CALIBRATIONS: readonly SystemCalibration[] = [
  { flags: [], isFlawed: true, truths: { ...ALWAYS, ...ghosts(1), ...SETTLED } },
  {
    flags: ['--partition', '--loss', '0.1'],
    isFlawed: false,
    truths: { ...ALWAYS, ...ghosts(0), ...PARTITION, ...OUTAGES },
  },
  {
    flags: ['--host-failure', VICTIM, '--loss', '0.1', '--workload', 'broadcast'],
    isFlawed: false,
    truths: { ...HOST_FAILURE, ...REDUNDANCY, ...CATCH_UP },
  },
  {
    flags: ['--members', '5', '--scale=-2,+1', '--grace', '1s', '--time', '8s', '--workload', 'register'],
    isFlawed: true,
    truths: { ...KEYS, ...PROCESSES, ...LEAVES },
  },
  {
    flags: ['--regions', '2', '--rtt', '20ms', '--loss', '0.3', '--time', '6s'],
    isFlawed: false,
    truths: CROSS_REGION,
  },
  { flags: ['--plan'], steps: [{ partition: VICTIM, for: '4s' }, 'check'], isFlawed: false, truths: RECOVERY },
];

const NO_PARAMETERS = 'an adapter cannot report the parameters of an adaptive protocol';

/** Why no system can have these metrics. */
export const PROTOCOL_ONLY: Readonly<Record<string, string>> = {
  forming_bytes_per_member: 'a system starts before its traffic is counted',
  push_probability: NO_PARAMETERS,
  pull_probability: NO_PARAMETERS,
  adapted_fanout: NO_PARAMETERS,
  usefulness: NO_PARAMETERS,
};
