/** If the analysis throws, no verdict that depends on the failed part may be valid. */

import { describe, expect, test } from 'vitest';
import type { Checker } from '../../domain/facts/checker.ts';
import { claim } from '../../domain/facts/history.testkit.ts';
import type { HistoryLine } from '../../domain/model/history.ts';
import type { Plan } from '../../domain/model/plan.ts';
import { combineVerdicts, type PropertyResult } from '../../domain/model/verdict.ts';
import { type AnalyzerDependencies, createAnalyzer } from './analyzer.ts';
import { declared, MS, type PlanChanges, smallPlan } from './fakes.testkit.ts';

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

const fine = { name: 'assertions', verdict: 'valid', reason: 'all is well', judged: 1, violations: 0 } as const;
const crash = (): never => {
  throw new TypeError('an unexpected error');
};

function analyze(failing: 'nothing' | 'the facts' | 'the metrics' | 'a checker') {
  const deps = {
    protocols: new Map(),
    checkers: [
      { name: 'assertions', create: () => ({ lineKinds: ['phase'], line: () => undefined, end: () => [fine] }) },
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
  ['the facts', ['assertions', 'metrics'], {}],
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

test.each([
  ['convergence', undefined, 'unknown'],
  ['convergence', 'diverged', 'unknown'],
  ['lost-writes', 'fault-free', 'unknown'],
  ['responsiveness', 'never', 'unknown'],
  ['no-crash', 'at-start', 'unknown'],
  ['no-crash', 'bystander', 'invalid'],
  ['phantom-values', 'failed-write', 'invalid'],
  ['linearizability', 'unwritten', 'invalid'],
])('after a full neighbour table, %s with the violation %s is %s', (name, form, expected) => {
  const forms = [{ form, count: 1, witness: { summary: '', lines: [] } }];
  const found = { ...fine, name, channel: 'swim', ...(form && { verdict: 'invalid', violations: 1, forms }) };
  const analyzeWith = (neighbourTableFulls: number | undefined) => {
    const checkers = [{ name, create: () => ({ end: () => [found] }) }];
    const analyzer = createAnalyzer(plan, 'docker', {
      protocols: new Map(),
      checkers,
    } as unknown as AnalyzerDependencies);
    const counts = { sent: { 'x.y': [10, 100] }, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 1 } as const;
    analyzer.line({ type: 'phase', time: 0, phase: 'load' });
    analyzer.line({ type: 'traffic', time: 1e9, since: 0, member: 'n1', life: 1, ...counts });
    analyzer.line({ type: 'phase', time: 1e9, phase: 'heal' });
    analyzer.line({ type: 'hosts', time: 1e9, neighbourTableFulls });
    const { properties, metrics } = analyzer.end();
    return [combineVerdicts(properties), metrics];
  };
  expect(analyzeWith(undefined)).toEqual([found.verdict, expect.objectContaining(MEASURED)]);
  expect(analyzeWith(3)).toEqual([expected, {}]);
});

/** A missed time bound, and the stall that can explain it. */
function late(stall: string | undefined): PropertyResult {
  const witness = { summary: 'late', lines: [], stall };
  return {
    ...fine,
    verdict: 'invalid',
    isLate: true,
    violations: 1,
    witness,
    forms: [{ form: 'late', count: 1, witness }],
  };
}

describe('on a host that stalled', () => {
  const analyzeOne = (found: PropertyResult, timeMs: number) => {
    const one = { ...found, reason: 'what was found' };
    const deps = {
      protocols: new Map(),
      checkers: [{ name: 'one', create: () => ({ lineKinds: [], line: () => undefined, end: () => [one] }) }],
    } as unknown as AnalyzerDependencies;
    const analyzer = createAnalyzer(plan, 'local', deps);
    analyzer.line({ type: 'lateness', time: timeMs * MS, since: 0, lateMs: 1000 });
    const { properties, overrun, isOverloaded } = analyzer.end();
    return { verdict: properties[0]?.verdict, reason: properties[0]?.reason, overrun, isOverloaded };
  };

  test('a missed time bound that a stall explains is unknown, however low the mean load', () => {
    expect(analyzeOne(late('n1 stalled'), 100_000)).toEqual({
      verdict: 'unknown',
      reason: 'n1 stalled; what was found',
      overrun: 'n1 stalled',
      isOverloaded: true,
    });
    expect(analyzeOne(fine, 100_000).isOverloaded).toBeUndefined();
  });

  test.each<PropertyResult>([
    late(undefined),
    { ...fine, verdict: 'invalid' },
    fine,
    { ...fine, verdict: 'unknown' },
    { ...fine, verdict: 'not-applicable' },
  ])('other verdicts are unchanged, however high the mean load: $verdict', (found) => {
    expect(analyzeOne(found, 3000)).toEqual({ verdict: found.verdict, reason: 'what was found', isOverloaded: true });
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

function analysisOf(
  deps: Partial<AnalyzerDependencies>,
  changes: PlanChanges = {},
  lines: readonly HistoryLine[] = [],
) {
  const analyzer = createAnalyzer(smallPlan(changes), 'local', {
    protocols: declared({}),
    checkers: [],
    measures: false,
    ...deps,
  });
  for (const line of lines) analyzer.line(line);
  return analyzer.end();
}

const returning = (...results: PropertyResult[]) => [{ name: 'one', create: () => ({ end: () => results }) }];
const load: HistoryLine = { type: 'phase', time: 0, phase: 'load' };

describe('a checker', () => {
  test.each<[string, () => Checker, string]>([
    ['when it is created', crash, 'TypeError: an unexpected error'],
    ['at the end', () => ({ end: crash }), 'TypeError: an unexpected error'],
    [
      'at each line',
      () => {
        let count = 0;
        const line = (): never => {
          throw `line ${++count}`;
        };
        return { lineKinds: ['phase'], line, end: () => [fine] };
      },
      'line 1',
    ],
  ])('that throws %s has its first error reported', (_, create, error) => {
    expect(analysisOf({ checkers: [{ name: 'one', create }] }, {}, [load, load]).properties).toEqual([
      { name: 'one', verdict: 'unknown', reason: `the checker crashed: ${error}`, judged: 0, violations: 0 },
    ]);
  });

  test('gets only the lines that it requests, and its amounts count only if it did not throw', () => {
    const seen: HistoryLine[] = [];
    const counting = (line: (line: HistoryLine) => void): Checker => ({
      lineKinds: ['phase'],
      line,
      end: () => [],
      amounts: () => [['lost_keys', 2, 5]],
    });
    const checkers = [(line: HistoryLine) => void seen.push(line), crash].map((line) => ({
      name: 'one',
      create: () => counting(line),
    }));
    const { amounts } = analysisOf({ checkers, measures: true }, {}, [load, { type: 'clocks', time: 0, hosts: [] }]);
    expect([seen, amounts]).toEqual([[load], { lost_keys: [2, 5] }]);
  });
});

test.each<[Partial<PropertyResult>, true | undefined]>([
  [{}, true],
  [{ name: 'assertions' }, undefined],
  [{ judged: 0 }, undefined],
  [{ violations: 2 }, undefined],
  [{ exemptions: undefined }, undefined],
])('a property that a fault tests, and that the run is exempt from, with %j is open: %s', (change, isOpen) => {
  const exempt: PropertyResult = {
    ...fine,
    name: 'convergence',
    verdict: 'not-applicable',
    exemptions: [{ cause: 'faults', why: 'no quorum', fromMs: 0 }],
    ...change,
  };
  const faults = [{ id: 'p', type: 'pause', atMs: 1, untilMs: 2, targets: ['n1'] }] as const;
  expect(analysisOf({ checkers: returning(exempt) }, { faults }).properties).toEqual([{ ...exempt, isOpen }]);
});

test('a protocol with default claims is listed, and its own guarantees are marked', () => {
  const protocols = declared({ claims: [{ ...claim('convergence'), isDefault: true }, claim('linearizability')] });
  const results = (['convergence', 'linearizability'] as const).map((name) => ({ ...fine, name, channel: 'c' }));
  const { unpromised, properties } = analysisOf({ protocols, checkers: returning(...results) });
  expect([unpromised, properties.map(({ isPromised }) => isPromised)]).toEqual([['c'], [undefined, true]]);
});

test('results that rest on assumptions are revised, and all caveats are collected', () => {
  const deps: Partial<AnalyzerDependencies> = {
    protocols: declared({ caveat: 'of the protocol' }),
    checkers: returning(fine),
    discountAssumptions: (_, __, results) => ({
      properties: results.map((one) => ({ ...one, verdict: 'unknown' })),
      caveats: ['assumed'],
    }),
  };
  expect(analysisOf(deps, { caveats: ['of the plan'] })).toEqual({
    properties: [{ ...fine, verdict: 'unknown' }],
    metrics: {},
    caveats: ['of the protocol', 'of the plan', 'assumed'],
  });
});

test('overlapping stalls count once, and one missed bound among other results is an overrun', () => {
  const counts = { life: 1, sent: {}, received: {}, dropped: {}, wallAheadMs: 0, monotonicMs: 0, lateMs: 800 };
  const stall = (member: string, sinceMs: number): HistoryLine => ({
    type: 'traffic',
    member,
    since: sinceMs * MS,
    time: (sinceMs + 1000) * MS,
    ...counts,
  });
  const checkers = returning(fine, late('n2 stalled'));
  expect(analysisOf({ checkers }, {}, [stall('n1', 1000), stall('n2', 1500), stall('n1', 4000)])).toMatchObject({
    stalledMs: 2500,
    isOverloaded: true,
    cpuWait: { fraction: 0.8, maxMs: 800 },
    stall: expect.stringContaining('n1, n2 stalled for 800 ms'),
    overrun: 'n2 stalled',
  });
});

test('a measured run has the availability for clients, as the members report it, and membership anomalies', () => {
  const head = { process: 0, op: 0, member: 'n1', f: 'write' };
  const observed = { type: 'observe', member: 'n1', life: 1, channel: 'c' } as const;
  const lines: HistoryLine[] = [
    ...['n1', 'n2', 'n3'].map(
      (member) => ({ type: 'member', time: 0, member, life: 1, event: 'up', boot: 1 }) as const,
    ),
    {
      type: 'invoke',
      time: 100 * MS,
      planned: 100 * MS,
      workload: 'register',
      channel: 'c',
      value: { key: 'k' },
      ...head,
    },
    { type: 'fail', time: 110 * MS, error: 'refused', ...head },
    { ...observed, time: 200 * MS, kind: 'serves', serves: true, answers: 4 },
    { ...observed, time: 250 * MS, kind: 'status', subject: 'n2', subjectLife: 1, incarnation: 0, status: 'alive' },
    { ...observed, time: 300 * MS, kind: 'status', subject: 'n2', subjectLife: 1, incarnation: 0, status: 'dead' },
    { type: 'end', time: 2000 * MS, outcome: 'completed' },
  ];
  expect(analysisOf({ measures: true }, {}, lines)).toMatchObject({
    clients: { operations: 1, failed: 1 },
    serving: { system: 'c', answers: 4, refusals: 0 },
    members: { falsePositives: 1 },
  });
});

describe('the caveats about Byzantine members', () => {
  const claims = [claim('delivery'), claim('convergence')];
  const tolerance = (behaviour: string, properties: string[]) => ({
    behaviours: [behaviour],
    properties,
    byzantineMembers: () => 1,
  });
  const signed = {
    ...tolerance('lie', ['delivery']),
    byzantineMembers: (settings: { signed: boolean }) => Number(settings.signed),
  };

  test.each<[string, string | undefined, object[], string[] | undefined]>([
    ['are absent without any', undefined, [signed], undefined],
    ['name the defences', 'd', [signed], ['defences against Byzantine members: c.signed=false']],
    [
      'name the fewest properties that a spared protocol would lose',
      'd',
      [tolerance('drop', []), tolerance('lie', ['delivery']), tolerance('flood', [])],
      ['no member attacked c: it cannot guarantee convergence with 1 Byzantine member'],
    ],
    ['omit a protocol that was attacked', 'c', [tolerance('lie', [])], undefined],
    ['omit a protocol that would lose nothing', 'd', [tolerance('lie', ['delivery', 'convergence'])], undefined],
  ])('%s', (_, channel, tolerates, expected) => {
    const channels = [
      { name: 'c', protocol: 'c', settings: { signed: false } },
      { name: 'd', protocol: 'd', settings: {} },
    ];
    const window = { id: 'b', type: 'byzantine', behaviour: 'lie', atMs: 1, untilMs: 2, targets: ['n1'] } as const;
    const faults = channel === undefined ? [] : [{ ...window, channel }];
    expect(
      analysisOf({ protocols: declared({ claims, tolerates }, { name: 'd' }) }, { channels, faults }).caveats,
    ).toEqual(expected);
  });
});
