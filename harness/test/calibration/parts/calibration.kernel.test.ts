/** Each part of a real service's recovery is measured within 100 ms or 10%, whatever steps follow the heal. */
// @module-tag slow
import { describe, it, type TestContext } from 'vitest';
import { partMetric, RECOVERY_PARTS, type RecoveryPart } from '../../../../domain/model/results/recoveries.ts';
import { startTestEngine, whyNoEngine } from '../../../clusters/docker/engine.testkit.ts';
import { whySystemCannotRun } from '../../../clusters/netns/requirements.testkit.ts';
import type { Step } from '../../../library/types.ts';
import { watchHostLoad } from '../../e2e/host-load.testkit.ts';
import { retryIfOverloaded } from '../../e2e/overload.testkit.ts';
import { BEAT_MS, PARTITION, runParts } from './parts.testkit.ts';

const DELAYS = [50, 400, 3000];
const ENDINGS: readonly (readonly Step[])[] = [
  ['check'],
  [{ sleep: '1s' }, 'check', { sleep: '500ms' }],
  [{ until: 'converged' }, 'check'],
];
const STEPS = ENDINGS.map((ending): Step => ({ repeat: DELAYS.length, steps: [PARTITION, ...ending] }));

async function calibrate(
  context: TestContext,
  part: RecoveryPart,
  cluster: 'netns' | 'docker',
  dockerHost: string | undefined,
) {
  const verdict = await runParts(
    context,
    part,
    DELAYS,
    { steps: STEPS, cluster, dockerHost },
    { broadcast: 'reliable' },
  );
  const rows = (verdict.recoveries ?? []).flatMap(({ times }, index) =>
    (['convergence_ms', partMetric(part)] as const).map((metric) => {
      const [ms = 0, bounds = []] = [DELAYS[index % DELAYS.length], times[metric]];
      const isClose = (bound: number | null) =>
        Math.abs((bound ?? Infinity) - ms - BEAT_MS / 2) <= Math.max(100, ms / 10);
      return {
        isRight: bounds.filter(isClose).length === 2,
        text: `${index}: ${metric} ${bounds.join(' to ')} for ${ms}`,
      };
    }),
  );
  return { ...verdict, rows, errors: rows.flatMap(({ isRight, text }) => (isRight ? [] : text)) };
}

for (const cluster of ['netns', 'docker'] as const) {
  const whyNot = cluster === 'docker' ? whyNoEngine() : await whySystemCannotRun('node', 'install Node.js');
  describe.skipIf(whyNot !== undefined)(`on ${cluster}`, () => {
    it.for(RECOVERY_PARTS)('measures the %s', async (part, context) => {
      const engine = cluster === 'docker' ? await startTestEngine() : undefined;
      context.onTestFinished(() => engine?.stop());
      const skipIfOverloaded = watchHostLoad(context);
      const { rows, errors, steps } = await retryIfOverloaded(
        () => calibrate(context, part, cluster, engine?.host),
        (result) => result.errors.length === 0,
      );

      context.expect(steps?.stop).toBeUndefined();
      skipIfOverloaded(errors.length > 0);
      context.expect([rows.length, errors]).toEqual([2 * DELAYS.length * ENDINGS.length, []]);
    });
  });
}
