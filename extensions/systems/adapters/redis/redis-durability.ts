/**
 * The writes that Redis Cluster may lose: see "write safety" in its specification, and its documentation of
 * persistence.
 */
import type { Conditions, Exemption, ObservedProcess, RunEvidence } from '../../../../impl/protocol.ts';
import { hasShutDown } from '../shared/deployments.ts';
import { activeIn, disruptive, disturbedSince, MAX_LAG_MS, successorOf } from '../shared/disruptions.ts';
import { redisDirectives } from './redis-directives.ts';
import { failoversOf, keepsSlots } from './redis-failovers.ts';

interface Durability {
  readonly appendOnly: boolean;
  /** The members are not hearsay's, and may hold any other data. */
  readonly isAttached: boolean;
  /** How long after a fault the replicas are in sync again. */
  readonly resyncMs: number;
}

/** Generous allowances for a server without data, for each key, and for the copies of a value in buffers. */
const [IDLE_BYTES, KEY_BYTES, COPIES] = [16 * 2 ** 20, 200, 8];
const ALL_EARLIER = { sinceMs: Number.NEGATIVE_INFINITY };

export const losableWrites = (durability: Durability, conditions: Conditions, run: RunEvidence): Exemption[] => [
  ...evictions(durability, conditions, run),
  ...restartedMasters(durability, conditions, run),
  ...failoverWindows(durability, conditions, run),
];

function evictions({ isAttached }: Durability, { config, load }: Conditions, run: RunEvidence): Exemption[] {
  const { evictionPolicy, maxMemoryBytes } = redisDirectives(config);
  if (evictionPolicy === undefined) return [];
  const freeBytes = isAttached ? 0 : Math.max(0, maxMemoryBytes - IDLE_BYTES - COPIES * run.preloadBytes);
  const duringRun = run.writes().filter(({ untilMs }) => untilMs !== 0);
  const filling = duringRun[Math.floor(freeBytes / (KEY_BYTES + COPIES * (load.get('write')?.valueBytes ?? 0)))];
  const why = `configured: the data may have reached maxmemory, where ${evictionPolicy} evicts any key`;
  return filling === undefined ? [] : [{ why, fromMs: filling.fromMs }];
}

/** A master that is back before a failover serves what it has on disk, and its replicas copy that. */
function restartedMasters({ appendOnly, resyncMs }: Durability, conditions: Conditions, run: RunEvidence): Exemption[] {
  const { syncsEveryWrite, savesOnShutdown, shutdownWaitMs } = redisDirectives(conditions.config);
  const processes = run.processes();
  return processes.flatMap((process): Exemption | [] => {
    const { member, untilMs: endMs } = process;
    const next = successorOf(processes, process);
    if (endMs === Infinity || !keepsSlots(run, member, next?.fromMs ?? Infinity)) return [];
    const fromMs = endMs - MAX_LAG_MS;
    if (next?.life !== process.life) {
      const why = `the master ${member} was lost, and no replica took over`;
      return keepsSlots(run, member, Infinity) ? { why, fromMs } : [];
    }
    const isClean = hasShutDown(process, conditions, shutdownWaitMs);
    if (appendOnly ? isClean || syncsEveryWrite : isClean && savesOnShutdown) return [];
    const missing = appendOnly ? 'the writes since its last fsync' : 'the writes since its last snapshot';
    const sinceMs = disturbedSince(disruptive(run.faults()), endMs, resyncMs) - MAX_LAG_MS;
    return {
      why: `documented: the master ${member} restarted before a failover, without ${missing}`,
      fromMs,
      untilMs: next.fromMs + MAX_LAG_MS,
      writes: appendOnly ? { sinceMs } : ALL_EARLIER,
    };
  });
}

/**
 * A failover loses what the replica had not received, and what the old master accepts until it learns of the failover.
 */
function failoverWindows({ resyncMs }: Durability, conditions: Conditions, run: RunEvidence): Exemption[] {
  const { shutdownWaitMs } = redisDirectives(conditions.config);
  const faults = disruptive(run.faults());
  const processes = run.processes();
  return failoversOf(run).flatMap(({ deposed, promoted, atMs, knownAtMs }) => {
    const sinceMs = disturbedSince(faults, atMs, resyncMs);
    const causes = activeIn(faults, sinceMs, knownAtMs);
    const ofDeposed = processes.filter((one) => one.member === deposed && one.untilMs > sinceMs);
    // On SIGTERM a master waits for its replicas to catch up.
    const isClean = (one: ObservedProcess) => one.untilMs < atMs && hasShutDown(one, conditions, shutdownWaitMs);
    const isOnlyCause = causes.every(({ process, targets }) => process === 'kill' && targets.join() === deposed);
    const before = ofDeposed.filter(({ fromMs }) => fromMs < atMs);
    if (shutdownWaitMs > 0 && isOnlyCause && before.length > 0 && before.every(isClean)) return [];
    const why = `documented: replication is asynchronous, and ${promoted} took over from ${deposed}`;
    const mayBeEmpty = activeIn(faults, sinceMs, atMs).some(
      ({ process = 'pause', targets }) => process !== 'pause' && targets.includes(promoted),
    );
    const writes = mayBeEmpty ? ALL_EARLIER : { sinceMs: sinceMs - MAX_LAG_MS };
    const unaware = ofDeposed.flatMap((process) => {
      const [startMs, endMs] = [Math.max(atMs, process.fromMs), Math.min(knownAtMs, process.untilMs)];
      const fromMs = startMs - MAX_LAG_MS;
      return startMs < endMs ? { why, fromMs, untilMs: endMs, writes: { sinceMs: fromMs } } : [];
    });
    return [{ why, fromMs: atMs - MAX_LAG_MS, untilMs: atMs, writes }, ...unaware];
  });
}
