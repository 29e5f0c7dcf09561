/** Bandwidth over time under the fault windows: the mean per member, stacked by protocol, and the busiest member. */
import { channelOf, type Traffic } from '../../domain/facts/traffic.ts';
import type { Chart } from '../chart.ts';
import { PALETTE } from '../palette.ts';
import { background, type RunFrame, round, timeAxis } from './frame.ts';

export interface ProtocolColour {
  readonly name: string;
  readonly colour: string;
}

/** Returns undefined if no traffic was recorded. */
export function bandwidthChart(
  frame: RunFrame,
  traffic: Traffic,
  protocols: readonly ProtocolColour[],
): Chart | undefined {
  const members = [...traffic.members.values()];
  const widthS = traffic.bucketNs / 1e9;
  const recorded = members.reduce((max, { bytesAt }) => Math.max(max, bytesAt.length), 0);
  const bins = Array.from({ length: Math.min(recorded, Math.floor(frame.endS / widthS)) }, (_, bin) => bin);
  if (bins.length === 0) return undefined;
  // A step needs a point at its end too.
  const steps = (valueAt: (bin: number) => object) =>
    [...bins, bins.length].map((bin) => ({ t: round(bin * widthS), ...valueAt(Math.min(bin, bins.length - 1)) }));
  const tops = bins.map(() => 0);
  // As in `rateAt`, a member that sent for part of a bin counts for all of it. Otherwise the mean could exceed the
  // busiest member.
  const memberSeconds = bins.map((bin) =>
    members.reduce((sum, { secondsAt }) => sum + (secondsAt[bin] ? Math.max(widthS, secondsAt[bin]) : 0), 0),
  );
  const areas = protocols.flatMap(({ name, colour }, index) => {
    const kinds = [...traffic.kinds].filter(([kind]) => channelOf(kind) === name);
    const bases = [...tops];
    for (const bin of bins) {
      const bytes = kinds.reduce((sum, [, { bytesAt }]) => sum + (bytesAt[bin] ?? 0), 0);
      tops[bin] = (bases[bin] ?? 0) + Math.round(bytes / Math.max(widthS, memberSeconds[bin] ?? 0));
    }
    return steps((bin) => ({ base: bases[bin], y: tops[bin], colour, index }));
  });
  const busiest = bins.map((bin) => members.reduce((max, member) => Math.max(max, member.rateAt(bin, widthS)), 0));
  const x = timeAxis(frame);
  const y = {
    field: 'y',
    type: 'quantitative',
    stack: null,
    scale: { domain: [0, 1.08 * Math.max(1, ...busiest, ...tops)], nice: false },
    axis: {
      title: null,
      tickCount: 4,
      labelLimit: 0,
      labelExpr:
        "datum.value < 1e3 ? datum.value + ' B/s' : datum.value < 1e6 ? datum.value / 1e3 + ' kB/s' : datum.value / 1e6 + ' MB/s'",
    },
  };
  const color = { field: 'colour', type: 'nominal', scale: null };
  const layers = [
    ...background(frame),
    {
      data: { values: areas },
      mark: { type: 'area', interpolate: 'step-after', opacity: 0.85 },
      encoding: { x, y, y2: { field: 'base' }, color, detail: { field: 'index', type: 'nominal' } },
    },
    {
      data: { values: steps((bin) => ({ y: Math.round(busiest[bin] ?? 0) })) },
      mark: { type: 'line', interpolate: 'step-after', color: PALETTE.theory, strokeWidth: 1.2 },
      encoding: { x, y },
    },
  ];
  const label = 'Bandwidth sent over time: the mean per member by protocol, and the busiest member';
  return { id: 'bandwidth-overview', label, heightPx: 150, layers };
}
