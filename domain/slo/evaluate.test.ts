import { describe, expect, it } from 'vitest';
import type { PlannedFault } from '../../nemesis/registry.ts';
import { EXIT } from '../../util/exit-codes.ts';
import { testPlan } from '../facts/metrics/metrics.testkit.ts';
import type { Plan, PlannedOperation } from '../model/plan.ts';
import { exitCode } from '../model/results/exit-code.ts';
import type { Metrics } from '../model/results/measurements.ts';
import type { SloInput } from '../model/verdict.ts';
import { prepareSlos } from './evaluate.ts';
import { sampled, stalled } from './measured.testkit.ts';
import { parseSloFile } from './slo-file.ts';

const SCOPES = { workloads: ['register', 'broadcast', 'membership'], channels: ['swim', 'rumor', 'bracha'] };
const OPERATION: PlannedOperation = {
  id: 0,
  atMs: 500,
  member: 'n1',
  workload: 'register',
  channel: 'anti-entropy',
  f: 'write',
  value: null,
};
const LOSS: PlannedFault = { id: 'l', type: 'loss', links: 'all', probability: 0.1, atMs: 0, untilMs: 1000 };
const distribution = { unit: 'ms', count: 10, mean: 5, min: 1, p50: 5, p90: 9, p95: 9, p99: 10, p999: 10, max: 10 };

function evaluateRun(text: string, run: SloInput, plan = testPlan([OPERATION], [LOSS])) {
  return prepareSlos(parseSloFile(text, 'slo.yaml', SCOPES), plan)(run);
}

const notDue = { detection_ms: 'no crash was injected', refutation_ms: 'no running member was suspected' };
const evaluateFile = (text: string, metrics: Metrics, plan?: Plan) => evaluateRun(text, { metrics, notDue }, plan);
const evaluate = (...args: Parameters<typeof evaluateFile>) => evaluateFile(...args).slos;
const statuses = (lines: readonly string[], run: SloInput) =>
  lines.map((line) => evaluateRun(line, run).slos[0]?.status);

describe('an SLO', () => {
  it('is met or missed, depending on the measured value', () => {
    const metrics: Metrics = { convergence_ms: distribution, redundancy: 3 };
    expect(evaluate('convergence_ms.p99: "< 10"\nconvergence_ms.max: "<= 10"\nredundancy: ">= 4"', metrics)).toEqual([
      { metric: 'convergence_ms.p99', threshold: '< 10', measured: 10, status: 'missed', count: 10 },
      { metric: 'convergence_ms.max', threshold: '<= 10', measured: 10, status: 'met', count: 10 },
      { metric: 'redundancy', threshold: '>= 4', measured: 3, status: 'missed' },
    ]);
  });

  it('is unknown if it was due and not measured, also beside one that is met', () => {
    const evaluation = evaluateFile('convergence_ms.p99: "< 10"\nredundancy: "< 4"', { redundancy: 3 });
    expect(evaluation.slos[0]).toMatchObject({ measured: null, status: 'unknown' });
    expect(exitCode('valid', evaluation)).toBe(EXIT.unknown);
  });

  it('names a scope that does not have the metric', () => {
    const [result] = evaluate('swim.pnig/bytes_per_member_second: "< 9"', { bytes_per_member_second: 3 });
    expect(result).toMatchObject({ status: 'unknown', reason: expect.stringContaining('swim.pnig') });
  });

  it('is decided by both bounds of samples that never completed', () => {
    const run = sampled('detection_ms', [3, 3, 3], [12]);
    const lines = [
      'p50: "< 4"',
      'mean: "< 4"',
      'mean: "< 6"',
      'max: "< 12"',
      'max: "<= 12"',
      'max: "> 5"',
      'max: "> 20"',
    ];
    expect(
      statuses(
        lines.map((line) => `detection_ms.${line}`),
        run,
      ),
    ).toEqual(['met', 'missed', 'unknown', 'missed', 'unknown', 'met', 'unknown']);
    expect(evaluateRun('detection_ms.max: "< 15"', run).slos).toMatchObject([
      { measured: 12, bounds: [12, null], count: 4, never: 1, reason: expect.stringContaining('run longer') },
    ]);
  });

  it('is unknown if its threshold is within the resolution', () => {
    const run: SloInput = { metrics: { write_outage_ms: 40 }, metricBounds: { write_outage_ms: [39, 41] } };
    const lines = [39, 41, 42].map((limit) => `write_outage_ms: "< ${limit}"`);
    expect(statuses(lines, run)).toEqual(['missed', 'unknown', 'met']);
  });

  it.each([
    ['forming_ms', 813, 400, ['< 814', '< 813', '< 401', '< 400']],
    ['operations_info_share', 0.5, 0.25, ['<= 50 %', '< 50 %', '<= 25 %', '< 25 %']],
    ['operations_ok_share', 0.5, 0.75, ['>= 50 %', '> 50 %', '>= 75 %', '> 75 %']],
  ])('on %s of %d is unknown only if the %d without stalls would have met it', (name, value, without, limits) => {
    const lines = limits.map((limit) => `${name}: "${limit}"`);
    const run = { metrics: { [name]: value }, stall: 'n1 stalled' };
    const changed = { ...run, withoutStalls: { [name]: without } };
    expect(statuses(lines, changed)).toEqual(['met', 'unknown', 'unknown', 'missed']);
    expect(statuses(lines, run)).toEqual(['met', 'missed', 'missed', 'missed']);
  });

  it('does not depend on the mean load of the host', () => {
    const run = { metrics: { forming_ms: 813 }, isOverloaded: true, cpuWait: { fraction: 0.3, maxMs: 400 } };
    expect(statuses(['forming_ms: "< 814"', 'forming_ms: "< 813"'], run)).toEqual(['met', 'missed']);
  });

  it('that is missed outranks one that is unknown, and an unknown verdict', () => {
    const evaluation = evaluateFile('convergence_ms.p99: "< 10"\nredundancy: "< 1"', { redundancy: 3 });
    expect([exitCode('valid', evaluation), exitCode('unknown', evaluation)]).toEqual([EXIT.slo, EXIT.slo]);
  });

  it('names its scope', () => {
    const metrics: Metrics = { 'during:loss/operation_ms': distribution, 'swim/bytes_per_member_second': 5 };
    const results = evaluate('during:loss/operation_ms.p50: "< 6"\nswim/bytes_per_member_second: "< 6"', metrics);
    expect(results.map(({ scope, status }) => [scope, status])).toEqual([
      ['during=loss', 'met'],
      ['channel=swim', 'met'],
    ]);
  });

  const INAPPLICABLE: readonly (readonly [name: string, metric: string])[] = [
    ['a fault that is not planned', 'during:partition/operation_ms.p50'],
    ['a workload without operations', 'broadcast/operation_ms.p50'],
    ['a channel that does not run', 'bracha/bytes_per_member_second'],
    ['operations that are not planned', 'delivery_ms.p50'],
    ['a crash that never happened', 'detection_ms.p99'],
    ['a suspicion that never happened', 'refutation_ms.p99'],
  ];

  it.each(INAPPLICABLE)('is not due with a reason for %s', (_name, metric) => {
    const alone = evaluateFile(`${metric}: "< 1"`, {});
    expect(alone).toEqual({ slos: [], slosLeftOut: [{ metric, threshold: '< 1', reason: expect.any(String) }] });
    expect(exitCode('valid', alone)).toBe(EXIT.unknown);
    const withOther = evaluateFile(`${metric}: "< 1"\nredundancy: "< 4"`, { redundancy: 3 });
    expect(withOther.slosLeftOut).toEqual(alone.slosLeftOut);
    expect(exitCode('valid', withOther)).toBe(EXIT.ok);
    expect(exitCode('valid', evaluateFile('redundancy: "< 3"', { redundancy: 3 }))).toBe(EXIT.slo);
  });

  it('is not due with these reasons', () => {
    const reasons = INAPPLICABLE.map(([name, metric]) => [
      name,
      evaluateFile(`${metric}: "< 1"`, {}).slosLeftOut[0]?.reason,
    ]);
    expect(Object.fromEntries(reasons)).toMatchInlineSnapshot(`
      {
        "a channel that does not run": "no bracha runs",
        "a crash that never happened": "no crash was injected",
        "a fault that is not planned": "no partition is planned",
        "a suspicion that never happened": "no running member was suspected",
        "a workload without operations": "no such operation is planned",
        "operations that are not planned": "no such operation is planned",
      }
    `);
  });

  it('an empty list skips none', () => {
    expect(exitCode('valid', prepareSlos([], testPlan([OPERATION], []))({ metrics: {} }))).toBe(EXIT.ok);
  });

  it('is not due if no operation is planned during its fault', () => {
    const late: PlannedFault = { ...LOSS, atMs: 600 };
    const text = 'during:loss/operation_ms.p50: "< 1"';
    expect(evaluate(text, {}, testPlan([OPERATION], [late]))).toEqual([]);
    expect(evaluate(text, {})).toHaveLength(1);
  });
});

describe('the reason of an unknown SLO', () => {
  const stall = 'n1 stalled';
  const bounded = (name: string): SloInput => ({
    metrics: { [name]: 5000 },
    metricBounds: { [name]: [0, 5000] },
    stall,
  });
  const RESOLUTION = 'the threshold is within the resolution of the measurement; move it outside the bounds';
  const REPEAT = 'repeat the run; if that does not help,';
  const UNMEASURED =
    'nothing was measured, although it was due; run longer, or remove this SLO if the subject cannot report it';
  const CENSORED = 'it had not completed when the observation ended';

  it.each<[string, SloInput, string]>([
    ['merge_ms.max', stalled('merge_ms', [3000], [1500]), 'n1 stalled, so it could be 1.5 s; repeat the run'],
    ['outage_ms', bounded('outage_ms'), `n1 stalled, so it could be 0 ms; ${REPEAT} ${RESOLUTION}`],
    [
      'during:loss/impaired_ms',
      bounded('during:loss/impaired_ms'),
      `n1 stalled, so it could be 0 ms; ${REPEAT} ${RESOLUTION}`,
    ],
    ['forming_ms', bounded('forming_ms'), RESOLUTION],
    ['forming_ms', { metrics: { forming_ms: 1900 }, metricBounds: { forming_ms: [1800, 2100] } }, RESOLUTION],
    ['merge_ms.max', sampled('merge_ms', [], [900]), `${CENSORED}; run longer, or lower the threshold`],
    ['operation_ms.max', sampled('operation_ms', [], [900]), `${CENSORED}; set a threshold below the timeout`],
    ['merge_ms.max', { metrics: {}, stall }, UNMEASURED],
    ['merge_ms.max', { metrics: { merge_ms: 5 } }, UNMEASURED],
    ['swim/merge_ms.max', { metrics: {} }, UNMEASURED],
    [
      'swim/merge_ms.max',
      sampled('merge_ms', [5]),
      'nothing was measured for swim; choose a scope that --json lists, or remove this SLO',
    ],
  ])('on %s says what to do (case %#)', (name, run, reason) => {
    expect(evaluateRun(`${name}: "< 2s"`, run).slos).toMatchObject([{ status: 'unknown', reason }]);
  });

  it('is that the subject cannot report the metric, even if the plan lacks its event', () => {
    const slos = parseSloFile('delivery_ms.max: "< 2s"', 'slo.yaml', SCOPES).map((slo) => ({
      ...slo,
      unsupported: 'why',
    }));
    expect(prepareSlos(slos, testPlan())({ metrics: {} }).slos).toStrictEqual([
      { metric: 'delivery_ms.max', threshold: '< 2s', measured: null, status: 'unknown', reason: 'why' },
    ]);
  });
});

it('a result has finite bounds, and no fields that do not apply', () => {
  const run: SloInput = { metrics: { forming_ms: 5 }, metricBounds: { forming_ms: [4, 6] } };
  expect(evaluateRun('forming_ms: "< 9"\nunknown_runs: "<= 1"', run)).toStrictEqual({
    slos: [{ metric: 'forming_ms', threshold: '< 9', measured: 5, status: 'met', bounds: [4, 6] }],
    slosLeftOut: [],
  });
});

const NO_OPERATION = 'no such operation is planned';
const SYSTEM = { systemData: { isCompared: false } };

it.each<[string, Partial<PlannedOperation>, Partial<Plan>, string | undefined]>([
  ['after:loss/convergence_ms', {}, {}, undefined],
  ['after:kill/convergence_ms', {}, {}, 'no kill is planned'],
  ['after:load/convergence_ms', {}, {}, undefined],
  ['register/write_all_ms', {}, {}, undefined],
  ['rumor/write_all_ms', { channel: 'rumor' }, {}, undefined],
  ['rumor/write_all_ms', {}, {}, NO_OPERATION],
  ['write_all_ms', { f: 'add' }, {}, NO_OPERATION],
  ['write_all_ms', { f: 'add' }, SYSTEM, undefined],
  ['write_all_ms', { f: 'read' }, SYSTEM, NO_OPERATION],
  ['delivery_ms', { f: 'add' }, SYSTEM, NO_OPERATION],
  ['during:loss/write_all_ms', { atMs: 0 }, {}, undefined],
  ['during:loss/write_all_ms', { atMs: 999 }, {}, undefined],
  ['during:loss/write_all_ms', { atMs: 1000 }, {}, NO_OPERATION],
])('an SLO on %s, with an operation %j and a plan %j, is left out with: %s', (metric, operation, changes, reason) => {
  const operations = [
    { ...OPERATION, f: 'members' },
    { ...OPERATION, ...operation },
  ];
  const plan = { ...testPlan(operations, [LOSS, { ...LOSS, atMs: 5000, untilMs: 6000 }]), ...changes };
  expect(evaluateRun(`${metric}.max: "< 9"`, { metrics: {} }, plan).slosLeftOut[0]?.reason).toBe(reason);
});
