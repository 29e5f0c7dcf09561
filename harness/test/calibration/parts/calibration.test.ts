/** In the simulator, each part of a recovery ends exactly with the last event for which it had to wait. */
import { expect, it } from 'vitest';
import type { HistoryLine } from '../../../../domain/model/history.ts';
import { partMetric } from '../../../../domain/model/results/recoveries.ts';
import { loadProtocols } from '../../../app/load-custom-protocols.ts';
import { parseSteps } from '../../../app/options/steps/parse-steps.ts';
import { createOpenSim } from '../../../clusters/sim/sim.ts';
import type { Step } from '../../../library/types.ts';
import { makePlan } from '../../../plan/make-plan.ts';
import { runPlanSync } from '../../../run/run-plan.ts';
import { requestOf } from '../../e2e/scenario.testkit.ts';
import { protocolFile } from '../calibration.testkit.ts';

const PARTS = {
  views: ['exact-detector', 'readmitMs', 'status'],
  data: ['exact-repair-map', 'repairMs', 'apply'],
  broadcasts: ['exact-repair', 'repairMs', 'deliver'],
} as const;
/** A heartbeat and two messages. */
const MAX_LAG_MS = 12;
const { protocols } = await loadProtocols(
  Object.values(PARTS).map(([name]) => protocolFile(name)),
  {},
);

function simulate(part: keyof typeof PARTS, ms: number, ending: readonly Step[]) {
  const [name, setting] = PARTS[part];
  const own = part === 'views' ? { beatMs: 10, timeoutMs: 2900 } : {};
  const steps = parseSteps([{ repeat: 2, steps: [{ partition: 'one', for: '3s' }, ...ending] }]);
  const overrides = Object.entries({ [setting]: ms, ...own }).map(([key, value]) => ({
    protocol: name,
    key,
    text: `${value}`,
  }));
  const request = requestOf('parts', {}, { nodes: 3, protocols: [name], steps, overrides });
  const lines: HistoryLine[] = [];
  const result = runPlanSync({
    plan: makePlan(request, protocols.catalog),
    cluster: 'sim',
    open: createOpenSim(protocols.byName, {}),
    deps: protocols.analyzerDeps,
    record: (line) => void lines.push(line),
  });
  return { ...result, lines };
}

const ENDINGS: readonly (readonly Step[])[] = [['check'], [{ sleep: '1s' }, 'check'], [{ sleep: '4s' }, 'check']];

for (const part of ['views', 'data', 'broadcasts'] as const)
  it.each([50, 400, 3000].flatMap((ms) => ENDINGS.map((ending) => [ms, ending] as const)))(
    `measures ${part} that take %d ms, followed by %j`,
    (ms, ending) => {
      const { recoveries = [], lines } = simulate(part, ms, ending);
      const heals = lines.flatMap((line) => (line.type === 'fault' && line.event === 'end' ? line.time : []));
      expect(recoveries).toHaveLength(2);
      for (const [index, { times }] of recoveries.entries()) {
        const healedAt = heals[index] ?? Number.NaN;
        const repairs = lines.flatMap((line) => {
          const afterMs = line.type === 'observe' && line.kind === PARTS[part][2] ? (line.time - healedAt) / 1e6 : -1;
          return afterMs >= ms && afterMs <= ms + MAX_LAG_MS ? expect.closeTo(afterMs, 2) : [];
        });
        const [low, high] = times[partMetric(part)] ?? [];
        expect([times.convergence_ms, low]).toEqual([[low, high], high]);
        // The load's later items may arrive in the same few milliseconds.
        expect(ending.length === 1 ? repairs.slice(-1) : repairs).toContainEqual(high);
        if (ending.length === 1) expect(times.recovery_ms?.[1]).toBeGreaterThanOrEqual(ms - 20);
      }
    },
  );

it.each(['data', 'broadcasts'] as const)('censors %s that never arrive at the end of the check', (part) => {
  const { recoveries = [], properties } = simulate(part, 0, ['check']);
  const [{ atMs = 0, checkedAtMs = 0, times = {} } = {}] = recoveries;
  const censored = [expect.closeTo(checkedAtMs - atMs - 3000, -2), null];
  expect(times).toMatchObject({
    convergence_ms: censored,
    recovery_ms: censored,
    [partMetric(part)]: [expect.any(Number), null],
  });
  expect(properties.filter(({ verdict }) => verdict === 'invalid')).toHaveLength(1);
});
