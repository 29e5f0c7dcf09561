/** The time that a plan's network adds to bounds and timeouts that were stated for a LAN. */
import type { AnyDeclaration, Bounds, Conditions } from '../../../impl/protocol.ts';
import type { Plan, PlannedChannel } from '../plan.ts';
import { maxBaseLatencyMs } from '../plans/base-links.ts';
import { transmissionMs } from '../plans/uplink-queue.ts';
import { guaranteesOf } from './weaker-claims.ts';

/** The consecutive messages that are allowed for where a bound does not depend on latency. */
export const MIN_HOPS = 10;
/** A larger cluster spreads a value over a tree, in which about this many copies are sent one after another. */
const MAX_COPIES = 32;

type Networked = Pick<Plan, 'network' | 'members'>;

/** A protocol's bounds follow `linkLatencyMs` by contract, whereas those of adapters and programs are often constants. */
const latencyMsOf = (plan: Networked, { system }: PlannedChannel): number => (system ? maxBaseLatencyMs(plan) : 0);

/** Returns how long the slowest uplink needs to send one value to each peer. */
function transferMsOf({ network: { uplinks }, members }: Networked, { messageBytes }: PlannedChannel): number {
  if (uplinks === undefined || messageBytes === undefined) return 0;
  const slowest = uplinks.reduce((min, { bitsPerSecond }) => Math.min(min, bitsPerSecond), Infinity);
  return Math.ceil(Math.min(members.length - 1, MAX_COPIES) * transmissionMs(messageBytes, 'tcp', slowest));
}

/** Returns how much longer a client's request may take. */
export const requestAllowanceMs = (plan: Networked, channel: PlannedChannel): number =>
  Math.ceil(MIN_HOPS * latencyMsOf(plan, channel)) + transferMsOf(plan, channel);

/** Returns a function that gives a channel's bounds on the plan's network. */
export function boundsOnNetwork(
  plan: Networked,
  channel: PlannedChannel,
  protocol: AnyDeclaration,
): (conditions: Conditions) => Bounds {
  const guarantees = guaranteesOf(channel, protocol);
  const [latencyMs, transferMs] = [latencyMsOf(plan, channel), transferMsOf(plan, channel)];
  return (conditions) => {
    const stated = guarantees.bounds(channel.settings, conditions);
    if (latencyMs + transferMs === 0) return stated;
    // A bound that grows with the latency by itself does not get the allowance on top.
    const onLan = guarantees.bounds(channel.settings, {
      ...conditions,
      linkLatencyMs: conditions.linkLatencyMs - latencyMs,
      addedLatencyMs: undefined,
    });
    const bounds = { ...stated };
    for (const key of Object.keys(stated) as (keyof Bounds)[]) {
      const ms = stated[key];
      if (ms === undefined) continue;
      const carriesValues = key === 'deliveryMs' || key === 'convergenceMs';
      bounds[key] = Math.max(ms, (onLan[key] ?? ms) + MIN_HOPS * latencyMs) + (carriesValues ? transferMs : 0);
    }
    return bounds;
  };
}
