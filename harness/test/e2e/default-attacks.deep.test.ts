/** `--byzantine` gives a verdict, or is refused before the run with a fix that works. */
// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { unclaimedAnomalies } from '../../../domain/model/results/verdict-display.ts';
import { swim } from '../../../impl/swim/swim.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { PLAN_CATALOG } from '../../app/registry.testkit.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { changePlan } from '../../plan/make-plan.ts';
import { mutantProtocol } from './mutant-protocol.testkit.ts';
import { planOf, propertyOf, runOnSim } from './scenario.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-attacks-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
let runs = 0;
const nemesis = (flags: string, out = join(directory, String(runs++))) =>
  callCli('nemesis', '--cluster', 'sim', ...flags.split(' '), '--out', out);

const FAULTS = { partition: true, loss: '0.1', 'clock-skew': '500ms', byzantine: '1' } as const;
const SIGNING = ['swim', 'rumor', 'anti-entropy'];
const signed = (text: string, names = SIGNING) => names.map((protocol) => ({ protocol, key: 'signed', text }));

it('checks every claim of the suite, and excuses nothing', () => {
  const { properties } = runOnSim(planOf('m6-3', FAULTS, { timeMs: 20_000 }));
  expect(properties.filter(({ verdict }) => verdict !== 'valid').map(({ name }) => name)).toEqual(['detection']);
  expect(unclaimedAnomalies({ properties })).toEqual([]);
});

it('keeps the attacks if the defences are switched off, and each then causes violations', () => {
  const plan = planOf('m6-3', FAULTS, { timeMs: 20_000, overrides: signed('false') });
  expect(plan.faults).toEqual(planOf('m6-3', FAULTS, { timeMs: 20_000 }).faults);
  const violated = runOnSim(plan).properties.filter(({ violations }) => violations > 0);
  expect(violated.map(({ channel }) => channel)).toEqual(expect.arrayContaining(SIGNING));
});

it('changes no setting for named behaviours, and a stored plan can gain signatures', () => {
  const plan = planOf('named', { byzantine: '1:forge' }, { protocols: ['swim'], timeMs: 5000 });
  expect(plan.channels[0]?.settings.signed).toBe(false);
  const defended = changePlan(plan, signed('true', ['swim']), PLAN_CATALOG);
  expect(propertyOf(runOnSim(defended).properties, 'convergence').verdict).toBe('valid');
});

it('checks detection beside an attack', async () => {
  const plan = planOf('crash', { byzantine: 'n1', kill: 'n2' }, { protocols: ['swim'], timeMs: 40_000 });
  expect(propertyOf(runOnSim(plan).properties, 'detection').verdict).toBe('valid');
  const swap = { swim: await mutantProtocol('swimNeverDetects') };
  expect(propertyOf(runOnSim(plan, { swap }).properties, 'detection').verdict).toBe('invalid');
});

it('spreads suspicions in a signed cluster that starts formed', () => {
  const options = { protocols: ['swim'], nodes: 60, hasFormed: true, timeMs: 10_000 } as const;
  const plan = planOf('formed', { kill: 'n2' }, { ...options, overrides: signed('true', ['swim']) });
  const observers = new Set<string>();
  runOnSim(plan, {
    record(line) {
      if (line.type === 'observe' && line.kind === 'status' && line.status === 'suspect') observers.add(line.member);
    },
  });
  expect(observers.size).toBe(59);
});

it('exempts nothing for a Byzantine member that affected no message', () => {
  const plan = planOf('idle', { byzantine: '1:forge' }, { protocols: ['swim'], timeMs: 5000 });
  const forge = () => ({ tell: (to: string, message: unknown, stream: boolean) => [{ to, message, stream }] });
  const { properties } = runOnSim(plan, { swap: { swim: { ...swim, byzantineBehaviours: { forge } } } });
  expect(propertyOf(properties, 'refutation').verdict).toBe('valid');
  expect(propertyOf(runOnSim(plan).properties, 'refutation').verdict).toBe('not-applicable');
});

it.each([
  '--protocol swim --byzantine 1 --kill --partition ring --members 10 --seed m6-48',
  '--duplicate 0.1 --pause --byzantine 2:withhold,replay --members 3 --seed m6-111',
  '--protocol akka --churn 6/min --byzantine 2 --members 5 --profile production --runs 3 --seed m6-34',
  '--protocol swim --byzantine 1 --set swim.signed=false --seed 1',
  '--protocol anti-entropy --byzantine 1 --fault-every 1s --fault-for 200ms --seed 1',
  '--protocol anti-entropy --byzantine n1 --members 3 --scale -1 --seed 1',
  '--scenario sensors --byzantine 1 --seed 1',
  '--workload membership --byzantine 1 --time 5s --seed 1',
  '--protocol anti-entropy --set anti-entropy.signed=true --preload 50 --kill --restart-without-state --seed 1',
])('%s is valid', async (flags) => {
  expect((await nemesis(flags)).code).toBe(EXIT.ok);
});

it.each([
  ['--protocol consul --members 3 --profile production', '--byzantine 2:withhold,replay', '--byzantine 1'],
  ['--protocol swim --byzantine 1:forge', '--members 7', '--set swim.signed=true'],
  ['--protocol bracha', '--byzantine 1 --members 3', '--byzantine 1 --members 4'],
  ['--protocol bracha --kill n1 --restart-without-state', '--byzantine n2,n3,n4', '--byzantine 1'],
])('%s %s is refused, and valid with %s', async (common, refused, fix) => {
  const { code, stderr } = await nemesis(`${common} ${refused} --seed m6-101`);
  expect(code).toBe(EXIT.usage);
  expect(stderr).toContain(fix);
  expect((await nemesis(`${common} ${fix} --seed m6-101`)).code).toBe(EXIT.ok);
});

it('runs a stored plan that leaves no claim, and says why its runs are unknown', async () => {
  const out = join(directory, 'stored');
  await nemesis('--protocol swim --byzantine 1:forge --time 5s --seed 1 --plan-only', out);
  const { code, stdout, stderr } = await nemesis(`--plan ${join(out, 'plan.json')} --runs 2`);
  expect(code).toBe(EXIT.unknown);
  expect(stderr).toContain('--set swim.signed=true');
  expect(stdout).toMatch(/Byzantine\s+fault\s+model/);
});
