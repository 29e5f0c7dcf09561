/** The recovery time at each check by repetition, which shows whether a cluster gets slower with every fault. */
import type { Recoveries } from '../../domain/facts/recovery/recoveries.ts';
import type { StepRun } from '../../domain/facts/steps.ts';
import { describeStep } from '../../domain/model/plans/steps.ts';
import { formatDuration } from '../../util/format.ts';
import type { Chart } from '../chart.ts';
import type { LegendEntry } from '../chart-registry.ts';
import { sanitize } from '../html.ts';
import { PALETTE, SERIES_COLOURS } from '../palette.ts';
import { round } from './frame.ts';

const MAX_DOTS = 1000;
const COLOURS = SERIES_COLOURS.filter((colour) => colour !== PALETTE.fail);

interface RecoveryChart {
  readonly chart: Chart;
  readonly legend: readonly LegendEntry[];
  readonly checksPerDot: number;
}

/** Returns undefined if no check was repeated. */
export function recoveryChart(
  checks: readonly StepRun[],
  recoveries: Pick<Recoveries, 'durationMs' | 'slowestOf'>,
): RecoveryChart | undefined {
  const ended = checks.filter(({ end }) => end !== undefined);
  const series = [...Map.groupBy(ended, ({ step }) => step.step)];
  if (series.length === ended.length) return undefined;
  const checksPerDot = Math.ceil(ended.length / MAX_DOTS);
  const repetitions = ended.map(({ step: { repetition = [] } }) => (repetition.length === 1 ? repetition[0] : 0) ?? 0);
  const isOneLoop = repetitions.every((number, at) => number >= (repetitions[at - 1] ?? 1));
  const isUnfinished = ({ end }: StepRun): boolean => end?.event !== 'end';
  const legend = series.map(([step], at) => ({ colour: COLOURS[at % COLOURS.length] ?? '', text: `step ${step}` }));
  const values = series.flatMap(([, runs], index) =>
    runs.flatMap((first, at) => {
      if (at % checksPerDot > 0) return [];
      const group = runs.slice(at, at + checksPerDot);
      const run = group.find(isUnfinished) ?? recoveries.slowestOf(group) ?? first;
      return {
        x: isOneLoop ? (run.step.repetition?.[0] ?? 1) : ended.indexOf(run) + 1,
        y: round(recoveries.durationMs(run) / 1000),
        d: sanitize(
          `${describeStep(run.step)}: ${isUnfinished(run) ? '> ' : ''}${formatDuration(recoveries.durationMs(run))}`,
        ),
        ...(isUnfinished(run) ? { colour: PALETTE.fail, size: 110 } : { colour: legend[index]?.colour, size: 22 }),
      };
    }),
  );
  const axisOf = (field: 'x' | 'y', axis: object) => {
    const domain = [0, 1.03 * Math.max(0.01, ...values.map((value) => value[field]))];
    return { field, type: 'quantitative', scale: { domain, nice: false }, axis };
  };
  const encoding = {
    x: axisOf('x', {
      title: isOneLoop ? 'repetition' : 'checks, in order',
      grid: false,
      tickMinStep: 1,
      tickCount: 10,
      format: ',d',
    }),
    y: axisOf('y', { title: 'recovery (s)', tickCount: 4 }),
    color: { field: 'colour', type: 'nominal', scale: null },
    size: { field: 'size', type: 'quantitative', scale: null },
    description: { field: 'd' },
  };
  const layers = [{ data: { values }, mark: { type: 'point', filled: true, opacity: 0.8 }, encoding }];
  return {
    chart: { id: 'recoveries', label: 'Recovery time by repetition', heightPx: 130, layers },
    legend: ended.some(isUnfinished) ? [...legend, { colour: PALETTE.fail, text: 'not recovered (large)' }] : legend,
    checksPerDot,
  };
}
