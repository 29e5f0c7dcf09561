import { expect, test } from 'vitest';
import type { Plan } from '../../../model/plan.ts';
import type { PropertyResult, RunVerdict } from '../../../model/verdict.ts';
import { sampled } from '../../../slo/measured.testkit.ts';
import { TIGHT_MS } from '../../runner/arm.ts';
import { parseSuite } from '../file/read-suite.ts';
import type { Scenario } from '../suite.ts';
import { evaluateProposed, propose, proposeShared } from './propose.ts';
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

const counting = (lost: number, stale: number, ghosts = 0): RunVerdict => {
  const amounts = { lost_keys: [lost, 80], stale_reads: [stale, 40], remaining_ghosts: [ghosts, 2] } as const;
  const { metrics, ...rest } = run(1000);
  return { ...rest, amounts, metrics: { ...metrics, lost_keys: lost, stale_reads: stale, remaining_ghosts: ghosts } };
};
const LOADED = { ...PLAN, operations: [{ f: 'write' }, { f: 'read' }] } as unknown as Plan;

test('an amount gets a threshold if it was stable, and can be exceeded', () => {
  const { slos, notes } = propose([counting(0, 3, 2), counting(0, 4, 2), counting(30, 5, 2)], LOADED);
  expect(slos.map(({ name, threshold }) => `${name} ${threshold}`)).toEqual([
    'stale_reads <= 10 in 2 of 3 runs',
    'detection_ms.p50 < 2s in 2 of 3 runs',
  ]);
  expect(notes).toEqual([expect.stringContaining('lost_keys')]);
});

test('with variants, thresholds hold if a gate repeats the worst one', () => {
  const plan = { ...LOADED, variant: { number: 1 } };
  const hold = (measured: RunVerdict[], repeated: RunVerdict) =>
    new Set(evaluateProposed(propose(measured, plan).slos, Array(3).fill(repeated), plan).map(({ met }) => met));
  expect(hold([...USUAL, run(4000)], run(6000))).toEqual(new Set([true]));
  expect(
    hold(
      [1, 2, 6].map((stale) => counting(0, stale, 0)),
      counting(0, 9, 0),
    ),
  ).toEqual(new Set([true]));
});

test('with broken connections, a count that happened to be 0 gets some slack', () => {
  const plan = { ...LOADED, faults: [{ id: 'tcp-fault-1', type: 'tcp-fault' }] } as unknown as Plan;
  const { slos } = propose(Array(3).fill(counting(0, 0, 0)), plan);
  expect(slos.find(({ name }) => name === 'stale_reads')?.threshold).toBe('<= 2 in 2 of 3 runs');
});

test('a failure that no scenario had is ruled out in all of them', () => {
  const [steady, crash] = [0, 4].map((stale) => ({ plan: LOADED, runs: Array(3).fill(counting(0, stale, 2)) }));
  const shared = proposeShared([steady, crash].flatMap((each) => each ?? []));
  const own = propose(steady?.runs ?? [], LOADED, shared);
  const text = 'scenarios:\n  steady:\n  crash: { kill: one }\n';
  const written = withProposals(text, parseSuite(text, 'hearsay.yaml'), new Map([['steady', own]]), shared);
  const slosOf = ({ sharedSlos, slos }: Scenario) =>
    [...sharedSlos, ...slos].map(({ name, text }) => `${name} ${text}`);
  expect(parseSuite(written, 'hearsay.yaml').scenarios.map(slosOf)).toEqual([
    ['lost_keys <= 0', 'stale_reads <= 0 in 2 of 3 runs', 'detection_ms.p50 < 2s in 2 of 3 runs'],
    ['lost_keys <= 0'],
  ]);
  const remeasured = withProposals(written, parseSuite(written, 'hearsay.yaml'), new Map(), []);
  expect(parseSuite(remeasured, 'hearsay.yaml').scenarios.flatMap(({ sharedSlos }) => sharedSlos)).toEqual([]);
  expect(evaluateProposed(shared, [counting(0, 0), counting(1, 0)], LOADED)).toMatchObject([{ status: 'missed' }]);
});
