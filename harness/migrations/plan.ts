/** Converts the plans of earlier releases. All have version 1, so each step goes by the fields that it finds. */

import { declarationOf, isSystem } from '../../domain/model/claims/declarations.ts';
import type { Plan, PlannedChannel } from '../../domain/model/plan.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { originField } from '../../nemesis/arguments.ts';
import { SECOND_FAULT } from '../../nemesis/contract/fault.ts';
import { CLI_NEMESES, type PlannedFault } from '../../nemesis/registry.ts';
import { type Fields, isFields } from './fields.ts';

/** Up to 0.10.0, these turned on what every run does. */
const SWITCHES = [
  'tracksRetention',
  'tracksLimits',
  'followsLinux',
  'tracksReadiness',
  'tracksProcesses',
  'checksRefutation',
  'checksRecoveries',
];
const ORIGINS = [...CLI_NEMESES.map(({ type }) => type), SECOND_FAULT];
/** By protocol: how it behaved before it had a setting, where that is not the setting's default. */
const EARLIER_VALUES: Readonly<Record<string, PlannedChannel['settings']>> = { consul: { throttleReconnect: false } };

const without = (value: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(value).filter(([key]) => !keys.includes(key)));

/** `capacity` set the interval of views, but not that of polls as searches do, and switched these checks off. */
const isOfCapacity = (plan: Fields): boolean =>
  plan.tracksProcesses === true &&
  plan.viewEveryMs !== undefined &&
  [plan.loadPollEveryMs, plan.checksRefutation, plan.checksRecoveries].every((field) => field === undefined);

/** Replaces the fields that today's schema lacks. Call it before validation: it leaves anything malformed as it is. */
export function migratePlanFields(stored: object): object {
  const { closing, probes, idle } = stored as Fields;
  const probed = isFields(probes) &&
    Array.isArray(probes.channels) && {
      ...probes,
      channels: probes.channels.map((one) => (isFields(one) ? without(one, ['writesOneKey']) : one)),
    };
  return {
    ...without(stored as Fields, SWITCHES),
    ...(isFields(closing) && { closing: without(closing, ['awaitsCompleteEpoch']) }),
    ...(probed && { probes: probed }),
    // A run without this switch did not wait for datagrams to fall. An excess is no violation until it is overdue.
    ...(isFields(idle) &&
      isFields(idle.baseline) && { idle: { ...idle, baseline: without(idle.baseline, ['isAmongLive']) } }),
    ...(isOfCapacity(stored as Fields) && { mayOverload: true }),
  };
}

/** Adds what earlier releases did not write. Call it after validation. */
export function completePlan(plan: Plan, declarations: readonly AnyDeclaration[]): Plan {
  const channels = plan.channels.map((channel) => completeChannel(channel, declarations));
  return { ...plan, channels, faults: withOrigins(plan.faults) };
}

/** A setting that is newer than the plan gets its default. The first release did not mark systems. */
function completeChannel(channel: PlannedChannel, declarations: readonly AnyDeclaration[]): PlannedChannel {
  const declaration = declarationOf(channel, declarations);
  if (declaration === undefined) return channel;
  const added = Object.entries(declaration.settings)
    .filter(([key]) => !Object.hasOwn(channel.settings, key))
    .map(([key, setting]) => [key, EARLIER_VALUES[channel.protocol]?.[key] ?? setting.default]);
  const settings = { ...channel.settings, ...Object.fromEntries(added) };
  return { ...channel, ...(isSystem(declaration) && { system: true }), settings };
}

/** Earlier releases had a fault's origin only as the start of its ID. */
export const withOrigins = (faults: readonly PlannedFault[]): PlannedFault[] =>
  faults.map((fault) => {
    const origin = fault.id.replace(/-\d+$/, '');
    return fault.origin === undefined && ORIGINS.includes(origin) ? { ...fault, ...originField(origin, fault) } : fault;
  });
