/** Names in any case, and quoted numbers. */
import { expect, it } from 'vitest';
import { enterProject } from '../../../app/subjects/project.testkit.ts';
import { callCli } from '../../../cli/call-cli.testkit.ts';
import { planScenario } from '../plan-scenario.ts';
import type { Scenario } from '../suite.ts';
import { atTop, inScenario } from './mistakes.testkit.ts';
import { parseFile } from './read-suite.ts';

const read = (text: string) => parseFile(text, 'hearsay.yaml');
const canonical = (text: string): string => text.toLowerCase().replace(/"(\d+)"/g, '$1');

async function planOf(...lines: string[]) {
  const scenario = read(`cluster: sim\nprotocol: swim\n${inScenario(...lines)}`).scenarios[0] as Scenario;
  return (await planScenario(scenario, { seed: '1', log: () => undefined })).after.planOf(1);
}

it.each([
  'protocol: SWIM, Rumor\nmembers: "4"\nruns: "2"\nparallel: "1"',
  'system: Serf\ncluster: NetNS\nprofile: Production\nworkload: [Membership]',
  'protocol: [Textbook/Swim]\nregions: US:2,EU:2\nrtt: US/EU=80ms\nkill: One',
  'system: SERF\ncluster: AUTO\ncapacity: { cluster: SIM, runs: "2" }\nexplore: { faults: [Kill], profile: Random }',
  'slo: { During:Kill/Delivery_MS.P99: "< 1s", SWIM/Convergence_ms.Max: "< 1s" }',
  inScenario('expect: { SWIM/Detection: { form: Late, reason: known }, Ghosts: known }'),
])('reads %j like its canonical spelling', (text) => {
  const file = text.includes('scenarios') ? text : atTop(text);
  expect(read(file)).toEqual(read(canonical(file)));
});

it.each([
  'partition: One-Way',
  'kill: N1,N2',
  'loss: 10% AT Minority',
  'rollout: Same-Address,Min-Ready=1S',
  'scale: +1,Parallel',
  'discovery: Empty',
  'time: 5S',
])('plans %j like its canonical spelling', async (line) => {
  expect(await planOf(line)).toEqual(await planOf(canonical(line)));
});

it('plans settings in any case', async () => {
  expect(
    await planOf('rollout: true', 'set: { SWIM.ProbeIntervalMS: "700" }', 'upgradeTo: Swim.PROBEINTERVALMS=900'),
  ).toEqual(await planOf('rollout: true', 'set: { swim.probeIntervalMs: 700 }', 'upgradeTo: swim.probeIntervalMs=900'));
});

it('overrides an inherited name in another case, and refuses one that is set twice', () => {
  const top = 'set: { swim.probeIntervalMs: 700 }\nslo: { merge_ms.max: "< 1s" }\n';
  const { scenarios } = read(top + inScenario('set: { SWIM.probeintervalms: null }', 'slo: { Merge_ms.MAX: false }'));
  expect(scenarios.map(({ options, sharedSlos }) => [options.set, sharedSlos])).toEqual([[{}, []]]);
  expect(() => read(inScenario('expect: { ghosts: known, Ghosts: known }'))).toThrow(/already set/);
});

it('keeps the case of paths, free text and kinds of message', () => {
  const options = { system: './Serf', protocol: ['swim', './My.mjs'], image: 'A:B', seed: 'Ab', binary: 'Serf' };
  const a = { expect: { ghosts: 'See ABC-1' }, slo: { 'SWIM.pingReq/Messages_per_member_second': '< 9' } };
  expect(read(JSON.stringify({ ...options, scenarios: { a } })).scenarios).toMatchObject([
    { options, expect: [{ reason: 'See ABC-1' }], slos: [{ scope: 'swim.pingReq' }] },
  ]);
});

it.each([
  '--protocol SWIM --cluster SIM --profile Production --workload Membership --kill One --regions US,EU --rtt US/EU=80MS',
  '--system Serf --partition Halves',
])('nemesis %s plans like its canonical spelling', async (flags) => {
  enterProject({});
  const plan = (text: string) => callCli('nemesis', ...text.split(' '), '--seed', '1', '--plan-only');
  const given = await plan(flags);
  expect(given.code).toBe(0);
  expect(given.stdout).toBe((await plan(flags.toLowerCase())).stdout);
});
