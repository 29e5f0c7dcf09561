import { expect, it } from 'vitest';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import type { Cluster } from '../model/cluster.ts';
import type { HistoryLine } from '../model/history.ts';
import { type PlanRunOptions, runPlan, runPlanSync } from './run-plan.ts';

/** A run whose timers never fire, so that no member starts. `during` is called while the cluster runs. */
function idleRun(during: () => Promise<void> | undefined = () => undefined) {
  const lines: HistoryLine[] = [];
  const nothing = (): void => undefined;
  const cluster: Partial<Cluster> = { now: () => 0, at: nothing, finish: nothing, effects: () => ({}), run: during };
  const options = {
    plan: { ...testPlan(), channels: [], workloads: [] },
    cluster: 'sim',
    open: () => cluster as Cluster,
    deps: { protocols: new Map(), checkers: [], measures: false },
    record: (line: HistoryLine) => void lines.push(line),
  } satisfies PlanRunOptions;
  return { options, lines };
}

it.each(['before', 'during', 'after'])('an abort %s the run', async (when) => {
  const controller = new AbortController();
  if (when === 'before') controller.abort();
  const { options, lines } = idleRun(() => void (when === 'during' && controller.abort()));
  const { interrupted } = await runPlan({ ...options, signal: controller.signal });
  controller.abort();
  expect(interrupted).toBe(when !== 'after');
  expect(lines.some((line) => line.type === 'phase' && line.phase === 'heal')).toBe(interrupted);
  expect(lines.at(-1)).toMatchObject({ type: 'end', outcome: interrupted ? 'interrupted' : 'completed' });
});

it('rejects if the heal of an aborted run cannot be recorded', async () => {
  const controller = new AbortController();
  const { options } = idleRun(() => void controller.abort());
  const record = (line: HistoryLine): void => {
    if (line.type === 'phase' && line.phase === 'heal') throw new Error('the disk is full');
  };
  await expect(runPlan({ ...options, record, signal: controller.signal })).rejects.toThrow('the disk is full');
});

it.each(['sim', 'local'])('records and watches every line on %s', async (cluster) => {
  const { options, lines } = idleRun();
  const watched: HistoryLine[] = [];
  await runPlan({ ...options, cluster, watch: () => (line) => void watched.push(line) });
  expect([lines[0]?.type, lines.at(-1)?.type]).toEqual(['phase', 'end']);
  expect(watched).toEqual(lines);
});

it('runs only a synchronous cluster synchronously', () => {
  expect(runPlanSync(idleRun().options).interrupted).toBe(false);
  expect(() => runPlanSync(idleRun(() => Promise.resolve()).options)).toThrow('is not synchronous');
});
