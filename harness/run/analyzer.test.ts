/** If the analysis throws, no verdict that depends on the failed part may be valid. */
import { describe, expect, test } from 'vitest';
import { OVERLOADED } from '../model/overload.ts';
import type { Plan } from '../model/plan.ts';
import { combineVerdicts, type PropertyResult } from '../model/verdict.ts';
import { type AnalyzerDependencies, createAnalyzer } from './analyzer.ts';

const plan: Plan = {
  format: 'hearsay-plan',
  version: 1,
  seed: 's',
  members: [{ name: 'n1', startAtMs: 0 }],
  channels: [],
  workloads: [],
  operations: [],
  faults: [],
  operationTimeoutMs: 1000,
  closing: { healAtMs: 1000, pollEveryMs: 100, deadlineMs: 1000 },
  network: { latencyMs: 1, jitterMs: 0 },
};

const fine = { name: 'fine', verdict: 'valid', reason: 'all is well', judged: 1, violations: 0 } as const;
const crash = (): never => {
  throw new TypeError('an unexpected error');
};

function analyze(failing: 'nothing' | 'the facts' | 'the metrics' | 'a checker') {
  const deps = {
    protocols: new Map(),
    checkers: [
      { name: 'fine', create: () => ({ lineKinds: ['phase'], line: () => undefined, end: () => [fine] }) },
      ...(failing === 'a checker'
        ? [{ name: 'shaky', create: () => ({ lineKinds: ['phase'], line: crash, end: () => [fine] }) }]
        : []),
    ],
  } as unknown as AnalyzerDependencies;
  const analyzer = createAnalyzer(plan, 'sim', deps);
  if (failing === 'the facts') analyzer.context.facts.traffic.add = crash;
  if (failing === 'the metrics') analyzer.context.facts.bootstrapEnd = crash;
  analyzer.line({ type: 'phase', time: 0, phase: 'load' });
  const counts = { sent: { 'x.y': [10, 100] }, received: {}, dropped: {} } as const;
  analyzer.line({
    type: 'traffic',
    time: 1e9,
    since: 0,
    member: 'n1',
    life: 1,
    ...counts,
    wallAheadMs: 0,
    monotonicMs: 1,
  });
  analyzer.line({ type: 'phase', time: 1e9, phase: 'heal' });
  return analyzer.end();
}

const MEASURED = { messages_per_member_second: 10 };

test('verdicts are unchanged if nothing throws', () => {
  expect(analyze('nothing')).toMatchObject({ properties: [fine], metrics: MEASURED });
});

test.each([
  ['the facts', ['fine', 'metrics'], {}],
  ['the metrics', ['metrics'], {}],
  ['a checker', ['shaky'], MEASURED],
] as const)('an exception in %s gives the verdict unknown', (failing, names, metrics) => {
  const { properties, metrics: measured } = analyze(failing);
  const unknown = properties.filter(({ verdict }) => verdict === 'unknown');
  expect(unknown.map(({ name }) => name)).toEqual(names);
  for (const { reason } of unknown) expect(reason).toContain('an unexpected error');
  expect(combineVerdicts(properties)).toBe('unknown');
  expect(measured).toMatchObject(metrics);
});

describe('on an overloaded host', () => {
  type Found = Pick<PropertyResult, 'verdict' | 'isLate'>;
  const analyzeOne = (found: Found, isOverloaded = true) => {
    const one = { ...fine, reason: 'what was found', ...found };
    const deps = {
      protocols: new Map(),
      checkers: [{ name: 'one', create: () => ({ lineKinds: [], line: () => undefined, end: () => [one] }) }],
    } as unknown as AnalyzerDependencies;
    const analyzer = createAnalyzer(plan, 'local', deps);
    // The controller was late for a third of the time, or not at all.
    analyzer.line({ type: 'lateness', time: 3e9, since: 0, lateMs: isOverloaded ? 1000 : 0 });
    const { properties, overrun } = analyzer.end();
    return { verdict: properties[0]?.verdict, reason: properties[0]?.reason, overrun };
  };

  test('a missed time bound becomes unknown, with both reasons, and the overload is reported', () => {
    const late: Found = { verdict: 'invalid', isLate: true };
    const { verdict, reason, overrun } = analyzeOne(late);
    expect(verdict).toBe('unknown');
    expect(overrun).toContain(OVERLOADED);
    expect(reason).toBe(`${overrun}; what was found`);
    expect(analyzeOne(late, false)).toEqual({ verdict: 'invalid', reason: 'what was found', overrun: undefined });
  });

  test.each<Found>([
    { verdict: 'invalid' },
    { verdict: 'valid' },
    { verdict: 'unknown' },
    { verdict: 'not-applicable' },
  ])('other verdicts are unchanged: $verdict', (found) => {
    expect(analyzeOne(found)).toEqual({ verdict: found.verdict, reason: 'what was found', overrun: undefined });
  });
});

describe('the optional parts of an analysis', () => {
  const create = () => createAnalyzer(plan, 'local', { protocols: new Map(), checkers: [], measures: false });
  const config = { type: 'observe', kind: 'config', time: 0, member: 'n1', life: 1, channel: 'c' } as const;

  test('are absent if the history has nothing for them', () => {
    expect(create().end()).toStrictEqual({ properties: [], metrics: {} });
  });

  test('include the configuration that members reported, with a caveat if it differs', () => {
    const analyzer = create();
    analyzer.line({ ...config, equal: ['a'], unreported: ['b', 'c'], differences: ['y is 2'] });
    analyzer.line({ ...config, member: 'n2', equal: ['a', 'b'], unreported: [], differences: ['x is 1'] });
    const { configReadBack, caveats } = analyzer.end();
    expect(configReadBack).toEqual({ members: 2, equal: 2, unreported: ['c'], differences: ['x is 1', 'y is 2'] });
    expect(caveats).toEqual([expect.stringContaining('x is 1; y is 2')]);
  });

  test('mention a failed read of the configuration only if no member answered', () => {
    const analyzer = create();
    const empty = { ...config, equal: [], unreported: [], differences: [] };
    analyzer.line({ ...empty, error: 'timeout' });
    expect(analyzer.end().caveats).toEqual(['the configuration could not be read back: timeout']);
    analyzer.line(empty);
    expect(analyzer.end().caveats).toBeUndefined();
  });
});
