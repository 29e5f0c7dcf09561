import { expect, test } from 'vitest';
import type { Plan } from '../../../../domain/model/plan.ts';
import type { PropertyResult, RunVerdict } from '../../../../domain/model/verdict.ts';
import { sampled } from '../../../../domain/slo/measured.testkit.ts';
import { TIGHT_MS } from '../../runner/arm.ts';
import { parseSuite } from '../file/read-suite.ts';
import { evaluateProposed, propose, proposeShared } from './propose.ts';
import { proposeRecoveries } from './propose-recoveries.ts';
import { proposeSlo } from './propose-slos.ts';
import { withProposals } from './suite-text.ts';

const PLAN = {
  faults: [{ id: 'kill-1', type: 'kill' }],
  channels: [],
  workloads: [],
  operations: [],
} as unknown as Plan;
const HOLDS: PropertyResult = {
  name: 'convergence',
  channel: 'swim',
  verdict: 'valid',
  reason: 'why',
  judged: 1,
  violations: 0,
};
const run = (ms: number, rest: Partial<RunVerdict> = {}) =>
  ({
    ...sampled('detection_ms', [ms]),
    cluster: 'netns',
    verdict: 'valid',
    properties: [HOLDS],
    slos: [],
    ...rest,
  }) as RunVerdict;
const runs = (...values: number[]) => values.map((ms) => run(ms));
const USUAL = runs(900, 950, 980, 980, 980, 1050, 1100);
const UNKNOWN = run(980, { verdict: 'unknown', properties: [{ ...HOLDS, verdict: 'unknown' }] });
const violating = (form: string) =>
  run(980, {
    verdict: 'invalid',
    properties: [
      {
        ...HOLDS,
        verdict: 'invalid',
        violations: 1,
        forms: [{ form, count: 1, witness: { summary: 'n1: "a"\n# b', lines: [] } }],
      },
    ],
  });

test.each([
  ['even runs', USUAL, '< 2s in 2 of 3 runs'],
  ['an outlier', [...USUAL, run(9000)], '< 2s in 2 of 3 runs'],
  ['overloaded runs', [...USUAL, ...Array(9).fill(run(9000, { isOverloaded: true }))], '< 2s in 2 of 3 runs'],
])('after %s, one slow run passes and a slower build fails', (_, measured, threshold) => {
  const { slos } = propose(measured, PLAN);
  expect(slos).toMatchObject([{ name: 'detection_ms.p50', threshold }]);
  expect(evaluateProposed(slos, runs(1000, 9000, 1200), PLAN)).toMatchObject([{ status: 'met' }]);
  expect(evaluateProposed(slos, runs(2700, 3000, 3300), PLAN)).toMatchObject([{ status: 'missed' }]);
});

test('no threshold makes real clusters run one at a time', () => {
  const [slo] = propose(runs(1, 2, 3), PLAN).slos;
  expect(Number.parseInt(slo?.threshold.slice(2) ?? '', 10)).toBeGreaterThan(TIGHT_MS);
});

test('an event that never completed gets a note and no threshold', () => {
  const proposal = propose([...USUAL, run(0, sampled('detection_ms', [], [5000]))], PLAN);
  expect(proposal).toMatchObject({ slos: [], notes: [expect.stringMatching(/detection_ms.* 1 of 8/)] });
});

test('a recovery that was hardly resolved gets no threshold', () => {
  const coarse = { metrics: { write_outage_ms: 0 }, metricBounds: { write_outage_ms: [0, 5000] as const } };
  expect(proposeSlo({ name: 'write_outage_ms', kind: 'recovery' }, [coarse, coarse, coarse], false)).toHaveProperty(
    'reason',
  );
});

test('rare unknown runs are allowed for review, and frequent ones are a problem', () => {
  expect(propose([...USUAL, UNKNOWN], PLAN)).toMatchObject({
    problem: undefined,
    slos: [{}, { name: 'unknown_runs', comment: expect.stringContaining('REVIEW') }],
  });
  expect(propose([...USUAL, UNKNOWN, UNKNOWN, UNKNOWN], PLAN)).toMatchObject({
    problem: expect.stringContaining('3 of 10'),
    slos: [{}],
  });
});

test('a violation that no expectation can name is a problem', () => {
  expect(propose([...USUAL, violating('other')], PLAN)).toMatchObject({
    expect: [],
    problem: expect.stringContaining('invalid'),
  });
});

test('a proposal keeps what the user wrote, in any style', () => {
  const text = `# ours
x-own: &own { kill: one, slo: { merge_ms.max: "< 9s", detection_ms.p50: "< 7s" }, expect: { convergence: { form: late, reason: known } } }
scenarios:
  007:
  alias: *own
  merged: { <<: *own, loss: 1% }
`.replaceAll('\n', '\r\n');
  const suite = parseSuite(text, 'hearsay.yaml');
  const proposal = { ...propose([...USUAL, violating('diverged')], PLAN), notes: ['remark'] };
  const proposals = new Map(suite.scenarios.map(({ name }) => [name, proposal]));
  const written = withProposals(text, suite, proposals);
  const { scenarios } = parseSuite(written, 'hearsay.yaml');
  expect(written).toContain('# ours');
  expect(scenarios.map(({ options }) => options)).toEqual(suite.scenarios.map(({ options }) => options));
  const kept = ['< 9s', '< 2s in 2 of 3 runs', 'late', 'diverged'];
  expect(
    scenarios.map((each) => [...each.slos.map((slo) => slo.text), ...each.expect.map(({ form }) => form)]),
  ).toEqual([['< 2s in 2 of 3 runs', 'diverged'], kept, kept]);
  expect(withProposals(written, suite, proposals).match(/remark/g)).toHaveLength(3);
});

const losing = (lost: number, diverged = 0): RunVerdict => ({
  ...run(1000),
  amounts: { lost_keys: [lost, 80], diverged_keys: [diverged, 80], missed_deliveries: [0, 40] },
  metrics: { lost_keys: lost, diverged_keys: diverged, missed_deliveries: 0 },
});
const LOADED = { ...PLAN, operations: [{ f: 'write' }, { f: 'broadcast' }] } as unknown as Plan;

test('a loss that many runs did not have is stated once, and may still be rare', () => {
  const [steady, crash] = [0, 4].map((diverged) => [{ plan: LOADED, runs: Array(5).fill(losing(0, diverged)) }]);
  expect(proposeShared(steady ?? [])).toEqual([]);
  const shared = proposeShared([...(steady ?? []), ...(crash ?? [])]);
  const statusAfter = (...lost: number[]) =>
    evaluateProposed(
      shared,
      lost.map((count) => losing(count)),
      LOADED,
    )[0]?.status;
  expect([statusAfter(0, 0, 1), statusAfter(1, 0, 1)]).toEqual(['met', 'missed']);
  const suiteOf = (text: string) => parseSuite(text, 'hearsay.yaml');
  const text = 'scenarios:\n  steady:\n';
  const written = withProposals(text, suiteOf(text), new Map(), shared);
  expect(suiteOf(written).scenarios).toMatchObject([{ sharedSlos: [{ name: 'lost_keys' }], slos: [] }]);
  expect(suiteOf(withProposals(written, suiteOf(written), new Map(), [])).scenarios).toMatchObject([
    { sharedSlos: [] },
  ]);
});

test('no threshold exceeds its bound', () => {
  expect(propose(USUAL, PLAN, { bounds: { detectionMs: 1500 } }).slos).toMatchObject([
    { threshold: '< 1.5s in 2 of 3 runs' },
  ]);
});

test.each([
  [30, 300, 'convergence_ms < 2s in 95% of recoveries'],
  [30, 1800, 'convergence_ms < 3.6s in 95% of recoveries'],
  [30, 3000, 'convergence_ms < 5s in 95% of recoveries'],
  [30, 0, 'convergence_ms < 2s in 95% of recoveries'],
  [30, 6000, 'none'],
  [10, 300, 'none'],
])('%i recoveries that converged within %i ms get the SLO %s', (length, slowestMs, expected) => {
  const recoveries = Array.from({ length }, (_, index) => {
    const ms = slowestMs / (index + 1);
    return { atMs: 0, victims: [], times: { convergence_ms: [ms, ms], recovery_ms: [700, 700] } } as const;
  });
  const slos = proposeRecoveries('partition', [{ metrics: {}, recoveries }], { convergenceMs: 5000 });
  expect(slos.map((slo) => ('reason' in slo ? 'none' : `${slo.name} ${slo.threshold}`))).toEqual([expected]);
});
