/** The charts of the capacity page: each main metric against the rate, the number of members and the message size. */

import { specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { readMetric } from '../../domain/model/results/measurements.ts';
import type { Layers } from '../../reports/chart.ts';
import type { ChartRegistry } from '../../reports/chart-registry.ts';
import { html, type Markup } from '../../reports/html.ts';
import { seriesColour } from '../../reports/palette.ts';
import { capitalize, displayUnit } from '../../util/format.ts';
import { headlinesOf, mainHeadlines } from './answer.ts';
import { isSameLoad, loadOf, type Point, pointText, valuesOf } from './load.ts';
import { heaviest, type Study } from './study.ts';
import type { CapacitySummary } from './summary.ts';

const AXES = [
  { axis: 'ratePerSecond', name: 'rate', title: 'operations per second' },
  { axis: 'members', name: 'members', title: 'members' },
  { axis: 'messageBytes', name: 'message size', title: 'bytes' },
  { axis: 'preloadKeys', name: 'state', title: 'preloaded keys' },
] as const;
const CURVE_POINTS = 30;

type Plotted = Readonly<Record<'x' | 'value' | 'low' | 'high', number>> & { readonly isRun: boolean };

/** Draws the interval as a band, the value as a line, and a point where it was run. */
function layersOf(points: readonly Plotted[], xTitle: string, yTitle: string, color: string): Layers {
  const x = {
    field: 'x',
    type: 'quantitative',
    scale: { zero: true },
    axis: { title: xTitle, tickCount: 4, grid: false },
  };
  const y = (field: string) => ({ field, type: 'quantitative', axis: { title: yTitle, tickCount: 4, format: ',~f' } });
  const dataOf = (some: readonly Plotted[]) => ({ values: some.map((point) => ({ ...point })) });
  const encoding = { x, y: y('value') };
  return [
    {
      data: dataOf(points),
      mark: { type: 'area', color, opacity: 0.18 },
      encoding: { x, y: y('low'), y2: { field: 'high' } },
    },
    { data: dataOf(points), mark: { type: 'line', color, strokeWidth: 2, strokeDash: [6, 4] }, encoding },
    {
      data: dataOf(points.filter(({ isRun }) => isRun)),
      mark: { type: 'point', color, filled: true, size: 50, opacity: 1 },
      encoding,
    },
  ];
}

/** The rates that `--find rate` ran at this size. They show the approach to the limit, of which a fit knows nothing. */
const searchedRates = ({ rateRuns = [] }: Study, members: number, figure: string): Plotted[] =>
  rateRuns.flatMap((run) => {
    if (run.spec.isInTurns && specOfName(figure)?.unit === 'ms') return [];
    const { value = 0, high = Infinity } = (run.spec.members === members && readMetric(run, figure)) || {};
    return Number.isFinite(high) ? { x: run.spec.ratePerSecond ?? 0, value, low: value, high: value, isRun: true } : [];
  });

export function answerCharts(study: Study, { members, sizes }: CapacitySummary, registry: ChartRegistry): Markup[] {
  const main = heaviest(study);
  const asked: Point = { ...main.load, members };
  const known: Partial<Point>[] = [
    ...sizes.map((size) => ({ members: size })),
    ...study.byLoad.map(({ load }) => load),
    ...main.allRows,
  ];
  return AXES.flatMap(({ axis, name, title }) => {
    const values = valuesOf(known, (point) => point[axis]);
    const [from = 0, until = 0] = [axis === 'members' ? main.largestRun : values[0], values.at(-1)];
    const between = Array.from({ length: CURVE_POINTS }, (_, index) =>
      Math.ceil(from + ((until - from) * index) / CURVE_POINTS),
    );
    const along = valuesOf([...values, ...between.filter((x) => x < until)], (x) => x).map((x) => {
      const point = { ...asked, [axis]: x };
      const own = study.byLoad.find(({ load }) => isSameLoad(load, point));
      return {
        x,
        point,
        estimates: own ?? (main.sampled && axis !== 'preloadKeys' ? main.under(loadOf(point)) : undefined),
      };
    });
    return mainHeadlines(headlinesOf(main, members)).flatMap(({ figure, name: metric }, index) => {
      const estimated = along.flatMap(({ x, point, estimates }) => {
        const estimate = estimates?.valueAt(point.members, figure);
        const { value = 0, between: [low, high] = [0, Infinity], basis } = estimate ?? {};
        return Number.isFinite(high) ? { x, value, low, high, isRun: basis !== 'extrapolated' } : [];
      });
      const searched = axis === 'ratePerSecond' ? searchedRates(study, members, figure) : [];
      const found = searched.length > 1 ? searched : estimated;
      if (found.length < 2) return [];
      const [unit, size] = displayUnit(specOfName(figure)?.unit ?? '', Math.max(...found.map(({ value }) => value)));
      const points = found.map(({ x, value, low, high, isRun }) => ({
        x,
        value: value / size,
        low: low / size,
        high: high / size,
        isRun,
      }));
      const label = `${capitalize(metric)} by ${name}`;
      const chart = {
        id: `${axis}-${index}`,
        label,
        heightPx: 150,
        layers: layersOf(points, title, unit, seriesColour(index)),
      };
      const fixed = pointText({ ...asked, [axis]: undefined });
      const caption = `${fixed && `At ${fixed}. `}${points.some(({ isRun }) => isRun) ? 'Dots are runs.' : 'Estimated.'}`;
      return html`<div><h3>${label}</h3>${registry.compactFigure(chart, [], caption, label)}</div>`;
    });
  });
}
