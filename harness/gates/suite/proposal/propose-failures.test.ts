import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Plan } from '../../../../domain/model/plan.ts';
import type { PropertyName } from '../../../../domain/model/properties/catalogue.ts';
import type { PropertyResult, RunVerdict } from '../../../../domain/model/verdict.ts';
import { sampled } from '../../../../domain/slo/measured.testkit.ts';
import { evaluateProposed, propose } from './propose.ts';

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
  const [detection, rejoin] = ['detection_ms', 'return_ms'].map((key) => sampled(key, [ms]).metrics);
  return {
    metrics: { ...detection, ...rejoin },
    cluster: 'netns',
    verdict: violations.length === 0 ? 'valid' : 'invalid',
    properties: violations.length === 0 ? [HOLDS] : violations,
    slos: [],
  } as unknown as RunVerdict;
}

test('no proposed threshold is met if most runs miss it', async () => {
  const times = fc.array(fc.integer({ min: 1, max: 60_000 }), { minLength: 3, maxLength: 10 });
  await fc.assert(
    fc.property(times, (measured) => {
      const { slos } = propose(
        measured.map((ms) => run(ms)),
        PLAN,
      );
      expect(slos).toHaveLength(2);
      const statuses = evaluateProposed(slos, [run(1), run(1e6), run(1e6)], PLAN).map(({ status }) => status);
      expect(statuses).toEqual(slos.map(() => 'missed'));
    }),
    { seed: 1, numRuns: 50 },
  );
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
