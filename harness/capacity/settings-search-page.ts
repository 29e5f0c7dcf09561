/**
 * The HTML page of a settings search: bandwidth against detection time for each interval scale, with the goal on the
 * same chart.
 */

import { formatMetric } from '../../domain/facts/metrics/format-metric.ts';
import type { Chart, ChartRenderer, Layers } from '../../reports/chart.ts';
import { ChartRegistry } from '../../reports/chart-registry.ts';
import { documentOf } from '../../reports/document.ts';
import { html, tableFrame } from '../../reports/html.ts';
import { PALETTE } from '../../reports/palette.ts';
import { formatDuration, formatNumber, plural } from '../../util/format.ts';
import { MEAN } from './estimates.ts';
import { type CapacityRequest, describeCapacity } from './request.ts';
import { type Goal, meetsGoal, type SettingsSearchResult, type SettingsTrial, trialText } from './settings-search.ts';

const DASHES = [6, 4];

export function goalPage(
  request: CapacityRequest,
  goal: Goal,
  { members, trials, best }: SettingsSearchResult,
  draw: ChartRenderer,
): string {
  const charts = new ChartRegistry(draw);
  const byFactor = [...trials].sort((a, b) => a.factor - b.factor);
  const rate = (trial: SettingsTrial): string => `${formatMetric(MEAN.sent, trial.bytes)}/s`;
  const summary =
    best === undefined
      ? `None of ${plural(trials.length, 'tested setting')} meets the thresholds.`
      : `${trialText(best)}.`;
  const rows = byFactor.map(
    (trial) =>
      html`<tr><th scope="row">${formatNumber(trial.factor)} ×</th><td class="number">${Number.isNaN(trial.detectionMs) ? 'never' : formatDuration(trial.detectionMs)}</td><td class="number">${rate(trial)}</td><td>${meetsGoal(trial) ? 'yes' : 'no'}</td><td class="prose">${trial.settings}</td></tr>`,
  );
  const legend = [
    { colour: PALETTE.ok, text: 'meets the thresholds' },
    { colour: PALETTE.fail, text: 'does not' },
    { colour: PALETTE.info, text: 'threshold', line: DASHES },
  ];
  return documentOf(
    `Settings for ${members} members · hearsay`,
    html`<main><div class="${best === undefined ? 'invalid' : 'valid'}"><p class="brand">hearsay capacity</p>
<h1><span class="word">${best === undefined ? 'NOT FOUND' : 'FOUND'}</span></h1>
<p class="why">${summary}</p><p>${members} members; ${describeCapacity(request)}.</p></div>
<section id="paces"><h2>Bandwidth against failure detection</h2>
${charts.figure(chart(byFactor, goal), legend, 'Each point scales all intervals and timeouts of the failure detector by one factor.')}
${tableFrame([{ text: 'factor' }, 'failure detection', 'bandwidth per member', { text: 'meets the thresholds' }, { text: 'settings' }], html`<tbody>${rows}</tbody>`)}</section></main>`,
  );
}

function chart(tried: readonly SettingsTrial[], { detect, budget }: Goal): Chart {
  const values = tried
    .filter(({ detectionMs, bytes }) => Number.isFinite(detectionMs) && Number.isFinite(bytes))
    .map((trial) => ({ s: trial.detectionMs / 1000, bytes: trial.bytes, meets: meetsGoal(trial) }));
  const axis = (field: string, title: string, all: readonly number[]) => ({
    field,
    type: 'quantitative',
    scale: { domain: [0, 1.05 * Math.max(...all, 1e-9)], nice: false },
    axis: { title, tickCount: 6, format: ',~f' },
  });
  const goals = { s: (detect?.value ?? 0) / 1000, bytes: budget?.value ?? 0 };
  const x = axis('s', 'failure detection (s)', [...values.map(({ s }) => s), goals.s]);
  const y = axis('bytes', 'bytes/s', [...values.map(({ bytes }) => bytes), goals.bytes]);
  const rule = (encoding: object) => ({
    data: { values: [goals] },
    mark: { type: 'rule', color: PALETTE.info, strokeWidth: 2, strokeDash: DASHES },
    encoding,
  });
  const colour = { condition: { test: 'datum.meets', value: PALETTE.ok }, value: PALETTE.fail };
  const data = { values };
  const layers: Layers = [
    {
      data,
      mark: { type: 'line', color: PALETTE.paused, strokeWidth: 1.5 },
      encoding: { x, y, order: { field: 's' } },
    },
    { data, mark: { type: 'point', filled: true, size: 70, opacity: 1 }, encoding: { x, y, color: colour } },
    ...(detect === undefined ? [] : [rule({ x })]),
    ...(budget === undefined ? [] : [rule({ y })]),
  ];
  return { id: 'goal', label: 'Bandwidth against failure detection time', heightPx: 240, layers };
}
