/**
 * Charts of the membership views over time: one strip per (observer, subject) pair, or counts if there are too many
 * pairs.
 */
import type { Chart } from '../chart.ts';
import type { MembershipChartData } from '../chart-data/membership.ts';
import { sanitize, shorten } from '../html.ts';
import { PALETTE } from '../palette.ts';
import { background, type ChartLayer, laneLabels, memberLabel, type RunFrame, round, timeAxis } from './frame.ts';

/** Strip height by status, as a fraction of the lane, so that the strips are readable without colour. */
const HEIGHT_FRACTION = { alive: 0.42, suspect: 0.7, dead: 1, left: 0.25 } as const;

/**
 * Charts each observer's view of each subject as a strip, grouped by subject: "how the others saw n4". Data keys: `t`
 * start, `u` end, `y` top, `z` bottom, `s` status, `d` tooltip.
 */
export function viewStripChart(frame: RunFrame, membership: MembershipChartData, id: string): Chart {
  const names = membership.names;
  const lanePx = names.length > 7 ? 7 : 9;
  const gapPx = 8;
  const groupPx = (names.length - 1) * lanePx + gapPx;
  const height = names.length * groupPx;
  const laneTop = (observer: string, subject: string): number => {
    const s = names.indexOf(subject);
    const o = names.indexOf(observer);
    return s * groupPx + gapPx / 2 + (o > s ? o - 1 : o) * lanePx;
  };
  const values = membership.segments.map((segment) => {
    const top = laneTop(segment.observer, segment.subject);
    const stripPx = lanePx * HEIGHT_FRACTION[segment.status];
    const from = round(segment.from / 1e9);
    const until = round(Math.min(frame.endS, segment.until / 1e9));
    const description = `${segment.observer} marked ${segment.subject} ${segment.status}, ${from.toFixed(1)} to ${until.toFixed(1)} s`;
    return {
      t: Math.max(frame.startS ?? 0, from),
      u: Math.max(until, from + 0.01),
      y: round(top + (lanePx - stripPx) / 2),
      z: round(top + (lanePx + stripPx) / 2),
      s: segment.status,
      d: sanitize(description),
    };
  });
  const yScale = { domain: [0, height], range: [0, height], nice: false, zero: false };
  const y = { field: 'y', type: 'quantitative', scale: yScale, axis: null };
  const strips = (status: keyof typeof HEIGHT_FRACTION): ChartLayer => ({
    data: { values: values.filter((value) => value.s === status) },
    mark: { type: 'rect', color: PALETTE[status] },
    encoding: {
      x: timeAxis(frame),
      x2: { field: 'u' },
      y,
      y2: { field: 'z' },
      ...(status === 'alive' ? {} : { description: { field: 'd' } }),
    },
  });
  const groups = names.map((_, index) => ({ y: index * groupPx, t: 0 }));
  const separators = { data: { values: groups }, mark: { type: 'rule', color: '#d8d8d8' }, encoding: { y } };
  const labels = names.map((name) => memberLabel(frame, name));
  const marks = (['alive', 'left', 'suspect', 'dead'] as const).map(strips);
  return {
    id,
    label: `Each member's view of every other member over time, one strip per pair, grouped by observed member`,
    heightPx: height,
    layers: [...background(frame), separators, laneLabelsAt(labels, groupPx, y), ...marks],
  };
}

function laneLabelsAt(names: readonly string[], groupPx: number, y: ChartLayer): ChartLayer {
  const labels = laneLabels(names);
  const values = names.map((name, index) => ({
    y: (index + 0.5) * groupPx,
    name: shorten(`of ${sanitize(name)}`, 19),
  }));
  return { ...labels, data: { values }, encoding: { ...(labels.encoding as ChartLayer), y } };
}

/**
 * Charts the number of (observer, subject) pairs by status, for subjects that were either running or down. Data keys:
 * `t` time, `y` count, `s` status.
 */
export function statusCountChart(
  frame: RunFrame,
  membership: MembershipChartData,
  running: boolean,
  id: string,
): Chart | undefined {
  const values = membership.counts
    .filter((count) => count.running === running && count.status !== 'left' && count.time / 1e9 <= frame.endS)
    .map((count) => ({ t: round(count.time / 1e9), y: count.pairs, s: count.status }));
  if (values.every((value) => value.y === 0)) return undefined;
  const axis = { title: 'pairs', tickCount: 5, format: 'd' };
  const line = (status: 'alive' | 'suspect' | 'dead'): ChartLayer => ({
    data: { values: values.filter((value) => value.s === status) },
    mark: {
      type: 'line',
      interpolate: 'step-after',
      color: PALETTE[status],
      strokeWidth: 2,
      ...(status === 'suspect' ? { strokeDash: [6, 2] } : {}),
    },
    encoding: { x: timeAxis(frame), y: { field: 'y', type: 'quantitative', axis, scale: { zero: true } } },
  });
  return {
    id,
    label: `Views of ${running ? 'running' : 'crashed'} members over time, in pairs of observer and observed member`,
    heightPx: 150,
    layers: [...background(frame), line('alive'), line('suspect'), line('dead')],
  };
}
