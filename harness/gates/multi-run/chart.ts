/** A histogram of one metric over runs, or two stacked histograms for a comparison. */

import { specOfName } from '../../../domain/facts/metrics/format-metric.ts';
import type { Chart, Layers } from '../../../reports/chart.ts';
import { displayUnit, formatNumber, plural } from '../../../util/format.ts';
import { median } from '../../../util/statistics.ts';

type HistogramLayer = Layers[number];

export interface HistogramSeries {
  /** `before` or `after`. Undefined if there is no comparison. */
  readonly name: string | undefined;
  readonly colour: string;
  /** One value per run that has the metric. Not empty. */
  readonly values: readonly number[];
}

export interface DistributionChart {
  readonly id: string;
  readonly label: string;
  /** The metric key, such as `detection_ms.p50`. */
  readonly name: string;
  readonly sides: readonly HistogramSeries[];
}

const HISTOGRAM_PX = 74;
const MAX_BINS = 40;
/** Bins per square root of the run count. With more bins than runs, most bars would be one run high. */
const BINS_PER_SQRT_RUNS = 3;
/** The tallest bar as a fraction of a histogram's height. The remainder is for the median's label. */
const MAX_BAR_HEIGHT = 0.72;

export function distributionChart({ id, label, name, sides }: DistributionChart): Chart {
  const max = Math.max(...sides.flatMap(({ values }) => values));
  const [unit, unitSize] = displayUnit(specOfName(name)?.unit ?? 'count', max);
  const scaled = sides.map((side) => ({ ...side, values: side.values.map((value) => value / unitSize) }));
  const all = scaled.flatMap(({ values }) => values);
  const bins = Math.min(MAX_BINS, BINS_PER_SQRT_RUNS * Math.sqrt(all.length / sides.length));
  const binWidth = roundBinWidth((Math.max(...all) - Math.min(...all)) / bins);
  const binOf = (value: number): number => Math.floor(value / binWidth + 1e-9);
  const [first, last] = [binOf(Math.min(...all)), binOf(Math.max(...all))];
  const domain = [(first === 0 ? 0 : first - 1) * binWidth, (last + 2) * binWidth];
  const counts = scaled.map(({ values }) => {
    const bins = new Map<number, number>();
    for (const value of values) bins.set(binOf(value), (bins.get(binOf(value)) ?? 0) + 1);
    return bins;
  });
  const highest = Math.max(
    ...counts.flatMap((bins, index) => [...bins.values()].map((count) => count / (scaled[index]?.values.length ?? 1))),
  );
  const x = {
    type: 'quantitative',
    scale: { domain, nice: false, zero: false },
    axis: { title: unit, tickCount: 8, grid: false, format: '~r' },
  };
  const y = { type: 'quantitative', scale: { domain: [0, sides.length], nice: false }, axis: null };
  const layers = scaled.flatMap(({ name: side, colour, values }, index): HistogramLayer[] => {
    const baseY = sides.length - 1 - index;
    const top = baseY + MAX_BAR_HEIGHT + 0.06;
    const bars = [...(counts[index] ?? [])].map(([bin, count]) => ({
      from: bin * binWidth,
      to: (bin + 1) * binWidth,
      ground: baseY,
      top: baseY + (MAX_BAR_HEIGHT * count) / values.length / highest,
      d: `${count} of ${values.length} runs: ${formatNumber(bin * binWidth)} to ${formatNumber((bin + 1) * binWidth)} ${unit}`.trim(),
    }));
    const middle = median(values);
    const position = (middle - (domain[0] ?? 0)) / ((domain[1] ?? 1) - (domain[0] ?? 0));
    const align = position < 0.25 ? 'left' : position > 0.75 ? 'right' : 'center';
    const words = `median ${formatNumber(middle)} ${unit}`.trim();
    const text = [{ middle, ground: baseY, top, words, side, runs: plural(values.length, 'run') }];
    const label = (field: string, dy: number, weight: string): HistogramLayer => ({
      data: { values: text },
      mark: { type: 'text', align: 'right', baseline: 'middle', dy, fontWeight: weight },
      encoding: { x: { value: -8 }, y: { ...y, datum: baseY + 0.4 }, text: { field } },
    });
    return [
      { data: { values: text }, mark: { type: 'rule', color: '#999999' }, encoding: { y: { ...y, field: 'ground' } } },
      {
        data: { values: bars },
        mark: { type: 'rect', color: colour, opacity: 0.75 },
        encoding: {
          x: { ...x, field: 'from' },
          x2: { field: 'to' },
          y: { ...y, field: 'ground' },
          y2: { field: 'top' },
          description: { field: 'd' },
        },
      },
      {
        data: { values: text },
        mark: { type: 'rule', color: '#000000', strokeWidth: 1.5 },
        encoding: { x: { ...x, field: 'middle' }, y: { ...y, field: 'ground' }, y2: { field: 'top' } },
      },
      {
        data: { values: text },
        mark: { type: 'text', align, baseline: 'middle' },
        encoding: { x: { ...x, field: 'middle' }, y: { ...y, datum: top + 0.1 }, text: { field: 'words' } },
      },
      ...(side === undefined ? [] : [label('side', -7, 'bold')]),
      label('runs', side === undefined ? 0 : 8, 'normal'),
    ];
  });
  return { id, label, heightPx: HISTOGRAM_PX * sides.length, layers };
}

const BAR_PX = 36;

/** One labelled bar for each side, for what has no histogram. */
export function barChart(
  id: string,
  label: string,
  bars: readonly { name: string; colour: string; value: number; text: string }[],
): Chart {
  const x = {
    type: 'quantitative',
    scale: { domain: [0, 2 * Math.max(...bars.map(({ value }) => value))] },
    axis: null,
  };
  const y = { type: 'quantitative', scale: { domain: [0, bars.length], nice: false }, axis: null };
  const layers = bars.flatMap((bar, index): HistogramLayer[] => {
    const [data, middle] = [{ values: [bar] }, bars.length - index - 0.5];
    const [end, row] = [
      { ...x, field: 'value' },
      { ...y, datum: middle },
    ];
    return [
      {
        data,
        mark: { type: 'rect', color: bar.colour, opacity: 0.75 },
        encoding: { x: end, x2: { datum: 0 }, y: { ...y, datum: middle - 0.3 }, y2: { datum: middle + 0.3 } },
      },
      { data, mark: { type: 'text', align: 'left', dx: 6 }, encoding: { x: end, y: row, text: { field: 'text' } } },
      {
        data,
        mark: { type: 'text', align: 'right', fontWeight: 'bold' },
        encoding: { x: { value: -8 }, y: row, text: { field: 'name' } },
      },
    ];
  });
  return { id, label, heightPx: BAR_PX * bars.length, layers };
}

/** Returns the smallest of 1, 2, 5, 10, 20, ... that is not below `width`. */
function roundBinWidth(width: number): number {
  const minWidth = Math.max(width, 1e-9);
  const power = 10 ** Math.floor(Math.log10(minWidth));
  return ([1, 2, 5].find((digit) => digit * power >= minWidth) ?? 10) * power;
}
