import { expect, it } from 'vitest';
import { measuredFrom } from '../../domain/facts/metrics/metrics.testkit.ts';
import { SAMPLED_PLAN as plan, sampledLines } from '../../domain/facts/metrics/resources.testkit.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import { ChartRegistry } from '../chart-registry.ts';
import type { ReportModel } from '../report-model.ts';
import { stubRenderer } from '../stub-renderer.testkit.ts';
import { factsOf } from '../synthetic-run.testkit.ts';
import { peaksByMember, resourcesSection } from './resources.ts';

function sectionOf(lines: readonly HistoryLine[]) {
  const facts = factsOf(plan, [], lines);
  const frame = { endS: 3, healS: undefined, faults: [], byzantine: new Set() };
  const model = { plan, facts, frame, timeline: facts.timeline, verdict: measuredFrom(plan, lines) };
  const charts = new ChartRegistry(stubRenderer);
  return { section: resourcesSection(model as unknown as ReportModel, charts), charts: charts.specs };
}

it('charts the resources that changed, with a line for each process', () => {
  const { charts } = sectionOf(
    sampledLines(3, (second, member) =>
      member === 'n2' ? { boot: second < 2 ? 1 : 2, memoryBytes: 1000 + second, openFiles: 20 } : undefined,
    ),
  );
  const values = [3, 2, 1, 0].map((t) => ({ t, y: 1000 + t, process: t < 2 ? 0 : 1 }));
  expect(charts).toMatchObject([{ id: 'memory-bytes', spec: { layer: [{}, { data: { values } }] } }]);
});

it('is left out if nothing was sampled', () => {
  expect(sectionOf(sampledLines(3, () => undefined))).toEqual({ section: undefined, charts: [] });
});

it('draws a thousand restarts as one line that keeps the peak', () => {
  const processes = Array.from({ length: 1000 }, (_, t) => ({ member: 'n1', points: [{ t, y: t === 777 ? 9 : 1 }] }));
  const lines = peaksByMember(processes, 1000);
  expect(lines.map(({ points }) => points.length)).toEqual([200]);
  expect(lines[0]?.points).toContainEqual({ t: 777, y: 9 });
});
