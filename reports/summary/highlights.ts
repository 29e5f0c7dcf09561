/** The few values that a page shows first. */

import { specOfName } from '../../domain/facts/metrics/format-metric.ts';
import { MAELSTROM_PROTOCOL } from '../../domain/model/claims/declarations.ts';
import type { Measurements } from '../../domain/model/results/measurements.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { plural } from '../../util/format.ts';
import { metricOf } from './latency.ts';
import { isMainProperty, MAIN_PROPERTIES } from './main-properties.ts';
import type { Highlight, LatencyRow, PropertyRow, RunSummary } from './model.ts';
import { worstFirst } from './properties.ts';
import { isRecovery, longestTime } from './recovery.ts';
import { readValue } from './values.ts';

const WORDS = {
  valid: 'passed',
  invalid: 'violated',
  unknown: 'unknown',
  allowed: 'excused',
  unchecked: 'not checked',
};

/**
 * The main properties among the rows of a first screen, after the first other one that fails the run. Each has its
 * worst status.
 */
export function propertyHighlights(properties: readonly PropertyRow[]): Highlight[] {
  const rows = worstFirst(properties);
  const failed = rows.find(
    ({ name, status }) => !isMainProperty(name) && (status === 'invalid' || status === 'unknown'),
  );
  return [...(failed === undefined ? [] : [failed.name]), ...MAIN_PROPERTIES].map((title) => {
    const own = rows.filter(({ name }) => name === title);
    const { status, isPartlyChecked, reason } = own[0] as PropertyRow;
    const protocols = own.flatMap((row) =>
      row.status === status && row.protocol !== MAELSTROM_PROTOCOL ? (row.protocol ?? []) : [],
    );
    return {
      title,
      status,
      value: isPartlyChecked ? 'partly checked' : WORDS[status],
      detail: status === 'unchecked' ? reason : `in ${[...new Set(protocols)].join(', ') || 'this run'}`,
    };
  });
}

/** The longest convergence, or else recovery of any kind, or else latency. One that never completed is the longest. */
function timeHighlight(latency: readonly LatencyRow[]): Highlight {
  const rows = latency
    .filter(({ isPrimary }) => isPrimary)
    .toSorted((a, b) => Math.sign(b.never) - Math.sign(a.never) || b.max.value - a.max.value);
  const row = rows.find((each) => metricOf(each) === 'convergence_ms') ?? rows.find(isRecovery) ?? rows[0];
  if (row === undefined) return { title: 'latency', value: undefined, detail: 'no samples' };
  const time = longestTime(row);
  return { ...time, title: `longest ${time.title}` };
}

export function highlightsOf({
  latency,
  bandwidth: [total],
  resources,
}: Pick<RunSummary, 'latency' | 'bandwidth' | 'resources'>): Highlight[] {
  const peak = total?.sentPeak === undefined ? '' : `; peak ${total.sentPeak.text}`;
  const sent = total === undefined ? 'no traffic was recorded' : `sent on average${peak}`;
  const detail = resources === undefined ? sent : `${sent}; ${resources.replaceAll('\n', '; ')}`;
  return [timeHighlight(latency), { title: 'cost per member', value: total?.sentMean?.text, detail }];
}

export function errorRateHighlight(run: Measurements & Pick<RunVerdict, 'clients'>): Highlight {
  const rate = readValue(run, 'failed_share');
  const operations = run.clients === undefined ? 'operations' : plural(run.clients.operations, 'operation');
  const detail = rate === undefined ? 'no data operations on running members' : `of ${operations} on running members`;
  return { title: specOfName('failed_share')?.title ?? '', value: rate?.text, detail };
}

export function runsHighlight(verdicts: Readonly<Record<'valid' | 'invalid' | 'unknown', number>>): Highlight {
  const { valid, invalid, unknown } = verdicts;
  const value = `${valid} of ${plural(valid + invalid + unknown, 'run')}`;
  return { title: 'valid', value, detail: `${invalid} invalid, ${unknown} unknown` };
}
