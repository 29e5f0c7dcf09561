/** A scenario's steps, and the recovery time of each repetition. */
import { recoveriesOf } from '../../domain/facts/recovery/recoveries.ts';
import { describeStep } from '../../domain/model/plans/steps.ts';
import type { ChartRegistry } from '../chart-registry.ts';
import { recoveryChart } from '../charts/recovery-chart.ts';
import { type HtmlValue, html, htmlTable, type Markup } from '../html.ts';
import type { ReportModel } from '../report-model.ts';
import type { StepsSummary } from '../summary/model.ts';
import { brief } from './overview.ts';

const LEGEND = 'Mean and max: the length of a fault, a wait or a recovery, without timeouts.';

export function stepsTable({ table, stops, recoveries }: StepsSummary): Markup {
  const rows = table.rows.map(({ title, cells, details }) => ({
    title: html`<span class="wraps">${title}</span>`,
    cells: [...cells, details],
  }));
  const columns = [...table.columns, { text: 'victims and effects' }];
  return html`${stops.map((text) => html`<p class="warning">${brief(text)}</p>`)}${htmlTable({ title: 'step', columns, rows })}${recoveries.length > 0 && html`<p>${recoveries.join(' ')}</p>`}<p class="note">${LEGEND}</p>`;
}

export function stepsSection(steps: StepsSummary | undefined, figure?: HtmlValue): Markup | undefined {
  return steps && html`<section id="steps"><h2>${steps.table.title}</h2>${stepsTable(steps)}${figure}</section>`;
}

export function recoveryFigure({ facts }: ReportModel, charts: ChartRegistry): Markup | undefined {
  const [{ steps }, recoveries] = [facts, recoveriesOf(facts)];
  const [drawn, slowestCheck] = [recoveryChart(steps.checks, recoveries), recoveries.slowestOf(steps.checks)];
  if (drawn === undefined || slowestCheck === undefined) return undefined;
  const { chart, legend, checksPerDot } = drawn;
  const dots = checksPerDot === 1 ? 'each check' : `the slowest of every ${checksPerDot} checks`;
  return charts.figure(chart, legend, `The recovery time at ${dots}. Longest: ${describeStep(slowestCheck.step)}.`);
}
