import { expect, it } from 'vitest';
import { parseSuite } from '../../gates/suite/file/read-suite.ts';
import { phasesOf } from '../../gates/suite/upgrade/policy.ts';
import { planOfSteps } from '../steps/steps.testkit.ts';

const PATHS = 'upgradePaths: { a: [upgrade: one] }';

it.each([
  ['upgradePaths: [upgrade: one]', 'must be a mapping'],
  ['upgradePaths: {}', '1 to 16 paths'],
  ['upgradePaths: { a: [check] }', 'upgrades no member'],
  ['upgradePaths: { ../a: [upgrade: one] }', 'invalid name'],
  ['upgradePaths: { a: [upgrade: one], b: [downgrade: one] }', 'did you mean rollback'],
  [`${PATHS}, steps: [check]`, 'one more path'],
  [`${PATHS}, expect: { no-crash: why }`, 'write upgradePolicy'],
  ['upgradePolicy: { rolling: false }', 'no effect here'],
  [`${PATHS}, upgradePolicy: { rollbak: never }`, 'did you mean rollback'],
  [`${PATHS}, upgradePolicy: { rollback: false }`, 'always, mixed, never'],
  [`${PATHS}, upgradePolicy: { rolling: no }`, 'true or false'],
  [`${PATHS}, upgradePolicy: { break: { phase: mixed, reason: why } }`, 'needs from, phase and reason'],
  [`${PATHS}, upgradePolicy: { break: { from: v1, phase: all, reason: why } }`, 'full-stop'],
])('refuses %s in one line', (keys, hint) => {
  expect(() => parseSuite(`scenarios:\n  up: { ${keys} }`, 'f.yaml')).toThrow(new RegExp(`^f\\.yaml:2: .*${hint}.*$`));
});

it.each([
  [[{ rollback: 'one' }], 'put an upgrade before it'],
  [[{ kill: 'one' }, 'checkpoint'], 'add heal before it'],
  [[{ together: [{ upgrade: 'one' }, { sleep: '1s' }] }], 'cannot run within together'],
  [[{ repeat: 101, steps: ['checkpoint'] }], 'at most 100 checkpoints'],
])('refuses the steps %j', (steps, hint) => {
  expect(() => planOfSteps(steps)).toThrow(hint);
});

it.each([
  [[{ upgrade: 'majority' }, { upgrade: 'minority' }, { rollback: 'one' }], 'mixed,completion,rollback'],
  [[{ upgrade: 'all except n1', atOnce: true }, { rollback: 'all' }], 'mixed,mixed-rollback'],
  [[{ upgrade: 'all', atOnce: true }], 'full-stop'],
])('gives %j their phases', (steps, phases) => {
  expect(phasesOf(planOfSteps(steps)).join()).toBe(phases);
});
