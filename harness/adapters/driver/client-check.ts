/**
 * Tries the operations of the `register` workload before the run, on the keys of probes. One that keeps failing without
 * any fault shows a wrong setup, which would otherwise be measured as an outage. Values are not compared: that is left
 * to the checkers.
 */

import type { AnyClient, ViewResult } from '../../../domain/model/system.ts';
import { probeArgument } from '../../../impl/member/dry-run.ts';
import type { Outcome } from '../../../impl/protocol.ts';
import { observationOf } from '../observation.ts';
import { accessHintOf, errorMessageOf } from './describe-error.ts';
import type { ProbeKeys } from './probe-keys.ts';
import { setStallAwareTimeout, withStallAwareTimeout } from './timeouts.ts';

export interface ClientCheckCommand {
  /** Without `mayWrite`, nothing is stored. */
  readonly checkClients: { readonly mayWrite: boolean };
}

export interface ClientFailure {
  readonly member: string;
  readonly f: 'write' | 'read' | 'delete';
  readonly error: string;
}

export interface ClientCheckResponse {
  readonly clientFailures: readonly ClientFailure[];
}

export interface ClientCheck {
  readonly mayWrite: boolean;
  /** Its system may serve clients only at some members, such as a leader, and may fail the read of a missing key. */
  readonly isCustomAdapter: boolean;
  readonly isAttached: boolean;
  readonly keyPrefix: string;
  readonly probeKeys: ProbeKeys;
}

type CheckedClient = { readonly member: string; readonly client: AnyClient; lastView: ViewResult };

/** A cluster that has just started may still have to elect a leader. */
const PATIENCE_MS = { attached: 10_000, started: 30_000 };
const MIN_ATTEMPTS = 3;
const TIMEOUT_MS = 8000;
const RETRY_MS = 500;

/** Whether the request did not reach the system, or was not let in. */
const isAccessError = (error: string): boolean =>
  accessHintOf(error) !== undefined || /ECONNREFUSED|ENOTFOUND|EAI_AGAIN/.test(error);

/** Returns the first lasting failure at each member. Never rejects. */
export async function checkClients(
  clients: ReadonlyMap<string, AnyClient>,
  check: ClientCheck,
): Promise<ClientFailure[]> {
  let isOverdue = false;
  const cancel = setStallAwareTimeout(PATIENCE_MS[check.isAttached ? 'attached' : 'started'], () => (isOverdue = true));
  let pending = [...clients].map(([member, client]): CheckedClient => ({ member, client, lastView: {} }));
  for (let attempt = 1; ; attempt++) {
    const tried = await Promise.all(pending.map((checked) => firstFailure(checked, check)));
    const found = tried.flatMap((failure) => failure ?? []);
    const mayBeByDesign = check.isCustomAdapter && found.length < clients.size;
    const failures = mayBeByDesign ? found.filter(({ error }) => isAccessError(error)) : found;
    if (failures.length === 0 || (isOverdue && attempt >= MIN_ATTEMPTS)) {
      cancel();
      return failures;
    }
    pending = pending.filter((checked) => failures.some(({ member }) => member === checked.member));
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

async function firstFailure(checked: CheckedClient, check: ClientCheck): Promise<ClientFailure | undefined> {
  const { member, client } = checked;
  const { mayWrite, isCustomAdapter, isAttached, keyPrefix, probeKeys } = check;
  const send = async (f: ClientFailure['f'], name: string): Promise<Outcome | undefined> => {
    const key = keyPrefix + name;
    if (f !== 'write') return client.operate?.(f, { key });
    if (client.probeWrite !== undefined || !mayWrite) return client.probeWrite?.(key);
    probeKeys.written.add(name);
    return client.operate?.(f, probeArgument(f, key));
  };
  // The view names the shards.
  await errorOf(async () => {
    checked.lastView = (await client.view()) ?? {};
    return undefined;
  });
  const { owners } = observationOf(client, checked.lastView);
  const shards = Math.max(1, new Set(Object.values(owners ?? {})).size);
  for (let shard = 0; shard < shards; shard++) {
    const name = probeKeys.nameOf(shard, member, client, owners);
    for (const f of isAttached && mayWrite ? (['write', 'read', 'delete'] as const) : (['write', 'read'] as const)) {
      const error = await errorOf(() => send(f, name));
      const mayLackKey = f === 'delete' || (f === 'read' && isCustomAdapter);
      if (error !== undefined && (!mayLackKey || isAccessError(error))) return { member, f, error };
    }
  }
  return undefined;
}

async function errorOf(send: () => Promise<Outcome | undefined>): Promise<string | undefined> {
  try {
    const outcome = await withStallAwareTimeout(TIMEOUT_MS, send());
    return outcome?.type === 'fail' || outcome?.type === 'info' ? errorMessageOf(outcome.error) : undefined;
  } catch (error) {
    return errorMessageOf(error);
  }
}
