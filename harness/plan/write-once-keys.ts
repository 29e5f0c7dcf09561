/** Makes the writes to a real system leave evidence of a loss, which a later write of the same key would erase. */

import { declarationOf } from '../../domain/model/claims/declarations.ts';
import type { Plan, PlannedOperation } from '../../domain/model/plan.ts';
import { initialSize } from '../../domain/model/plans/added-members.ts';
import { maxPreloadKeys } from '../../domain/model/plans/preload.ts';
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { hitsColdStart } from '../../nemesis/discovery.ts';
import { randomAt, streamKeyOf } from '../../util/rng.ts';
import { CONFLICT_WINDOW_MS, hotKeyFor, isHotKey } from '../../workloads/register.ts';

/**
 * With 8 keys per member, a member owns none of them in one of 3,000 runs. Each key adds to the state that a system may
 * gossip.
 */
const [KEYS_PER_MEMBER, MIN_KEYS, MAX_KEYS] = [8, 48, 512];

/** A run without faults measures bandwidth, so it gets no keys. Nor does a system that wants no probes. */
export function withWriteOnceKeys(plan: Plan, protocols: readonly AnyDeclaration[]): Plan {
  const { systemData, channels, workloads, faults } = plan;
  const [system] = channels.map((channel) => declarationOf(channel, protocols));
  const hasKeys = workloads.some(({ name }) => name === 'register');
  if (systemData === undefined || system === undefined || !hasKeys || maxPreloadKeys(system) === 0) return plan;
  if (faults.length === 0 || system.probing === false)
    return plan.preload === undefined ? plan : { ...plan, systemData: { ...systemData, writeOnceKeys: 0 } };
  const keys = Math.min(MAX_KEYS, Math.max(MIN_KEYS, KEYS_PER_MEMBER * initialSize(plan)));
  const writeOnceKeys = faults.some(hitsColdStart) ? 0 : keys;
  return { ...plan, systemData: { ...systemData, writeOnceKeys }, operations: withoutOverwrites(plan) };
}

/**
 * Keeps one write of each cold key, drawn from those until the last fault ends, by sending its later writes to a hot
 * key. No operation and no key is added, so the state is as large as without this.
 */
function withoutOverwrites({ operations, faults, seed }: Plan): PlannedOperation[] {
  const coldKeyOf = ({ workload, f, value }: PlannedOperation): string | undefined => {
    const { key } = (value ?? {}) as { readonly key?: string };
    return workload === 'register' && f === 'write' && key !== undefined && !isHotKey(key) ? key : undefined;
  };
  const faultsEndMs = faults.reduce((last, { untilMs }) => Math.max(last, untilMs), 0);
  const timesByKey = new Map<string | undefined, number[]>();
  for (const each of operations)
    if (each.atMs <= faultsEndMs) timesByKey.getOrInsertComputed(coldKeyOf(each), () => []).push(each.atMs);
  const stream = streamKeyOf(seed, 'write-once');
  const keptAtMs = new Map(
    [...timesByKey].map(([key, times], index) => [key, times[Math.floor(randomAt(stream, index) * times.length)]]),
  );
  return operations.map((operation) => {
    const key = coldKeyOf(operation);
    // Concurrent writes stay on one key.
    if (key === undefined || operation.atMs <= (keptAtMs.get(key) ?? Infinity) + CONFLICT_WINDOW_MS) return operation;
    return { ...operation, value: { ...(operation.value as object), key: hotKeyFor(key) } };
  });
}
