/** Makes the writes to a real system leave evidence of a loss, which a later write of the same key would erase. */
import type { AnyDeclaration } from '../../impl/protocol.ts';
import { hitsColdStart } from '../../nemesis/discovery.ts';
import { CONFLICT_WINDOW_MS, isHotKey } from '../../workloads/register.ts';
import { initialSize } from '../model/added-members.ts';
import { declarationOf } from '../model/declarations.ts';
import type { Plan, PlannedOperation } from '../model/plan.ts';
import { maxPreloadKeys } from '../model/preload.ts';

/** With 8 keys per member, a member owns none of them in one of 3,000 runs. Each key adds to the state that a system may gossip. */
const [KEYS_PER_MEMBER, MIN_KEYS, MAX_KEYS] = [8, 48, 512];
/** A fault also endangers the writes that were not yet replicated when it began. */
const LEAD_MS = 2000;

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

/** Once a cold key has been written around a fault, the load moves on to a fresh key in its place. No operation is added. */
function withoutOverwrites({ operations, faults }: Plan): PlannedOperation[] {
  const current = new Map<string, { readonly key: string; readonly keptAtMs?: number | undefined }>();
  return operations.map((operation) => {
    const { id, workload, f, atMs } = operation;
    const { key: planned } = (operation.value ?? {}) as { readonly key?: string };
    if (workload !== 'register' || planned === undefined || isHotKey(planned)) return operation;
    let { key, keptAtMs = Infinity } = current.get(planned) ?? { key: planned };
    if (f === 'write') {
      // Concurrent writes stay on one key.
      if (atMs > keptAtMs + CONFLICT_WINDOW_MS) key = `${planned}w${id}`;
      const isAtRisk = faults.some((fault) => fault.atMs - LEAD_MS <= atMs && atMs <= fault.untilMs);
      current.set(planned, { key, keptAtMs: isAtRisk ? atMs : undefined });
    }
    return key === planned ? operation : { ...operation, value: { ...(operation.value as object), key } };
  });
}
