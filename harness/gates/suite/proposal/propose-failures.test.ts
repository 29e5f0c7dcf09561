import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { PropertyName } from '../../../../impl/properties/catalogue.ts';
import type { Plan } from '../../../model/plan.ts';
import type { PropertyResult, RunVerdict } from '../../../model/verdict.ts';
import { sampled } from '../../../slo/measured.testkit.ts';
import { evaluateProposed, propose, proposeShared } from './propose.ts';

const PLAN = {
  faults: [{ id: 'kill-1', type: 'kill' }],
  channels: [],
  workloads: [],
  operations: [],
} as unknown as Plan;
const HOLDS = { name: 'convergence', channel: 'store', verdict: 'valid', reason: 'why', judged: 1, violations: 0 };

function violated(name: PropertyName, form: string): PropertyResult {
  const witness = { summary: `the witness of ${name}`, lines: [] };
  return { ...HOLDS, name, verdict: 'invalid', violations: 1, witness, forms: [{ form, count: 1, witness }] };
}

function run(ms: number, ...violations: PropertyResult[]): RunVerdict {
  const [detection, rejoin, merge] = ['detection_ms', 'return_ms', 'merge_ms'].map((key) => sampled(key, [ms]).metrics);
  return {
    metrics: { ...detection, ...rejoin, ...merge },
    cluster: 'netns',
    verdict: violations.length === 0 ? 'valid' : 'invalid',
    properties: violations.length === 0 ? [HOLDS] : violations,
    slos: [],
  } as unknown as RunVerdict;
}

test('no proposed threshold is met if most runs miss it', () => {
  const times = fc.array(fc.integer({ min: 1, max: 60_000 }), { minLength: 3, maxLength: 10 });
  fc.assert(
    fc.property(times, (measured) => {
      const { slos } = propose(
        measured.map((ms) => run(ms)),
        PLAN,
      );
      expect(slos.length).toBeGreaterThanOrEqual(3);
      const statuses = evaluateProposed(slos, [run(1), run(1e6), run(1e6)], PLAN).map(({ status }) => status);
      expect(statuses).toEqual(slos.map(() => 'missed'));
    }),
    { seed: 1, numRuns: 50 },
  );
});

test('a crash may take the broadcasts in flight with it, but no more in any run', () => {
  const plan = { ...PLAN, members: [{}, {}, {}], operations: [{ f: 'broadcast' }] } as unknown as Plan;
  const missing = (count: number, wasDown = true): RunVerdict => ({
    ...run(900),
    metrics: { missed_deliveries: count },
    amounts: { missed_deliveries: [count, 200], ...(wasDown && { missed_while_down: [9, 9] }) },
  });
  const ownSlos = (runs: RunVerdict[]) => propose(runs, plan, proposeShared([{ runs, plan }])).slos;
  const slos = ownSlos(Array(3).fill(missing(0)));
  const statusWith = (count: number) =>
    evaluateProposed(slos, [missing(0), missing(0), missing(count)], plan)[0]?.status;
  expect([4, 5].map(statusWith)).toEqual(['met', 'missed']);
  expect(ownSlos(Array(3).fill(missing(0, false)))).toEqual([]);
});

const LATE = violated('convergence', 'late');

test.each([
  [/steady.* 3 of 3/, run(900, LATE)],
  [/intermittent.* 2 of 3/, run(900)],
])('an expected failure is marked as %s', (reason, third) => {
  expect(propose([run(900, LATE), run(900, LATE), third], PLAN).expect).toMatchObject([
    { property: 'convergence', form: 'late', reason: expect.stringMatching(reason) },
  ]);
});

test('a member that does not respond is a problem, and neither it nor its symptoms are expected', () => {
  const hung = run(900, violated('final-availability', 'unreadable'), violated('responsiveness', 'never'));
  expect(propose([run(900), run(900), run(900), hung], PLAN)).toMatchObject({
    expect: [],
    problem: expect.stringMatching(/1 of 4 runs: responsiveness.*the witness of responsiveness/),
  });
});
