/**
 * Gives the workload's values the size of `--message-size` at the adapter's boundary. The rest of the driver sees only
 * short ones. Probes and the keys that were stored before the run keep their own values.
 */

import { carriedValue } from '../../../domain/model/plans/message-size.ts';
import { SizedValues, shortenError } from '../../../domain/model/plans/sized-values.ts';
import type { AnyClient } from '../../../domain/model/system.ts';
import { PROBE_VALUE } from '../../../impl/member/dry-run.ts';
import type { Data, Outcome } from '../../../impl/protocol.ts';
import { toData } from '../adapter-rpc-client.ts';
import { isWarmUpValue, MAX_WARM_UP_BYTES } from './warm-up.ts';

export function withSizedValues(client: AnyClient, bytes: number | undefined, capsWarmUp = true): AnyClient {
  if (bytes === undefined) return client;
  const values = new SizedValues(bytes);
  const warmUpValues = capsWarmUp ? new SizedValues(Math.min(bytes, MAX_WARM_UP_BYTES)) : values;
  const sizeOf = (value: Data): SizedValues => (isWarmUpValue(value) ? warmUpValues : values);
  const shorten = (given: Data): Data => {
    const value = toData(given);
    return sizeOf(value).shorten({ value }).value;
  };
  const overrides: Partial<AnyClient> = {
    async operate(f, value) {
      const isProbe = f === 'write' && carriedValue({ f, value }) === PROBE_VALUE;
      const isPreloaded = f === 'read' && (value as { readonly key?: string }).key?.startsWith('preload');
      try {
        const outcome = (await client.operate?.(f, isProbe ? value : sizeOf(value).expand(f, value))) as Outcome;
        return isPreloaded ? outcome : values.shorten(outcome);
      } catch (error) {
        // The message of some errors is read-only.
        if (error instanceof Error) Reflect.set(error, 'message', shortenError(error.message));
        throw error;
      }
    },
    async deliveries() {
      const list = (await client.deliveries?.()) as readonly Data[];
      return Array.isArray(list) ? list.map(shorten) : list;
    },
    onDelivery: (deliver) => client.onDelivery?.((value) => deliver(shorten(value))),
  };
  // A client may change its fields with every view, may have private ones, and may get its methods only later.
  return new Proxy(client, {
    get(_, key) {
      const own = Reflect.get(client, key);
      return typeof own === 'function' ? (Reflect.get(overrides, key) ?? own.bind(client)) : own;
    },
  });
}
