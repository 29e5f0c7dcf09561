/** The table of a scenario's steps, for one run or several, in every format. */
import { describeStep, type StepLabel } from '../../domain/model/plans/steps.ts';
import { inNumericOrder, type StepTotal, sumByStep } from '../../domain/model/results/step-totals.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { formatDuration, formatNumber, names, plural, sentence } from '../../util/format.ts';
import type { TableRow } from '../table.ts';
import type { StepsSummary } from './model.ts';
import { describeRecoveries } from './recovery-parts.ts';

const MAX_VICTIMS = 7;
const MAX_STOPS = 3;

/** Returns undefined if the scenario has none. */
export function stepsSummary(results: readonly Pick<RunVerdict, 'steps' | 'recoveries'>[]): StepsSummary | undefined {
  const runs = results.map(({ steps }) => steps);
  if (runs.every((run) => run === undefined)) return undefined;
  const stops = runs.flatMap((run, index) => {
    const who = runs.length === 1 ? '' : `run ${index + 1} `;
    return run?.stop ? sentence(`${who}stopped in ${describeStep(run.stop)}: ${run.stop.reason}`) : [];
  });
  const more = stops.splice(MAX_STOPS).length;
  return {
    table: {
      title: runs.length === 1 ? 'Steps' : `Steps of ${plural(runs.length, 'run')}`,
      columns: ['ran', 'mean', 'max'],
      rows: sumByStep(runs.flatMap((run) => run?.totals ?? [])).map(rowOf),
    },
    stops: more === 0 ? stops : [...stops, `${plural(more, 'more run')} stopped early.`],
    recoveries: describeRecoveries(results.flatMap(({ recoveries = [] }) => recoveries)),
  };
}

function rowOf(total: StepTotal): TableRow {
  const { step, text, planned, begun, completed, timeouts, withoutEffect, seen } = total;
  const times = [total.totalMs / completed, total.maxMs].map((ms) => (completed === 0 ? '-' : formatDuration(ms)));
  const victims = Object.entries(total.victims)
    .sort(([a], [b]) => inNumericOrder(a, b))
    .map(([name, count]) => (count === 1 ? name : `${name} ×${formatNumber(count)}`));
  const effects = Object.entries(total.affected).map(
    ([unit, count]) => `${formatNumber(count)} of ${formatNumber(seen[unit] ?? 0)} ${unit} affected`,
  );
  const unfinished = begun - completed - timeouts;
  const parts = [
    victims.length > 0 && names(victims, MAX_VICTIMS),
    ...effects,
    withoutEffect > 0 && (begun === 1 ? 'no effect' : `${plural(withoutEffect, 'repetition')} without effect`),
    timeouts > 0 && plural(timeouts, 'timeout'),
    unfinished > 0 && `${formatNumber(unfinished)} aborted`,
  ].filter(Boolean);
  return {
    title: `${step} ${text}`,
    cells: [begun === planned ? formatNumber(begun) : `${formatNumber(begun)} of ${formatNumber(planned)}`, ...times],
    details: parts.length === 0 ? [] : [parts.join('; ')],
  };
}

/** Such as `step 1.5, repetition 7`. */
export const positionOf = ({ step, repetition }: StepLabel): string =>
  `step ${step}${repetition === undefined ? '' : `, repetition ${repetition.join('.')}`}`;
