/** Reads many keys at one member, without starting more reads than the driver can handle. */
import type { Data } from '../../../impl/protocol.ts';

/**
 * Enough for an adapter to batch reads. All at once would make an HTTP client open a connection for each. A slow read
 * frees its place, unless it is slow because the driver is saturated.
 */
const [CONCURRENT_READS, SLOW_READ_MS] = [8, 250];
const MAX_UTILIZATION = 0.9;

/** Starts a measurement. Its result tells whether the driver has been saturated since. */
export type WatchSaturation = () => () => boolean;

export const watchEventLoop: WatchSaturation = () => {
  const start = performance.eventLoopUtilization();
  return () => {
    const { active, utilization } = performance.eventLoopUtilization(start);
    return utilization > MAX_UTILIZATION && active > MAX_UTILIZATION * SLOW_READ_MS;
  };
};

/** Omits what cannot be read. */
export async function readKeys(
  keys: readonly string[],
  readKey: (key: string) => Promise<Data | undefined>,
  watchSaturation?: WatchSaturation,
): Promise<ReadonlyMap<string, Data>> {
  const sorted = keys.toSorted();
  const reads: Promise<Data | undefined>[] = [];
  const startReads = async (): Promise<void> => {
    while (reads.length < sorted.length) {
      const read = readKey(sorted[reads.length] as string);
      reads.push(read);
      await new Promise<void>((resolve) => {
        let timer: NodeJS.Timeout;
        const wait = (): void => {
          const isSaturated = watchSaturation?.();
          timer = setTimeout(() => (isSaturated?.() ? wait() : resolve()), SLOW_READ_MS);
        };
        wait();
        void read.then(() => clearTimeout(timer)).then(resolve);
      });
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_READS }, startReads));
  const values = await Promise.all(reads);
  return new Map(sorted.flatMap((key, index) => (values[index] === undefined ? [] : [[key, values[index]] as const])));
}
