import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { parseSuite, readSuite } from '../../gates/suite/file/read-suite.ts';
import { readOptions } from '../../library/read-options.ts';
import { parsePlan } from '../../plan/read-plan.ts';
import { planOfSteps } from './steps.testkit.ts';

/** The first step is in line 5. */
function plan(...steps: string[]) {
  const text = `time: 10s\nscenarios:\n  a:\n    steps:\n${steps.map((step) => `      - ${step}\n`).join('')}`;
  const options = parseSuite(text, 'hearsay.yaml').scenarios[0]?.options ?? {};
  readOptions(options);
  return planOfSteps(options.steps);
}

it.each([
  ['kil: one', 'did you mean kill?'],
  ['kill one', 'write kill: one'],
  ['wait: 2s', 'did you mean sleep?'],
  ['for: 2s', 'remove the - before it'],
  ['{ kill: one, pause: one }', 'begin each with its own -'],
  ['{ kill: one, from: n1 }', 'its keys are: for, as'],
  ['{ kill: one, for: 3 }', '3s'],
  ['{ kill: one, for: 3s..1s }', 'write for: 1s..3s'],
  ['{ kill: one, for: 1s, permanent: true }', 'remove it'],
  ['{ kill: one, as: n2 }', 'choose another'],
  ['kill: leader', 'unknown target (given: leader)'],
  ['kill: 9', 'write at most 5'],
  ['kill:', 'write kill: one'],
  ['loss', 'write loss: 0.1'],
  ['{ partition: n1, to: n2 }', 'write partition: { from: A, to: B }'],
  ['partition: { between: n1 }', 'write between: [leader, follower]'],
  ['partition: { transport: sctp }', 'tcp, udp'],
  ['churn: 6/min', 'add for: 30s'],
  ['remove: [n1, n2, n3, n4, n5]', 'keep one'],
  ['[{ remove: one }, rollout]', 'by its name'],
  ['heal: nothing', 'as: victim'],
  ['until: new leader', 'these members have no roles'],
  ['until: detected', 'put a fault before it'],
  ['[kill, check]', 'add heal before it'],
  ['{ repeat: 2, steps: [check, kill] }', 'add heal before it'],
  ['[{ oneOf: [kill, heal] }, check]', 'add heal before it'],
  ['together: [{ kill: one, for: 1s }, check]', 'move it behind together'],
  ['together: [add, rollout]', 'in sequence'],
  ['[{ oneOf: [{ kill: one, as: a }, pause] }, { kill: a }]', 'unknown target'],
  ['repeat: 3', 'steps needs a list'],
  ['{ repeat: 50000, steps: [{ repeat: 50000, steps: [check] }] }', 'lower repeat'],
  ['{ repeat: 10001, steps: [{ kill: one, for: 1s }] }', 'lower repeat'],
  ['{ repeat: 30, steps: [{ sleep: 1h }] }', 'more than a day'],
  [`${'['.repeat(8)}check${']'.repeat(8)}`, 'nested more than 8 deep'],
])('gives the line of "%s", and a fix', (step, fix) => {
  expect(() => plan('check', step, 'heal')).toThrow(/^hearsay\.yaml:6: [^\n]+; [^\n]+$/);
  expect(() => plan('check', step, 'heal')).toThrow(fix);
});

it('reads values as they were written, in any case', () => {
  const { faults } = plan('scale: +1', '{ kill: N6, as: New }', 'heal: new', 'until: Ready');
  expect(faults.map(({ type, targets }) => [type, targets])).toEqual([
    ['add', ['n6']],
    ['kill', ['n6']],
  ]);
});

it("names a library's step by its position, and refuses a cycle", () => {
  expect(() => planOfSteps(['check', { repeat: 2, steps: ['heel'] }])).toThrow(/^step 2\.1: unknown step/);
  const cycle: unknown[] = [];
  cycle.push(cycle, cycle);
  expect(() => planOfSteps(cycle)).toThrow('nested');
});

it.each([{ time: '5s' }, { loss: 0.1 }, { faultEvery: '2s' }])('refuses %j beside steps', (option) => {
  expect(() => readOptions({ steps: ['check'], ...option })).toThrow('steps cannot be combined');
});

it('refuses a plan file whose steps and faults do not match', async () => {
  const read = (change: object) => parsePlan(JSON.stringify({ ...plan('kill'), ...change }), 'plan.json', PLAN_CATALOG);
  await expect(read({ faults: [] })).rejects.toThrow('unknown fault');
  await expect(read({ steps: [] })).rejects.toThrow('never inject');
});

it('reads the incidents of the examples', () => {
  const { scenarios } = readSuite(fileURLToPath(new URL('../../../examples/incidents.yaml', import.meta.url)));
  expect(scenarios.filter(({ options }) => readOptions(options).steps !== undefined)).toHaveLength(7);
});
