/** One lane per member, with the version of each of its processes. Data keys: `t` start, `u` end, `d` description. */

import type { Versions } from '../../domain/facts/timeline/versions.ts';
import type { Version } from '../../nemesis/contract/nemesis.ts';
import type { Chart } from '../chart.ts';
import type { LegendEntry } from '../chart-registry.ts';
import { sanitize } from '../html.ts';
import { PALETTE } from '../palette.ts';
import {
  type ChartLayer,
  laneLabels,
  lanes,
  memberLabel,
  memberLanePx,
  onAxis,
  type RunFrame,
  timeAxis,
} from './frame.ts';

/** As a fraction of the time axis. A process that crashes at its first packet must still be visible. */
const MIN_WIDTH = 1 / 200;

const BARS = [
  { version: 'old', band: 0.24, text: 'old version (thin)' },
  { version: 'new', band: 0.7, text: 'new version (thick)' },
] as const;

const FAILED_STARTS = [
  { version: 'new', shape: 'triangle-up', text: 'new version could not start (▲)' },
  { version: 'old', shape: 'triangle-down', text: 'old version could not start (▼)' },
] as const;

export function versionChart(
  frame: RunFrame,
  members: readonly string[],
  processes: Versions['processes'],
): { chart: Chart; legend: LegendEntry[] } {
  const valuesOf = (version: Version, isFailedStart: boolean): ChartLayer[] =>
    members.flatMap((name, lane) =>
      (processes.get(name) ?? [])
        .filter((each) => each.version === version && each.isFailedStart === isFailedStart)
        .map(({ from, until }) => {
          const [t, u] = [onAxis(frame, from), onAxis(frame, until)];
          const what = isFailedStart ? `could not start at ${t} s` : `from ${t} to ${u} s`;
          const end = onAxis(frame, Math.max(until, from + MIN_WIDTH * frame.endS * 1e9));
          return { lane: `${lane}`, t, u: end, d: sanitize(`${name}: ${version} version ${what}`) };
        }),
    );
  const lanePx = memberLanePx(members.length);
  const encoding = { x: timeAxis(frame), y: lanes(members.length), description: { field: 'd' } };
  const series = [
    ...BARS.map(({ version, band, text }) => ({
      text,
      data: { values: valuesOf(version, false) },
      mark: { type: 'rect', color: PALETTE[version], height: { band } },
      encoding: { ...encoding, x2: { field: 'u' } },
    })),
    ...FAILED_STARTS.map(({ version, shape, text }) => ({
      text,
      data: { values: valuesOf(version, true) },
      mark: { type: 'point', color: PALETTE.fail, shape, filled: true, opacity: 1, size: 8 * lanePx },
      encoding,
    })),
  ].filter(({ data }) => data.values.length > 0);
  return {
    chart: {
      id: 'versions',
      label: `Versions of ${members.length} members over time`,
      heightPx: Math.max(60, members.length * lanePx),
      layers: [
        ...series.map(({ text, ...layer }) => layer),
        laneLabels(members.map((name) => memberLabel(frame, name))),
      ],
    },
    legend: series.map(({ text, mark }) => ({ colour: mark.color, text })),
  };
}
