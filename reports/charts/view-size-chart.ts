/** The number of entries in views over time, beside the number of running members. */
import type { Facts } from '../../domain/facts/facts.ts';
import { endOf } from '../../domain/facts/timeline/uptimes.ts';
import type { Chart } from '../chart.ts';
import { TimeGrid } from '../chart-data/time-grid.ts';
import type { LegendEntry } from '../chart-registry.ts';
import { PALETTE } from '../palette.ts';
import type { RunFrame } from './frame.ts';
import { seriesChart } from './series-chart.ts';

const MAX_BINS = 300;

const SERIES = [
  { key: 'largest', name: 'largest view', colour: PALETTE.dead, strokeDash: [] },
  { key: 'smallest', name: 'smallest view', colour: PALETTE.suspect, strokeDash: [6, 2] },
  { key: 'running', name: 'running members', colour: PALETTE.alive, strokeDash: [2, 2] },
] as const;

export const VIEW_SIZE_LEGEND: readonly LegendEntry[] = SERIES.map(({ name, colour, strokeDash }) => ({
  colour,
  text: name,
  line: strokeDash,
}));

/**
 * Returns undefined if the largest view kept its size after the cluster had formed, and no entry was left over at the
 * end.
 */
export function viewSizeChart(frame: RunFrame, facts: Facts, channel: string, id: string): Chart | undefined {
  const sizes = facts.entries.get(channel)?.source?.sizes() ?? [];
  const views = sizes.filter(({ observer }) => !frame.byzantine.has(observer));
  const endNs = facts.timeline.finalAt ?? facts.timeline.lastTime;
  const grid = new TimeGrid(endNs, MAX_BINS);
  const times = [...Array.from({ length: grid.bins }, (_, bin) => bin * grid.width), endNs];
  const samples = times.flatMap((time) => {
    const isUp = ({ uptime }: (typeof sizes)[number]) => uptime.from <= time && time < (uptime.leftAt ?? endOf(uptime));
    const counts = views.filter(isUp).map((view) => view.at(time));
    if (counts.length === 0) return [];
    const [smallest, largest] = [counts.reduce((a, b) => Math.min(a, b)), counts.reduce((a, b) => Math.max(a, b))];
    return [{ time, smallest, largest, running: sizes.filter(isUp).length }];
  });
  const [last, formedAt] = [samples.at(-1), facts.bootstrapEnd() ?? 0];
  if (last === undefined) return undefined;
  const hasChanged = samples.some(({ time, largest }) => time >= formedAt && largest !== last.largest);
  const hasGrown = facts.timeline.faults.some(({ kind }) => kind === 'add');
  if (!hasChanged && !hasGrown && last.largest <= last.running) return undefined;
  const series = SERIES.map(({ key, ...style }) => ({
    ...style,
    points: samples.map((sample) => ({ t: sample.time / 1e9, y: sample[key] })),
  }));
  return seriesChart(frame, series, { id, label: `View size of ${channel} over time`, yTitle: 'entries' });
}
