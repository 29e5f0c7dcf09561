import { expect, it } from 'vitest';
import { checkSteps } from './check-steps.ts';
import { parseSuite } from './file/read-suite.ts';

const check = (scenario: string) => checkSteps(parseSuite(`scenarios:\n  a: { ${scenario} }\n`, 'hearsay.yaml'));

it.each([
  ['protocol: swim, steps: [remove: n2, kill: n2]', 'given: n2'],
  ['protocol: swim, upgradePaths: { a: [upgrade: all], b: [upgrade: n1, rollback: n2] }', 'roll back'],
  ['protocol: swim, cluster: sim, steps: [until: { log: up }]', 'until: { log }'],
])('refuses %s without a run', async (scenario, what) => {
  await expect(check(scenario)).rejects.toThrow(/^hearsay\.yaml:2: /);
  await expect(check(scenario)).rejects.toThrow(what);
});

it.each([
  'protocol: swim, steps: [kill, heal]',
  'system: ./not-built-yet.mjs, steps: [kill]',
  'system: serf, attach: "compose:shop", steps: [kill]',
])('accepts %s', (scenario) => expect(check(scenario)).resolves.toBeUndefined());
