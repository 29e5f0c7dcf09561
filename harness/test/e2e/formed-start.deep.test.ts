/**
 * A cluster that starts formed (all members already know each other) is checked as strictly as one whose members join.
 */
// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { Plan } from '../../../domain/model/plan.ts';
import { combineVerdicts } from '../../../domain/model/verdict.ts';
import { ANALYZER_DEPENDENCIES } from '../../app/registry.testkit.ts';
import { createAnalyzer } from '../../run/analyzer.ts';
import { type FaultFlags, measureOnSim, planOf, runOnSim } from './scenario.testkit.ts';

function formedPlan(protocol: string, faults: FaultFlags, options: Parameters<typeof planOf>[2] = {}): Plan {
  const plan = planOf('formed', faults, { protocols: [protocol], nodes: 40, timeMs: 60_000, ...options });
  return { ...plan, hasFormed: true };
}

function linesOf(plan: Plan): HistoryLine[] {
  const lines: HistoryLine[] = [];
  runOnSim(plan, { record: (line) => lines.push(line) });
  return lines;
}

describe.each(['swim', 'consul'])('%s', (protocol) => {
  it.each<[string, FaultFlags, boolean]>([
    ['crashes with state', { kill: '3', loss: '1%' }, false],
    ['crashes without state', { kill: '3', loss: '1%' }, true],
    ['a partition into halves', { partition: 'halves' }, false],
  ])('satisfies all properties under %s', (_, faults, withoutState) => {
    const plan = formedPlan(protocol, faults, { withoutState });
    const { properties, metrics } = measureOnSim(plan);
    expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
    expect(combineVerdicts(properties)).toBe('valid');
    expect(metrics.forming_ms).toBeUndefined();
    expect(metrics[faults.partition === undefined ? 'detection_ms' : 'merge_ms']).toBeDefined();
  });

  it('has the same history when messages pass through the codec', () => {
    const plan = formedPlan(protocol, { kill: '3', loss: '5%' }, { timeMs: 20_000 });
    expect(measureOnSim(plan, { codec: true }).hash).toBe(measureOnSim(plan).hash);
  });

  it('loses messages at the planned rate, although it keeps no per-link state', () => {
    const lines = linesOf(formedPlan(protocol, { loss: '10%' }));
    const [[seen, affected] = [0, 0]] = lines.flatMap((line) =>
      line.type === 'effects' ? Object.values(line.counts) : [],
    );
    expect(seen).toBeGreaterThan(5000);
    expect(Math.abs(affected / seen - 0.1)).toBeLessThan(0.01);
  });

  it('skips refutation when no status changes, and checks convergence from the views', () => {
    const { properties } = measureOnSim(formedPlan(protocol, {}, { timeMs: 5000 }));
    const verdictOf = (property: string) => properties.find(({ name }) => name === property)?.verdict;
    expect([verdictOf('refutation'), verdictOf('convergence')]).toEqual(['not-applicable', 'valid']);
  });

  it('emits no observations for the initial membership', () => {
    const lines = linesOf(formedPlan(protocol, { partition: 'halves' }));
    const first = lines.findIndex(({ type }) => type === 'fault');
    expect(lines.slice(0, first).filter(({ type }) => type === 'observe')).toEqual([]);
    expect(lines.filter((line) => line.type === 'view' && line.view !== undefined)).toHaveLength(1);
  });

  it('violates detection if no member detects a crash', () => {
    const plan = formedPlan(protocol, { kill: '1' }, { withoutState: true, timeMs: 120_000 });
    const analyzer = createAnalyzer(plan, 'sim', ANALYZER_DEPENDENCIES);
    for (const line of linesOf(plan)) if (line.type !== 'observe') analyzer.line(line);
    const detection = analyzer.end().properties.find(({ name }) => name === 'detection');
    expect(detection).toMatchObject({ verdict: 'invalid', violations: 39 });
  });
});
