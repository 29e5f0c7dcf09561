/** The directives of an imported redis.conf that change what Redis Cluster guarantees, with redis.conf's defaults. */

export interface RedisDirectives {
  /** False with `cluster-replica-no-failover yes`. */
  readonly failsOver: boolean;
  /** `cluster-replica-validity-factor`: 0 lets a replica take over however stale its data is. */
  readonly validityFactor: number;
  /** `repl-ping-replica-period` */
  readonly replicaPingMs: number;
  /** `repl-diskless-sync-delay`: how long a master waits before it sends its data to a new replica. */
  readonly syncDelayMs: number;
  /** `min-replicas-to-write`, or 0 if `min-replicas-max-lag` disables it. */
  readonly minReplicas: number;
  /** The `maxmemory-policy`, if it lets Redis evict keys that have no expiry. */
  readonly evictionPolicy: string | undefined;
  readonly maxMemoryBytes: number;
  /** `appendfsync always`: with `appendonly yes`, a write is on disk before it is acknowledged. */
  readonly syncsEveryWrite: boolean;
  /** Whether SIGTERM writes a snapshot: `save` and `shutdown-on-sigterm`. */
  readonly savesOnShutdown: boolean;
  /** How long a master waits for lagging replicas on SIGTERM: `shutdown-timeout`, or 0 with `shutdown-on-sigterm now`. */
  readonly shutdownWaitMs: number;
}

const UNIT_BYTES: Readonly<Record<string, number>> = { k: 1e3, kb: 2 ** 10, m: 1e6, mb: 2 ** 20, g: 1e9, gb: 2 ** 30 };

/** Reads the lines that `readRedisConfig` returned. As in Redis, the last of several wins, and `slave` is an alias of `replica`. */
export function redisDirectives(lines: readonly string[] = []): RedisDirectives {
  const values = new Map(
    lines.map((line) => {
      const [name = '', ...words] = line.toLowerCase().replace(/["']/g, '').split(/\s+/);
      return [name.replace('slave', 'replica'), words.join(' ').trim()];
    }),
  );
  const number = (name: string, fallback: number): number => {
    const value = Number.parseInt(values.get(name) ?? '', 10);
    return Number.isNaN(value) ? fallback : value;
  };
  const policy = values.get('maxmemory-policy');
  const onSigterm = values.get('shutdown-on-sigterm')?.split(' ') ?? [];
  // `save ""` removes all earlier save points.
  const hasSavePoints = values.get('save') !== '';
  return {
    failsOver: values.get('cluster-replica-no-failover') !== 'yes',
    validityFactor: number('cluster-replica-validity-factor', 10),
    replicaPingMs: 1000 * number('repl-ping-replica-period', 10),
    syncDelayMs: 1000 * number('repl-diskless-sync-delay', 5),
    minReplicas: number('min-replicas-max-lag', 10) === 0 ? 0 : number('min-replicas-to-write', 0),
    evictionPolicy: number('maxmemory', 0) > 0 && policy?.startsWith('allkeys-') ? policy : undefined,
    maxMemoryBytes: number('maxmemory', 0) * (UNIT_BYTES[values.get('maxmemory')?.replace(/^\d+/, '') ?? ''] ?? 1),
    syncsEveryWrite: values.get('appendfsync') === 'always',
    savesOnShutdown: onSigterm.includes('save') || (hasSavePoints && !onSigterm.includes('nosave')),
    shutdownWaitMs: onSigterm.includes('now') ? 0 : 1000 * number('shutdown-timeout', 10),
  };
}
