/**
 * No vacuous passes: every positive statement needs evidence in the history. Once that evidence is removed, neither the
 * terminal nor the report may make the statement.
 */

import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { exitCode } from '../../../domain/model/results/exit-code.ts';
import { combineVerdicts, type RunVerdict, VERDICT_FORMAT, VERDICT_VERSION } from '../../../domain/model/verdict.ts';
import { prepareSlos } from '../../../domain/slo/evaluate.ts';
import { parseSloFile } from '../../../domain/slo/slo-file.ts';
import type { Data } from '../../../impl/protocol.ts';
import { summarizeRun } from '../../../reports/summary/run.ts';
import { runText } from '../../../reports/terminal/run.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.testkit.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { planOf, runOnSim } from './scenario.testkit.ts';

type History = readonly HistoryLine[];

const SLOS = '{"detection_ms.max": "< 60s", "merge_ms.max": "< 60s", "write_all_ms.max": "< 60s"}';

function simulate(
  seed: string,
  faults: Parameters<typeof planOf>[1],
): { readonly plan: Plan; readonly lines: History } {
  const plan = planOf(seed, faults, { timeMs: 30_000, faultForMs: 12_000, faultEveryMs: 25_000 });
  const lines: HistoryLine[] = [];
  runOnSim(plan, { record: (line) => lines.push(line) });
  return { plan, lines };
}

/** Returns the summary of a history as the terminal prints it. The report shows the same model. */
function summaryOf(plan: Plan, lines: History): string {
  const analyzer = createAnalyzer(plan, 'sim', ANALYZER_DEPENDENCIES);
  for (const line of lines) analyzer.line(line);
  const analysis = analyzer.end();
  const scopes = { workloads: plan.workloads.map(({ name }) => name), channels: plan.channels.map(({ name }) => name) };
  const sloResults = prepareSlos(parseSloFile(SLOS, 'slos', scopes), plan)(analysis);
  const verdict = combineVerdicts(analysis.properties);
  const run: RunVerdict = {
    format: VERDICT_FORMAT,
    version: VERDICT_VERSION,
    hearsay: '1.2.3',
    seed: 's',
    cluster: 'sim',
    runDir: null,
    historyHash: '',
    ...analysis,
    ...sloResults,
    verdict,
    exitCode: exitCode(verdict, sloResults),
  };
  const summary = summarizeRun(plan, run);
  return [false, true]
    .map((isVerbose) => runText(summary, { paint: (_, text) => text, columns: 100, isVerbose }))
    .join('');
}

/** Matches a latency row in which at least the median, or the maximum of few samples, is a finite time. */
const rowOf = (key: string): RegExp => new RegExp(`/${key} +[\\d,]+ +(- +)*[\\d.]`);

const KILLED = simulate('good words', { kill: '1' });
const PARTITIONED = simulate('good words', { partition: true });

const withoutKinds =
  (...kinds: readonly string[]) =>
  (lines: History): History =>
    lines.filter((line) => line.type !== 'observe' || !kinds.includes(line.kind));
const withoutTypes =
  (...types: readonly string[]) =>
  (lines: History): History =>
    lines.filter(({ type }) => !types.includes(type));
const withoutCounts = (lines: History): History =>
  lines.map((line) => (line.type === 'effects' ? { ...line, counts: {} } : line));
/** Turns every completed operation into a timeout. */
const allTimedOut = (lines: History): History =>
  lines.map((line): HistoryLine => {
    if (line.type !== 'ok' && line.type !== 'fail') return line;
    const { value: _, ...rest } = line as { readonly value?: Data } & typeof line;
    return { ...rest, type: 'info', error: 'timeout' } as HistoryLine;
  });

describe('a positive statement needs evidence', () => {
  it.each([
    ['crashes were detected', KILLED, rowOf('detection_ms'), withoutKinds('status', 'recall')],
    ['detection holds', KILLED, /✓ swim .*detection/, withoutKinds('status', 'recall')],
    ['detection holds, without its end', KILLED, /✓ swim .*detection/, withoutTypes('phase', 'end')],
    ['the partition recovered', PARTITIONED, rowOf('merge_ms'), withoutKinds('status', 'recall')],
    ['views agree', PARTITIONED, /✓ swim .*convergence/, withoutTypes('view')],
    ['writes propagated', PARTITIONED, rowOf('write_all_ms'), withoutKinds('apply')],
    ['no write is lost', PARTITIONED, /✓ anti-entropy .*lost-writes/, withoutTypes('view')],
    ['reads are correct', PARTITIONED, /✓ anti-entropy .*stale-reads/, allTimedOut],
    ['broadcasts arrived', PARTITIONED, rowOf('broadcast_all_ms'), withoutKinds('deliver')],
    ['clients were served', KILLED, / operation_ms +\d/, withoutTypes('invoke', 'ok', 'fail', 'info')],
    ['clients got responses', PARTITIONED, / operation_ms +[\d,]+ +\d/, allTimedOut],
    ['faults took effect', PARTITIONED, /✓ run .*fault-effect/, withoutCounts],
    ['SLOs are met', PARTITIONED, /SLOs? met/, withoutKinds('status', 'recall', 'apply')],
    ['properties hold', PARTITIONED, /properties hold/, withoutTypes('phase', 'end')],
    ['the run is valid', PARTITIONED, /^valid/m, withoutTypes('view')],
    ['the run is valid, without effective faults', PARTITIONED, /^valid/m, withoutCounts],
  ] as const)('%s', (_, { plan, lines }, statement, withoutEvidence) => {
    expect(summaryOf(plan, lines)).toMatch(statement);
    expect(summaryOf(plan, withoutEvidence(lines))).not.toMatch(statement);
  });
});
