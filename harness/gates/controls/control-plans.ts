/**
 * Decides which negative controls apply to an adapter, and plans their runs: one with an isolated member, and one with
 * a delay.
 */

import { conditionsOf } from '../../../domain/model/claims/conditions.ts';
import type { Plan, PlannedOperation } from '../../../domain/model/plan.ts';
import { dataModelOf, type SystemWith } from '../../../domain/model/systems/system-capabilities.ts';
import { isDataWorkload } from '../../../domain/model/systems/system-data.ts';
import type { Data } from '../../../impl/protocol.ts';
import { linksBetween } from '../../../nemesis/targets.ts';
import { AdapterSupport } from '../../adapters/adapter-support.ts';
import { planFromOptions } from '../../app/options/plan-from-options.ts';
import type { SystemSubject } from '../../app/subjects/subject.ts';
import type { Profile } from '../../plan/plan-request.ts';
import { withReadBack } from '../../plan/read-back.ts';
import {
  type Control,
  DELAY_MS,
  delayControl,
  ISOLATED,
  isolationControl,
  MEMBERS,
  skipped,
  viewControl,
} from './controls.ts';

/** No multiple of a usual gossip period, so that values are sent at all its phases. */
const SEND_EVERY_MS = 310;
const MAX_VALUES = 120;
const ISOLATION_AT_MS = 500;
const DELAY_AT_MS = 4000;
/** The time to send enough values under a fault, beyond the adapter's bound for the last of them. */
const SENDING_MS = 8000;
const FALLBACK_BOUND_MS = 30_000;

const WORKLOADS = [
  { name: 'register', f: 'write', noun: 'reads' },
  { name: 'g-set', f: 'add', noun: 'sets' },
  { name: 'broadcast', f: 'broadcast', noun: 'deliveries' },
] as const;
type ControlWorkload = (typeof WORKLOADS)[number];

export interface ControlRun {
  readonly plan: Plan;
  /** By the name of the check. */
  readonly controls: ReadonlyMap<string, Control>;
}

function operationsOf(
  system: SystemWith<'core' | 'clientLoad'>,
  workloads: readonly ControlWorkload[],
  untilMs: number,
): PlannedOperation[] {
  const length = Math.min(MAX_VALUES, Math.floor(untilMs / SEND_EVERY_MS));
  return Array.from({ length }, (_, index) => {
    const member = `n${(index % MEMBERS) + 1}`;
    const values: Record<ControlWorkload['f'], Data> = {
      write: { key: system.hasKeyPerMember ? member : `k${index}`, value: `${member}#${index}` },
      add: index,
      broadcast: `${member}:${index}`,
    };
    const common = { atMs: index * SEND_EVERY_MS, member, channel: system.name };
    return workloads.map(({ name, f }) => ({ ...common, workload: name, f, value: values[f] }));
  })
    .flat()
    .map((operation, id) => ({ ...operation, id }));
}

/** Returns a plan without faults, which is long enough for a fault from `atMs` on to show. */
function baseOf(subject: SystemSubject, workloads: readonly ControlWorkload[], profile: Profile, atMs: number) {
  const system = subject.only;
  const workload = workloads.length === 0 ? undefined : workloads.map(({ name }) => name);
  const { probes: _, ...base } = planFromOptions(subject, {
    members: MEMBERS,
    seed: 'control',
    profile,
    workload,
    faults: [],
  });
  const settings = base.channels[0]?.settings;
  const bounds = system.bounds(settings, conditionsOf(base, subject.defaults.cluster));
  const spreadMs = workloads.map(
    ({ name }) => (isDataWorkload(name) ? bounds.convergenceMs : bounds.deliveryMs) ?? FALLBACK_BOUND_MS,
  );
  const untilMs = Math.ceil(atMs + SENDING_MS + Math.max(bounds.detectionMs ?? 0, ...spreadMs));
  const operations = operationsOf(system, workloads, untilMs);
  const plan: Plan = { ...base, operations, closing: { ...base.closing, healAtMs: untilMs } };
  return { plan, bounds, window: { atMs, untilMs }, optOut: dataModelOf(system).skippedChecks(settings).convergence };
}

function valueControls(
  system: SystemWith<'guarantees' | 'clientLoad'>,
  workloads: readonly ControlWorkload[],
  effect: string,
  create: typeof delayControl,
  whyNoData: string | undefined,
): [string, Control][] {
  return workloads.map(({ name, noun }) => [
    `${noun} show ${effect}`,
    isDataWorkload(name) && whyNoData !== undefined
      ? () => skipped(whyNoData)
      : create({ name, isLocal: dataModelOf(system).hasLocalReads }),
  ]);
}

function isolationRun(subject: SystemSubject, workloads: readonly ControlWorkload[]): ControlRun {
  const { plan, bounds, window, optOut } = baseOf(subject, workloads, 'quick', ISOLATION_AT_MS);
  const others = plan.members.map(({ name }) => name).filter((name) => name !== ISOLATED);
  const cuts = linksBetween([ISOLATED], others);
  const lacks =
    new AdapterSupport(subject.only).workload('membership')?.missing ??
    (bounds.detectionMs === undefined ? 'detectionMs in bounds' : undefined);
  return {
    plan: withReadBack({ ...plan, faults: [{ id: 'partition-1', type: 'partition', shape: 'one', cuts, ...window }] }),
    controls: new Map([
      ['views show a partition', lacks === undefined ? viewControl : () => skipped(`the adapter lacks ${lacks}`)],
      ...valueControls(subject.only, workloads, 'a partition', isolationControl, optOut),
    ]),
  };
}

/** It has the default timeouts, since shortened ones would take the delay for a failure. */
function delayRun(subject: SystemSubject, workloads: readonly ControlWorkload[]): ControlRun {
  const { plan, window, optOut } = baseOf(subject, workloads, 'default', DELAY_AT_MS);
  const whyNoData =
    optOut ?? (plan.systemData?.readsPerSecond === undefined ? 'writes are not read back by default' : undefined);
  const all = plan.members.map(({ name }) => name);
  const links = [{ from: all, to: all }];
  return {
    plan: { ...plan, faults: [{ id: 'delay-1', type: 'delay', links, delayMs: DELAY_MS, jitterMs: 0, ...window }] },
    controls: new Map(valueControls(subject.only, workloads, `a delay of ${DELAY_MS} ms`, delayControl, whyNoData)),
  };
}

export function controlRuns(subject: SystemSubject): ControlRun[] {
  const support = new AdapterSupport(subject.only);
  const workloads = WORKLOADS.filter(({ name }) => support.workload(name)?.missing === undefined);
  return [isolationRun(subject, workloads), delayRun(subject, workloads)];
}
