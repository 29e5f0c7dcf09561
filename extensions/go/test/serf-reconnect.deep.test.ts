/** Compares the reconnects of the `consul` model with those of Serf's own code, both in the simulator. */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { HistorySink } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { builtinProtocols } from '../../../harness/app/protocol-registry.ts';
import { withCrash } from '../../../harness/capacity/crash.ts';
import { createOpenSim, type SimOptions } from '../../../harness/clusters/sim/sim.ts';
import { makePlan } from '../../../harness/plan/make-plan.ts';
import { runPlanSync } from '../../../harness/run/run-plan.ts';
import { requestOf } from '../../../harness/test/e2e/scenario.testkit.ts';
import { median } from '../../../util/statistics.ts';
import { hasGo } from '../services/build/go-modules.testkit.ts';

type Subject = readonly [protocol: string, settings: object];

const SERF: Subject = ['serf-library', {}];
const MODEL: Subject = ['consul', { stateBytes: 15 }];
const UNTHROTTLED: Subject = ['consul', { stateBytes: 15, throttleReconnect: false }];
const MS = 1e6;

function planOf([protocol, settings]: Subject, nodes: number, reconnectIntervalMs: number, timeMs: number, seed = 'a') {
  const values = Object.entries({ ...settings, reconnectIntervalMs });
  const overrides = values.map(([key, value]) => ({ protocol, key, text: String(value) }));
  const request = { protocols: [protocol], profile: 'default', workloads: [], nodes, timeMs, overrides } as const;
  return { ...makePlan(requestOf(seed, {}, request), builtinProtocols().catalog), idle: undefined };
}

function simulate(plan: Plan, record: HistorySink, options?: SimOptions): void {
  const { byName, analyzerDeps: deps } = builtinProtocols();
  runPlanSync({ plan, cluster: 'sim', open: createOpenSim(byName, options), deps, record, pollLoad: false });
}

/** Returns the whole cluster's attempts per interval. A killed member refuses at once, so no attempt blocks. */
function attemptsPerInterval(subject: Subject, nodes: number, dead: number): number {
  const [intervalMs, fromMs, untilMs] = [100, 60_000, 90_000];
  const plan = planOf(subject, nodes, intervalMs, untilMs);
  const targets = plan.members.slice(-dead).map(({ name }) => name);
  const kill = { id: 'kill-1', type: 'kill', restart: 'with-state', targets, atMs: 5000, untilMs } as const;
  let [nowMs, attempts] = [0, 0];
  const count = (isAttempt: boolean): void => {
    if (isAttempt && nowMs >= fromMs && nowMs < untilMs) attempts++;
  };
  simulate({ ...plan, faults: [kill] }, (line) => (nowMs = 'time' in line ? line.time / MS : 0), {
    createLogger: () => (_, text) => count(text.includes('serf: attempting reconnect')),
    tap: { sent: ({ kind, to }) => count(kind === 'sync' && targets.includes(to)), delivered() {} },
  });
  return (attempts * intervalMs) / (untilMs - fromMs);
}

/** Returns the payload of the busiest member's busiest second after a restart, as the median of three. */
function restartPeak(subject: Subject, nodes: number, intervalMs: number): number {
  const backMs = 40_000;
  const peaks = ['a', 'b', 'c'].map((seed) => {
    let peak = 0;
    simulate(withCrash(planOf(subject, nodes, intervalMs, backMs + 5000, seed), 10_000, backMs), (line) => {
      if (line.type !== 'traffic' || line.time <= backMs * MS) return;
      const sent = Object.values(line.sent).reduce((sum, [, bytes]) => sum + bytes, 0);
      peak = Math.max(peak, sent);
    });
    return peak;
  });
  return median(peaks);
}

describe.skipIf(!hasGo)('the consul model and Serf', () => {
  it.for([
    [4, 1],
    [12, 1],
    [24, 1],
    [12, 4],
    [8, 5],
  ] as const)('attempt as many reconnects among %i members with %i dead', ([nodes, dead]) => {
    const ratio = attemptsPerInterval(MODEL, nodes, dead) / attemptsPerInterval(SERF, nodes, dead);
    // Each count of about 300 attempts has a standard deviation of 6%.
    expect(Math.abs(ratio - 1)).toBeLessThan(0.25);
  });

  // With an interval of 1 s, 24 members have as many chances to reconnect as 720 with the default.
  it('have the same peak at a restart, which needs the throttle', () => {
    const real = restartPeak(SERF, 24, 1000);
    expect(Math.abs(restartPeak(MODEL, 24, 1000) / real - 1)).toBeLessThan(0.25);
    expect(restartPeak(UNTHROTTLED, 24, 1000) / real - 1).toBeGreaterThan(0.25);
  });
});
