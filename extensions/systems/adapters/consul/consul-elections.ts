/**
 * When Consul's default reads may be stale. A deposed leader serves them until it steps down. A new one serves them
 * while it still applies its log: only consistent reads wait for that (ConsistentRead in agent/consul/rpc.go).
 */
import type { Exemption, RunEvidence } from '../../../../impl/protocol.ts';

export const STALE_AT_ELECTION = 'documented: default reads may be stale while the leader changes';

/** A server leads before a poll shows it, and a poll may take 8 s. */
const REPORT_DELAY_MS = 10_000;

/**
 * Each exemption ends once the old leaders have stepped down and a write has succeeded, for which the log must have
 * been applied.
 */
export function leaderChanges(run: RunEvidence): Exemption[] {
  const terms = run.roles().filter(({ role }) => role === 'leader');
  const acknowledged = run.writes().filter(({ outcome }) => outcome === 'ok');
  return terms.slice(1).map(({ fromMs: electedMs }, index) => {
    const deposedMs = Math.max(...terms.slice(0, index + 1).map(({ untilMs }) => untilMs));
    const untilMs = acknowledged.find(({ fromMs }) => fromMs >= Math.max(electedMs, deposedMs))?.untilMs;
    // Between two reported leaders there may have been one that no poll saw.
    const fromMs = Math.min(deposedMs, electedMs - REPORT_DELAY_MS);
    // No write is at risk, so later reads must show them all.
    return { why: STALE_AT_ELECTION, fromMs, untilMs, writes: { sinceMs: Infinity } };
  });
}
