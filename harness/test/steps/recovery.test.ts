/** Calibrates `recovery_ms`, which no flag can produce, with a member whose view is wrong for a known time. */
import { expect, it } from 'vitest';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { swim } from '../../../impl/swim/swim.ts';
import type { HistoryLine } from '../../model/history.ts';
import { readMetric } from '../../model/results/measurements.ts';
import { measureOnSim, propertyOf } from '../e2e/scenario.testkit.ts';
import { planOfSteps } from './steps.testkit.ts';

function measure(wrongForMs: number) {
  const ofN1 = new WeakSet<object>();
  let [checkAtMs, nowMs] = [Infinity, (): number => 0];
  const flawed: AnyProtocol = {
    ...swim,
    handle(state, event, ctx) {
      if (ctx.self === 'n1') ofN1.add(state);
      swim.handle(state, event, ctx);
    },
    view: (state, ...rest) =>
      ofN1.has(state) && nowMs() >= checkAtMs && nowMs() < checkAtMs + wrongForMs ? {} : swim.view(state, ...rest),
  };
  const record = (line: HistoryLine): void => {
    if (line.type === 'step' && line.step === '1' && line.event === 'start') checkAtMs = line.time / 1e6;
  };
  const outcome = measureOnSim(planOfSteps(['check']), {
    swap: { swim: flawed },
    record,
    tamper(cluster) {
      nowMs = () => cluster.now() / 1e6;
    },
  });
  return { ...readMetric(outcome, 'recovery_ms.max'), convergence: propertyOf(outcome.properties, 'convergence') };
}

it.each([0, 400, 3000])('measures a recovery of %d ms within its resolution', (ms) => {
  const { low, high } = measure(ms);
  expect(low).toBeGreaterThanOrEqual(ms);
  expect(high).toBeLessThanOrEqual(ms + 250);
});

it('censors a recovery that never completes, after its bound', () => {
  const { low, high, convergence } = measure(Infinity);
  expect([high, convergence.verdict]).toEqual([Infinity, 'invalid']);
  expect(low).toBeGreaterThan(Number(convergence.details?.boundMs));
});
