/** The directives of an imported redis.conf that change what Redis Cluster guarantees, with redis.conf's defaults. */
import { bytesOf, RedisConf } from './redis-syntax.ts';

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
  /**
   * How long a master waits for lagging replicas on SIGTERM: `shutdown-timeout`, or 0 with `shutdown-on-sigterm now`.
   */
  readonly shutdownWaitMs: number;
}

/** Reads the lines that `readRedisConfig` returned. */
export function redisDirectives(lines: readonly string[] = []): RedisDirectives {
  const conf = new RedisConf(lines);
  const number = (name: string, fallback: number): number => {
    const value = Number.parseInt(conf.keyword(name) ?? '', 10);
    return Number.isNaN(value) ? fallback : value;
  };
  const policy = conf.keyword('maxmemory-policy');
  const onSigterm = conf.keyword('shutdown-on-sigterm')?.split(' ') ?? [];
  // `save ""` removes all earlier save points.
  const hasSavePoints = conf.keyword('save') !== '';
  return {
    failsOver: conf.keyword('cluster-replica-no-failover') !== 'yes',
    validityFactor: number('cluster-replica-validity-factor', 10),
    replicaPingMs: 1000 * number('repl-ping-replica-period', 10),
    syncDelayMs: 1000 * number('repl-diskless-sync-delay', 5),
    minReplicas: number('min-replicas-max-lag', 10) === 0 ? 0 : number('min-replicas-to-write', 0),
    evictionPolicy: number('maxmemory', 0) > 0 && policy?.startsWith('allkeys-') ? policy : undefined,
    maxMemoryBytes: Number(bytesOf(conf.get('maxmemory') ?? '') ?? 0),
    syncsEveryWrite: conf.keyword('appendfsync') === 'always',
    savesOnShutdown: onSigterm.includes('save') || (hasSavePoints && !onSigterm.includes('nosave')),
    shutdownWaitMs: onSigterm.includes('now') ? 0 : 1000 * number('shutdown-timeout', 10),
  };
}
