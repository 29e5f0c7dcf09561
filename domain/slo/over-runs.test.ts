import { expect, it } from 'vitest';
import { summarizeRuns } from '../../reports/summary/runs.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import { BACKLOG } from '../facts/saturation.testkit.ts';
import { uncheckedName } from '../model/properties/catalogue.ts';
import { exitCode } from '../model/results/exit-code.ts';
import type { SloInput } from '../model/verdict.ts';
import { prepareSlos } from './evaluate.ts';
import { sampled, stalled } from './measured.testkit.ts';
import { MultiRunEvaluator } from './over-runs.ts';
import { parseSloFile } from './slo-file.ts';
import type { Summary } from './summary.ts';

const plan = testPlan([], [{ id: 'k', type: 'kill', targets: ['n1'], restart: 'with-state', atMs: 0, untilMs: 900 }]);
/** `verdict` defaults to valid. */
type Run = (SloInput & { readonly verdict?: 'unknown' }) | 'unknown';

/** Evaluates an SLO file over these runs. `unknown` stands for an inconclusive run whose metrics look good. */
function evaluateRuns(text: string, runs: readonly Run[]) {
  const slos = parseSloFile(text, 'slo.yaml', { workloads: [], channels: [] });
  const evaluator = new MultiRunEvaluator(slos);
  const ended = runs.map((given) => {
    const run = given === 'unknown' ? { ...bytes(0), verdict: given } : given;
    const { verdict = 'valid' } = run;
    const evaluation = prepareSlos(slos, plan)(run);
    evaluator.add({ ...run, ...evaluation, verdict });
    const why = { name: 'fault-effect' as const, reason: 'the fault changed nothing' };
    return {
      seed: 's',
      verdict,
      checked: [],
      exitCode: exitCode(verdict, evaluation),
      figures: {},
      ...(verdict === 'unknown' && { why }),
    };
  });
  const summary = { runs: ended, slos: evaluator.end() };
  return { slos: summary.slos, ...outcomeOf(summary) };
}

it.for([
  ['service', 'delivery_ms.max: "< 9"', 'unknown'],
  ['service', 'delivery_ms.max: "< 9 over all runs"', 'unknown'],
  ['service', 'delivery_ms.max: "< 2"', 'missed'],
  ['service', 'delivery_ms.max: "< 2 over all runs"', 'missed'],
  ['service', 'delivery_ms.count: "> 0"', 'met'],
  ['hearsay', 'delivery_ms.max: "< 2"', 'unknown'],
  ['host', 'delivery_ms.max: "< 2 over all runs"', 'unknown'],
  ['hearsay', 'send_delay_ms.max: "< 2"', 'missed'],
] as const)('with a backlog at the limit of the %s, %s is %s', ([limit, text, status]) => {
  const backlog = { ...BACKLOG, limit };
  const slos = parseSloFile(text, 'slo.yaml', { workloads: [], channels: [] });
  const operation = { id: 0, atMs: 0, member: 'n1', workload: 'broadcast', channel: 'rumor', f: 'broadcast', value: 1 };
  const run = { ...sampled(text.split('.')[0] ?? '', [3]), backlog };
  const evaluator = new MultiRunEvaluator(slos);
  evaluator.add({ ...run, ...prepareSlos(slos, testPlan([operation]))(run), verdict: 'valid' });
  expect(evaluator.end()).toMatchObject([{ status }]);
  expect(
    outcomeOf({ runs: [{ seed: 's', verdict: 'valid', checked: [], figures: {}, backlog }] }).failures,
  ).toHaveLength(1);
});

function outcomeOf(runs: Pick<Summary, 'runs' | 'slos'>) {
  const { result, findings } = summarizeRuns({
    format: 'hearsay-summary',
    version: 1,
    hearsay: '1',
    ran: '',
    conditions: {},
    subject: {},
    definitions: 0,
    ...runs,
  });
  const texts = findings.map(({ text, runs: [first] }) =>
    first ? `${text} (run ${first.number}: ${first.detail})` : text,
  );
  return { code: result.exitCode, reason: result.reason, failures: texts };
}

const notDue = { merge_ms: 'no partition was injected' };
const bytes = (value: number): SloInput => ({ metrics: { bytes_per_member_second: value }, notDue });
const detected = (completed: number[], never: number[] = []): SloInput => sampled('detection_ms', completed, never);
const times = <T>(count: number, each: T): T[] => Array.from({ length: count }, () => each);
const makeRuns = (good: number, bad: number): Run[] => [
  ...Array.from({ length: good }, () => bytes(5)),
  ...Array.from({ length: bad }, () => bytes(50)),
];

it('a threshold applies to every run, or to the stated fraction of runs', () => {
  const codeOf = (suffix: string, runs: readonly Run[]) =>
    evaluateRuns(`bytes_per_member_second: "< 10${suffix}"`, runs).code;
  expect([codeOf('', makeRuns(10, 0)), codeOf('', makeRuns(9, 1))]).toEqual([EXIT.ok, EXIT.slo]);
  const nineOfTen = ' in 9 of 10 runs';
  expect([
    codeOf(nineOfTen, makeRuns(9, 1)),
    codeOf(nineOfTen, makeRuns(8, 2)),
    codeOf(nineOfTen, makeRuns(18, 2)),
  ]).toEqual([0, EXIT.slo, 0]);
  expect([codeOf(' in 90 % of runs', makeRuns(9, 1)), codeOf(' in 90% of the runs', makeRuns(8, 1))]).toEqual([
    0,
    EXIT.slo,
  ]);
});

it('"over all runs" pools the values of all runs', () => {
  const runs = [detected(times(99, 5)), detected([50])];
  expect(evaluateRuns('detection_ms.p99: "< 10 over all runs"', runs)).toMatchObject({
    code: 0,
    slos: [{ runs: 2, status: 'met' }],
  });
  expect(evaluateRuns('detection_ms.max: "< 10 over all runs"', runs)).toMatchObject({
    code: EXIT.slo,
    slos: [{ runs: 2 }],
  });
});

it('a pooled SLO ranks samples that never completed last, although the SLO is unknown in their run', () => {
  const runs = [detected([5, 5, 5]), detected([], [8])];
  const codeOf = (line: string) => evaluateRuns(`detection_ms.${line} over all runs"`, runs).code;
  expect(['p50: "< 10', 'max: "< 10', 'max: "< 7'].map(codeOf)).toEqual([EXIT.ok, EXIT.unknown, EXIT.slo]);
});

it('a pooled SLO is unknown if a run in which it was due has no usable samples', () => {
  const slo = 'detection_ms.max: "< 10 over all runs"';
  for (const unusable of [{ metrics: {} }, stalled('detection_ms', [50], [5])]) {
    const runs = [detected([5]), unusable];
    expect(evaluateRuns(slo, runs)).toMatchObject({ code: EXIT.unknown, slos: [{ status: 'unknown', unknown: 1 }] });
    expect(evaluateRuns(`${slo}\nunknown_runs: "<= 1"`, runs).code).toBe(EXIT.ok);
    expect(evaluateRuns(`${slo}\nunknown_runs: "<= 1"`, [unusable]).code).toBe(EXIT.unknown);
  }
});

it('runs in which an SLO is unknown decide it only if they make no difference', () => {
  const [good, bad, open] = [detected([5]), detected([50]), detected([], [8])];
  const codeOf = (runs: Run[], more = '') =>
    evaluateRuns(`detection_ms.max: "< 10 in 9 of 10 runs"\n${more}`, runs).code;
  expect(codeOf([...times(9, good), open])).toBe(EXIT.ok);
  expect(codeOf([...times(8, good), open, bad])).toBe(EXIT.unknown);
  expect(codeOf([...times(7, good), open, bad, bad])).toBe(EXIT.slo);
  expect(codeOf([...times(8, good), open, open], 'unknown_runs: "<= 2"')).toBe(EXIT.ok);
  expect(codeOf([...times(8, good), open, open], 'unknown_runs: "<= 1"')).toBe(EXIT.unknown);
  expect(codeOf([...times(9, good), open], 'unknown_runs: "<= 0"')).toBe(EXIT.unknown);
});

it('unknown_runs does not excuse a miss in an unknown run', () => {
  const allowed = 'unknown_runs: "<= 1"\n';
  const slow: Run = { ...detected([50]), verdict: 'unknown' };
  for (const clause of ['', ' over all runs']) {
    expect(evaluateRuns(`${allowed}detection_ms.max: "< 10${clause}"`, [detected([5]), slow]).code).toBe(EXIT.slo);
  }
  // One SLO is unknown in the second run, and the other is missed there.
  const both = `${allowed}detection_ms.max: "< 10"\ndetection_ms.min: "< 6"`;
  expect(evaluateRuns(both, [detected([5]), detected([7], [8])]).code).toBe(EXIT.slo);
});

it('unknown runs pass only within unknown_runs, never alone, and count towards no threshold', () => {
  const runs: Run[] = [...makeRuns(9, 0), 'unknown'];
  const slo = 'bytes_per_member_second: "< 10"';
  const refused = evaluateRuns(slo, runs);
  expect([refused.code, refused.failures[0]]).toEqual([
    EXIT.unknown,
    'fault-effect lacks evidence in 1 of 10 runs (run 10: the fault changed nothing)',
  ]);
  const allowed = evaluateRuns(`unknown_runs: "<= 1"\n${slo}`, runs);
  expect(allowed).toMatchObject({ code: 0 });
  expect(allowed.reason).toMatchInlineSnapshot(`"9 of 10 runs valid, 1 of 10 runs unknown (fault-effect), 2 SLOs met"`);
  expect(evaluateRuns(`unknown_runs: "<= 1"\n${slo}`, [...makeRuns(8, 0), 'unknown', 'unknown']).code).toBe(
    EXIT.unknown,
  );
  expect(evaluateRuns('unknown_runs: "<= 10"', ['unknown', 'unknown']).code).toBe(EXIT.unknown);
  // Nine in ten runs must meet the threshold, and only eight of the nine conclusive ones do.
  const missed = evaluateRuns('unknown_runs: "<= 1"\nbytes_per_member_second: "< 10 in 9 of 10 runs"', [
    ...makeRuns(8, 1),
    'unknown',
  ]);
  expect(missed).toMatchObject({ code: EXIT.slo, reason: expect.stringContaining('bytes_per_member_second') });
  expect(missed.failures).toMatchInlineSnapshot(`
    [
      "Bandwidth: bytes_per_member_second < 10 B/s was met in 7 of 9 runs, and unknown in 1; required: 9 of 10",
      "fault-effect lacks evidence in 1 of 10 runs (run 10: the fault changed nothing)",
    ]
  `);
});

it('counts every violated property of a run, not only its first', () => {
  const reason = (name: string) => ({ name: uncheckedName(name), reason: `${name} broke` });
  const run = (...names: string[]) => ({
    seed: 's',
    verdict: 'invalid',
    checked: [],
    exitCode: EXIT.invalid,
    figures: {},
    why: reason(names[0] ?? ''),
    broken: names.map(reason),
  });
  const { failures } = outcomeOf({
    runs: [run('order', 'no-crash'), run('lost-writes', 'order'), run('lost-writes', 'order')],
  });
  // Lost data comes first, and then the most frequent.
  expect(failures).toEqual(['2 of 3', '3 of 3', '1 of 3'].map((count) => expect.stringContaining(count)));
  expect(failures).toMatchInlineSnapshot(`
    [
      "Acknowledged writes were lost in 2 of 3 runs (lost-writes) (run 2: lost-writes broke)",
      "Order was violated in 3 of 3 runs (order) (run 1: order broke)",
      "A member crashed in 1 of 3 runs (no-crash) (run 1: no-crash broke)",
    ]
  `);
});

it('SLOs that were due in no run are named, and do not pass alone', () => {
  const absent = 'merge_ms.max: "< 10 over all runs"';
  expect(evaluateRuns(absent, makeRuns(3, 0))).toMatchObject({ code: EXIT.unknown });
  const withOther = evaluateRuns(`${absent}\nbytes_per_member_second: "< 10"`, makeRuns(3, 0));
  expect(withOther.code).toBe(0);
  expect(withOther.reason).toMatchInlineSnapshot(
    `"3 of 3 runs valid, 1 SLO met, 1 not due (merge_ms.max: no partition was injected)"`,
  );
});

const delayed = (completed: number[], without: number[], stall?: string): SloInput =>
  stalled('detection_ms', completed, without, stall);

it.each(['', ' in 9 of 10 runs', ' over all runs'])('stalls leave unknown only what they can explain%s', (clause) => {
  const runs = times(10, delayed([790, 813], [400, 500]));
  const codeOf = (limit: string) => evaluateRuns(`detection_ms.max: "< ${limit}${clause}"`, runs).code;
  expect(['814', '813', '501', '500'].map(codeOf)).toEqual([EXIT.ok, EXIT.unknown, EXIT.unknown, EXIT.slo]);
});

it('a stall shortens only the samples of its own run in a pool', () => {
  const runs = [...times(9, detected([800])), delayed([9000], [0])];
  const codeOf = (line: string) => evaluateRuns(`detection_ms.${line} over all runs"`, runs).code;
  expect(['p50: "< 810', 'p50: "< 790', 'max: "< 810'].map(codeOf)).toEqual([EXIT.ok, EXIT.slo, EXIT.unknown]);
});

it('a missed SLO outranks an unknown run', () => {
  expect(evaluateRuns('bytes_per_member_second: "< 10"', [bytes(50), 'unknown']).code).toBe(EXIT.slo);
});

const inconclusive = (run: SloInput): Run => ({ ...run, verdict: 'unknown' });
const UNKNOWN_VERDICT = 'the verdict of the run is unknown; see its report';

it.each([
  ['< 25', 30, 1],
  ['> 25', 10, 2],
])('the result of "%s" has the worst value, %i, and the %i runs that missed it', (threshold, measured, missed) => {
  expect(evaluateRuns(`bytes_per_member_second: "${threshold}"`, [20, 30, 10].map(bytes)).slos).toStrictEqual([
    { metric: 'bytes_per_member_second', threshold, measured, runs: 3, missed, status: 'missed' },
  ]);
});

it('of equally bad runs, the result shows the first', () => {
  expect(evaluateRuns('detection_ms.max: "< 10"', [detected([5]), detected([4, 5])]).slos).toMatchObject([
    { count: 1 },
  ]);
});

it('an SLO that was never due has the first reason', () => {
  const runs = ['first', 'second'].map((reason) => ({ metrics: {}, notDue: { merge_ms: reason } }));
  expect(evaluateRuns('merge_ms.max: "< 10"\nunknown_runs: "<= 0"', runs).slos).toStrictEqual([
    { metric: 'merge_ms.max', threshold: '< 10', runs: 0, measured: null, reason: 'first' },
    { metric: 'unknown_runs', threshold: '<= 0', runs: 2, measured: 0, status: 'met' },
  ]);
});

it.each(['', ' over all runs'])('unknown runs are left out of "< 10%s" only if unknown_runs is met', (clause) => {
  const resultsAt = (allowed: number, runs: Run[]) =>
    evaluateRuns(`unknown_runs: "<= ${allowed}"\ndetection_ms.max: "< 10${clause}"`, runs).slos;
  const runs = [detected([5]), detected([6]), inconclusive(detected([7]))];
  expect(resultsAt(1, runs)).toMatchObject([
    { runs: 2, unknown: 1, measured: 6, status: 'met' },
    { runs: 3, measured: 1, status: 'met' },
  ]);
  expect(resultsAt(0, runs)).toMatchObject([
    { runs: 3, unknown: 1, measured: 7, status: 'unknown', reason: UNKNOWN_VERDICT },
    { runs: 3, measured: 1, status: 'missed' },
  ]);
  expect(resultsAt(1, runs.slice(2))[0]).toMatchObject({ runs: 1, unknown: 1, status: 'unknown' });
});

it.each<[string, Run[], object]>([
  [
    'is missed by the conclusive runs alone',
    [detected([50]), inconclusive(detected([5, 5]))],
    { status: 'missed', count: 1 },
  ],
  ['is missed with an unknown run', [detected([5]), inconclusive(detected([50, 50]))], { status: 'missed', count: 3 }],
  [
    'is met if a run that is undecided alone makes no difference',
    [detected([5, 5]), delayed([19], [9])],
    { status: 'met', count: 3, unknown: 1 },
  ],
  [
    'is met without leaving out a run whose samples never completed',
    [detected([5, 5]), detected([], [8])],
    { status: 'met', runs: 2, count: 3 },
  ],
  [
    'has the reason of the pool if that is undecided',
    [detected([], [8])],
    { status: 'unknown', reason: expect.stringContaining('had not completed') },
  ],
  [
    'has the reason of the first run if none has samples',
    [{ metrics: {} }],
    { status: 'unknown', measured: null, reason: expect.stringContaining('nothing was measured') },
  ],
  [
    'names the stall that changed samples',
    [delayed([9], [9], 'n2 stalled'), delayed([19, 19, 19], [9, 9, 9]), detected([9])],
    { status: 'unknown', reason: expect.stringMatching(/^n1 stalled/) },
  ],
])('a pooled median %s', (_, runs, expected) => {
  expect(evaluateRuns('detection_ms.p50: "< 10 over all runs"', runs).slos).toMatchObject([expected]);
});

it('unknown_runs leaves out of a pool a run whose miss a stall explains, but no samples that put it in doubt', () => {
  const resultWith = (run: Run) =>
    evaluateRuns('unknown_runs: "<= 1"\ndetection_ms.max: "< 10 over all runs"', [detected([5]), run]).slos[0];
  expect(resultWith(delayed([19], [9]))).toMatchObject({ status: 'met', runs: 1, count: 1 });
  expect(resultWith(inconclusive(detected([], [8])))).toMatchObject({ status: 'unknown', count: 2 });
  expect(resultWith(delayed([9], [2]))).toMatchObject({ status: 'met', runs: 2, count: 2 });
  expect(resultWith(detected([], [8]))).toMatchObject({ status: 'unknown', runs: 2 });
});

it.each([
  ['< 10 in 2 of 3 runs', 'met'],
  ['< 10', 'missed'],
])('with selected runs that miss it, "%s" is %s', (threshold, status) => {
  const slos = parseSloFile(`bytes_per_member_second: "${threshold}"`, 'slo.yaml', { workloads: [], channels: [] });
  const evaluator = new MultiRunEvaluator(slos);
  for (const [index, run] of [1, 1, 1, 20, 20, 20].map((value) => bytes(value)).entries())
    evaluator.add({ ...run, ...prepareSlos(slos, plan)(run), verdict: 'valid' }, index >= 3);
  expect(evaluator.end()).toMatchObject([{ status }]);
});
