import { expect, it } from 'vitest';
import { parseSummary } from '../../harness/gates/multi-run/parse-summary.ts';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import type { Plan } from '../model/plan.ts';
import { uncheckedName } from '../model/properties/catalogue.ts';
import { LOGS_VERSION } from '../model/recorded/run-logs.ts';
import type { PropertyResult, Verdict } from '../model/verdict.ts';
import { selectRuns } from './compared-runs.ts';
import { DEFINITIONS } from './definitions.ts';
import {
  anomalyLines,
  describeConditions,
  describeSubject,
  SUMMARY_FORMAT,
  SUMMARY_VERSION,
  type SummarizedRun,
  samplingOf,
  summarize,
  uncountedLines,
} from './summary.ts';

const result = (name: string, verdict: Verdict, more: Partial<PropertyResult> = {}): PropertyResult =>
  ({ name: uncheckedName(name), verdict, channel: 'c', reason: 'why', judged: 1, violations: 0, ...more }) as const;
const summaryOf = (verdict: 'valid' | 'invalid' | 'unknown', properties: PropertyResult[], more: object = {}) =>
  summarize({ seed: 's', verdict, properties, metrics: {}, ...more });
const run = (seed: string, more: Partial<SummarizedRun> = {}): SummarizedRun =>
  ({ seed, verdict: 'valid', checked: [], figures: {}, ...more }) as const;

it('a plain valid run has no optional fields', () => {
  const expected = { seed: 's', verdict: 'valid', figures: { broken: 0 }, checked: ['c/a'] };
  expect(summaryOf('valid', [result('a', 'valid')])).toStrictEqual(expected);
});

it('keeps the exit code, the load of the host, the amounts and the caveats', () => {
  const cpuWait = { fraction: 0.5, maxMs: 9 };
  const kept = { exitCode: 0, isOverloaded: true, cpuWait, amounts: { lost_keys: [0, 1] }, caveats: ['note'] };
  expect(summaryOf('valid', [], kept)).toMatchObject({ ...kept, isUnpromised: true });
});

it('an invalid run names each violated property once', () => {
  const violated = [result('b', 'invalid', { details: { isData: true } }), result('b', 'invalid', { channel: 'd' })];
  const { figures, why, broken } = summaryOf('invalid', [result('a', 'unknown'), ...violated]);
  expect([figures, why]).toEqual([{ broken: 2 }, { name: 'b', reason: 'why' }]);
  expect(broken).toEqual([{ name: 'b', reason: 'why', isData: true }]);
});

it('counts unchecked properties and excused violations, and names lost data and an open property', () => {
  const summary = summaryOf('unknown', [
    result('a', 'not-applicable'),
    result('b', 'not-applicable', { isOpen: true, beyondClaims: 'a partition' }),
    result('lost-writes', 'not-applicable', { violations: 3 }),
  ]);
  expect(summary).toMatchObject({ checked: [], unchecked: 2, excused: 3, loss: { name: 'lost-writes' } });
  expect([summary.why?.name, summary.open?.name, summary.excusedBy]).toEqual(['b', 'b', { 'lost-writes': 3 }]);
});

it.each([
  [[], 'no SLO could be evaluated'],
  [[{ status: 'met' }, { status: 'unknown', metric: 'm', reason: 'no samples' }], 'm: no samples'],
])('a valid run whose SLOs %j are undecided says why', (slos, reason) => {
  expect(summaryOf('valid', [], { exitCode: EXIT.unknown, slos }).why).toEqual({ name: 'SLOs', reason });
});

it('counts the runs that are excluded, and those with each anomaly', () => {
  const runs = [run('1', { harm: ['a', 'b'] }), run('2', { harm: ['a'], isOverloaded: true }), run('3')];
  expect(anomalyLines(runs)).toEqual(['a in 2 of 3 runs', 'b in 1 of 3 runs']);
  expect([uncountedLines(runs), uncountedLines([run('1')])]).toEqual([[expect.stringMatching(/^1 run excluded/)], []]);
});

it.each([
  [{ stall: 'n1 stalled' }, []],
  [{ isOverloaded: true }, ['1 run excluded: the machine was overloaded']],
  [{ isOverloaded: true, stall: 'n1 stalled' }, ['1 run excluded: n1 stalled (seed s)']],
  [{ isOverloaded: true, stall: 'n1 stalled', overrun: 'n2 stalled' }, ['1 run excluded: n2 stalled (seed s)']],
])('names the stall of an excluded run: %j', (more, lines) => {
  expect(uncountedLines([run('1'), summaryOf('valid', [], more)])).toEqual(lines);
});

it('describes the conditions with each fault once, and the subject with its settings and configuration', () => {
  const loss = { id: 'f', type: 'loss', atMs: 0, untilMs: 1, links: 'all', probability: 0.1 } as const;
  expect(describeConditions(testPlan([], [loss, loss]), 'sim')).toMatch(/^4 members, 10 s, sim; loss 10 ?%$/);
  const channels = [{ protocol: 'redis', settings: { a: 1 }, config: { lines: ['save 1', 'save 2', 'x=y'] } }];
  expect(describeSubject({ channels } as unknown as Plan, '7')).toEqual({
    protocols: 'redis',
    version: '7',
    'redis.a': '1',
    'config save': '1, 2',
    'config x': 'y',
  });
});

const intact = {
  format: SUMMARY_FORMAT,
  version: SUMMARY_VERSION,
  hearsay: '1',
  definitions: DEFINITIONS,
  subject: {},
  ran: '',
  conditions: { load: '' },
  pairing: { id: 'p', runs: 1, maxRuns: 1, minRuns: 1, primary: [], about: [] },
  runs: [run('1', { amounts: { a: [0, 1] }, excusedBy: { a: 0 }, bounds: { a: [1, null] }, notDue: { b: 'why' } })],
};
const parse = (change: object) => parseSummary(JSON.stringify({ ...intact, ...change }), 'summary.json');

it('parses an intact summary', () => expect(parse({})).toEqual(intact));

it('keeps the fields of a later release, and the logs of another version', () => {
  const recoveries = [{ atMs: 0, victims: [], times: {}, later: 1 }];
  const later = { later: 1, runs: [{ ...run('1'), later: 1, recoveries, logs: { version: LOGS_VERSION + 1 } }] };
  expect(parse(later)).toEqual({ ...intact, ...later });
});

it.each<object>([
  { ran: 1 },
  { conditions: { load: 1 } },
  { pairing: { ...intact.pairing, runs: 0 } },
  { pairing: { ...intact.pairing, maxRuns: 1.5 } },
  { build: 1 },
  { expectations: 1 },
  { runs: {} },
  ...[
    { figures: null },
    { figures: { a: '1' } },
    { completed: { a: null } },
    { bounds: { a: [null, 1] } },
    { bounds: { a: [1, '2'] } },
    { notDue: { a: 1 } },
    { excusedBy: { a: -1 } },
    { amounts: { a: [0.5, 1] } },
    { amounts: { a: [0, 0] } },
    { broken: {} },
    { broken: [{ name: 'a', reason: '', evidence: 'text' }] },
    { loss: { name: 'a', reason: '', evidence: [1] } },
    { figures: { a: 1, b: null } },
    { bounds: { a: { 0: 1, 1: 2 } } },
    { recoveries: [{ atMs: 0, victims: [], times: { detection_ms: 1 } }] },
    { logs: { version: LOGS_VERSION, lines: 1, hasLevels: true, messages: [{ level: 'error' }] } },
  ].map((change) => ({ runs: [{ ...run('1'), ...change }] })),
])('rejects a summary with %j', (change) => {
  expect(() => parse(change)).toThrow('the summary is corrupt');
});

it('pairs the runs of one gate by seed, even overloaded ones, and otherwise leaves those out', () => {
  const [a, b, c, d] = [run('a'), run('b', { isOverloaded: true }), run('c'), run('d')] as const;
  const side = (id: string, ...runs: SummarizedRun[]) => ({
    runs,
    pairing: { id, runs: 2, maxRuns: 6, minRuns: 1, primary: [], about: [] },
  });
  expect(selectRuns(side('p', a, c, b), side('p', d, b, a))).toEqual({ before: [a, b, c], after: [a, b, d], pairs: 2 });
  expect(selectRuns(side('p', a, b), side('q', b, c))).toEqual({ before: [a], after: [c], pairs: 0 });
});

const witnessOf = (summary: string) => ({ summary, lines: [] });

it('a violation has its evidence, and the violation from which it follows', () => {
  const { broken, loss } = summaryOf('invalid', [
    result('a', 'valid'),
    result('no-crash', 'invalid', { witness: witnessOf('n1 crashed.') }),
    result('service', 'invalid'),
    result('lost-writes', 'invalid'),
  ]);
  expect(broken).toStrictEqual([
    { name: 'no-crash', reason: 'why', evidence: ['n1 crashed.'] },
    { name: 'service', reason: 'why', cause: 'no-crash' },
    { name: 'lost-writes', reason: 'why' },
  ]);
  expect(loss).toBeUndefined();
});

it('an expected failure is counted by its label, and is still a loss of data', () => {
  const expected = [
    { property: 'lost-writes', form: 'during-fault', reason: '', count: 3, witness: witnessOf('Lost.') },
  ];
  const summary = summaryOf('valid', [result('lost-writes', 'valid', { expected })]);
  expect(summary.expected).toEqual({ 'lost-writes (during-fault)': 3 });
  expect(summary.loss).toEqual({ name: 'lost-writes', reason: 'why', evidence: ['Lost.'] });
});

it('a violation outside the fault model is an anomaly', () => {
  const outside = result('lost-writes', 'not-applicable', { violations: 2, beyondClaims: 'a partition' });
  expect(summaryOf('unknown', [outside]).harm).toEqual(['acknowledged writes were lost']);
});

it('properties of the whole run neither count as checked nor explain an unknown verdict', () => {
  const properties = [result('no-crash', 'valid', { channel: undefined, isOpen: true }), result('a', 'not-applicable')];
  const { checked, why, open } = summaryOf('unknown', properties);
  expect([checked, why?.name, open]).toEqual([[], 'a', undefined]);
});

it.each<[number | undefined, (true | undefined)[], object | undefined]>([
  [undefined, [undefined], undefined],
  [0, [], { hasWriteOnceKeys: true, hasSparseProbes: false }],
  [undefined, [undefined, true], { hasWriteOnceKeys: false, hasSparseProbes: true }],
])('%s write-once keys and the sparse probes %j are the sampling %j', (writeOnceKeys, sparse, expected) => {
  const probes = {
    everyMs: 100,
    members: 1,
    channels: sparse.map((isSparse) => ({ channel: 'p', keys: 1, isSparse })),
  };
  expect(samplingOf({ ...testPlan(), systemData: { isCompared: false, writeOnceKeys }, probes })).toEqual(expected);
});

it('describes how a killed member restarts, the role that a fault targets, and no details of a partition', () => {
  const base = { id: 'f', atMs: 0, untilMs: 9 };
  const faults: PlannedFault[] = [
    { ...base, type: 'kill', targets: ['n1'], restart: 'with-state' },
    { ...base, type: 'kill', targets: ['n1'], restart: 'never' },
    { ...base, type: 'pause', targets: ['n1'], role: 'leader', howMany: 'one' },
    { ...base, type: 'partition', shape: 'halves', cuts: [] },
  ];
  expect(describeConditions(testPlan([], faults), 'sim')).toBe(
    '4 members, 10 s, sim; kill, restart with state; kill permanently; pause one leader; partition',
  );
});

it('a built-in subject has no version', () => {
  expect(describeSubject(testPlan(), undefined)).toStrictEqual({ protocols: 'swim, rumor, anti-entropy' });
});

it('parses the evidence of violations, and rejects a list in which only some entries are intact', () => {
  const withEvidence = (...evidence: unknown[]) => ({
    runs: [{ ...run('1'), broken: [{ name: 'a', reason: '', evidence }] }],
  });
  expect(parse(withEvidence('a', 'b'))).toMatchObject(withEvidence('a', 'b'));
  for (const change of [withEvidence('a', 1), { runs: [run('1'), {}] }, { conditions: { a: '', b: 1 } }])
    expect(() => parse(change)).toThrow('the summary is corrupt');
});

it('says whether a file is no summary, or one of another version', () => {
  expect(() => parse({ format: 'other' })).toThrow('this is not a summary of runs');
  expect(() => parse({ version: 2 })).toThrow('the summary has an unsupported version (given: 2)');
});
