/** Says before a run why its plan can never give an SLO a value, and what would. In doubt it rules nothing out. */

import type { Conditions } from '../../impl/protocol.ts';
import {
  endsProcesses,
  isFullPartition,
  isGraceful,
  isPartitionFault,
  isPermanent,
  processOf,
} from '../../nemesis/registry.ts';
import type { MetricSpec } from '../facts/metrics/declaration.ts';
import { MIN_IDLE_SECONDS } from '../facts/metrics/declarations/bandwidth.ts';
import { CROSS_REGION_METRICS } from '../facts/metrics/declarations/cross-region.ts';
import { MEMBERSHIP_METRICS } from '../facts/metrics/declarations/membership.ts';
import { OUTAGES_METRICS } from '../facts/metrics/declarations/outages.ts';
import { VIEW_SIZE_METRICS } from '../facts/metrics/declarations/view-size.ts';
import { promisesDelivery } from '../facts/recovery/guarantees.ts';
import type { CheckedChannel } from '../model/claims/channel-claims.ts';
import type { Plan } from '../model/plan.ts';
import { initialSize } from '../model/plans/added-members.ts';
import { regionsOf } from '../model/plans/network.ts';
import { checksIn, nameOf } from '../model/plans/steps.ts';
import { isConvergenceTime } from '../model/results/recoveries.ts';
import { type Gap, unplanned } from './planned.ts';
import { stepOf } from './scope.ts';
import type { Slo } from './slo-file.ts';

export interface PlannedRun {
  readonly plan: Plan;
  readonly channels: readonly CheckedChannel[];
  readonly conditions: Conditions;
  readonly isSimulated: boolean;
}

interface Need extends Gap {
  readonly of: (slo: Slo) => boolean;
  /** `channels` are those in the SLO's scope. */
  readonly isMet: (run: PlannedRun, slo: Slo) => boolean;
}

const named =
  (...metrics: readonly (string | MetricSpec)[]) =>
  ({ spec }: Slo): boolean =>
    metrics.includes(spec) || metrics.includes(spec.name);

const BOOTSTRAP = ['forming_ms', 'forming_bytes_per_member'];
const OF_VIEWS = [...BOOTSTRAP, 'views_convergence_ms', 'remaining_ghosts', 'failed_leaves'];
const firstDataMs = ({ operations }: Plan): number => operations.find(({ f }) => f !== 'members')?.atMs ?? Infinity;
const isImpairment = named('impaired_ms', 'impaired_operations_share');
const isWrongTime = named('wrong_views_ms', 'bystander_wrong_views_ms');
const REAL_BACKEND = 'use another cluster than sim';

const NEEDS: readonly Need[] = [
  {
    of: ({ spec }) => spec.resource !== undefined,
    isMet: ({ isSimulated }) => !isSimulated,
    reason: 'the simulator does not measure resources',
    fix: REAL_BACKEND,
    isUnknown: true,
  },
  {
    of: named('send_delay_ms'),
    isMet: ({ isSimulated }) => !isSimulated,
    reason: 'the simulator sends on time',
    fix: REAL_BACKEND,
  },
  {
    of: named(...MEMBERSHIP_METRICS, ...VIEW_SIZE_METRICS, ...OF_VIEWS),
    isMet: ({ channels }) => channels.some(({ role }) => role === 'membership'),
    reason: 'it has no membership protocol',
    fix: 'measure one, such as swim',
  },
  {
    of: ({ spec }) => isConvergenceTime(spec.name) || spec.name === 'channels_unequal',
    isMet: ({ channels, conditions }) => channels.some((each) => each.converges || promisesDelivery(each, conditions)),
    reason: 'convergence is not claimed',
    fix: 'measure a subject that claims it',
  },
  {
    of: named('broadcasts_convergence_ms'),
    isMet: ({ plan }) => plan.operations.some(({ f }) => f === 'broadcast'),
    reason: 'no broadcast is planned',
    fix: 'add a workload that sends some',
  },
  {
    of: named('data_convergence_ms'),
    isMet: ({ plan }) => firstDataMs(plan) < Infinity || plan.systemData !== undefined || plan.preload !== undefined,
    reason: 'no client writes data',
    fix: 'add a workload such as register',
  },
  {
    of: named('service_convergence_ms', 'unreadable_keys'),
    isMet: ({ channels }) => channels.some(({ isSystem }) => isSystem),
    reason: 'only a real system has it',
    fix: 'test one',
  },
  {
    of: named('detection_ms', 'first_detection_ms', 'unnoticed_death_ms'),
    isMet: ({ plan }) => plan.faults.some(endsProcesses),
    reason: 'no member crashes',
    fix: 'add a fault such as kill',
  },
  {
    of: named('return_ms'),
    isMet: ({ plan }) => plan.faults.some((fault) => endsProcesses(fault) && !isPermanent(fault)),
    reason: 'no member restarts',
    fix: 'add a fault such as kill',
  },
  {
    of: named('failed_stops', 'failed_leaves'),
    isMet: ({ plan }) => plan.faults.some((fault) => isGraceful(fault) || processOf(fault)?.action === 'leave'),
    reason: 'no member is told to leave or stop',
    fix: 'add a fault such as rollout',
  },
  {
    of: named('merge_ms', 'partitions_unmerged'),
    isMet: ({ plan }) => plan.faults.some(isPartitionFault),
    reason: 'no partition is planned',
    fix: 'add the fault partition',
  },
  {
    of: named('partition_detection_ms'),
    isMet: ({ plan }) => plan.faults.some(isFullPartition),
    reason: 'no partition of all traffic is planned',
    fix: 'add the fault partition',
  },
  {
    of: named('recovery_ms'),
    isMet: ({ plan }) => checksIn(plan) > 0,
    reason: 'there is no check step',
    fix: 'add one after a fault',
  },
  {
    of: (slo) => slo.threshold.recoveries !== undefined || isImpairment(slo) || isWrongTime(slo),
    isMet: ({ plan }) => plan.faults.length > 0,
    reason: 'no fault is planned',
    fix: 'add one',
  },
  {
    of: isImpairment,
    isMet: (_, { scope }) => scope !== undefined,
    reason: 'it has a value only for a type of fault',
    fix: 'put during:FAULT/ before it',
    isUnknown: true,
  },
  {
    of: named('outage_share'),
    isMet: ({ plan }) => plan.probes !== undefined,
    reason: 'no key is probed',
    fix: 'add a fault and a workload such as register',
  },
  {
    of: named(...BOOTSTRAP),
    isMet: ({ plan }) => plan.hasFormed === undefined,
    reason: 'the cluster starts already formed',
    fix: 'leave preformed out',
  },
  {
    of: named(...BOOTSTRAP),
    isMet: ({ plan }) => initialSize(plan) === plan.members.length,
    reason: 'members are added during the run',
    fix: 'measure it in a run that adds none',
  },
  {
    of: named(...CROSS_REGION_METRICS),
    isMet: ({ plan }) => regionsOf(plan).length > 0,
    reason: 'the cluster has no regions',
    fix: 'add regions',
  },
  {
    of: (slo) => slo.scope === 'load' || named('messages_per_operation', ...OUTAGES_METRICS)(slo),
    isMet: ({ plan }) => firstDataMs(plan) < Infinity,
    reason: 'no client reads or writes data',
    fix: 'add a workload such as register',
  },
  {
    of: ({ scope }) => scope === 'idle',
    isMet: ({ plan }) => plan.steps !== undefined || firstDataMs(plan) >= MIN_IDLE_SECONDS * 1000,
    reason: 'clients read or write data from the start',
    fix: 'use the scope load/',
  },
  {
    of: (slo) => stepOf(slo) !== undefined,
    isMet: ({ plan: { steps = [] } }, slo) =>
      steps.findIndex((step) => nameOf(step) === stepOf(slo)) < steps.length - 1,
    reason: 'the load ends with that step',
    fix: 'add a sleep after it',
    isUnknown: true,
  },
];

/** Returns undefined if a run of this plan may measure the SLO. */
export function whyUnmeasurable(slo: Slo, run: PlannedRun): Gap | undefined {
  const inScope = run.channels.filter(({ name }) => name === slo.scope);
  const scoped = { ...run, channels: inScope.length > 0 ? inScope : run.channels };
  return unplanned(slo, run.plan) ?? NEEDS.find(({ of, isMet }) => of(slo) && !isMet(scoped, slo));
}
