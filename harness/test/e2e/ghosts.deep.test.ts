/** In the simulator, `ghosts` and the addresses in `convergence` pass correct protocols and catch seeded bugs. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { measureOnSim, planOf, propertyOf, runOnSim } from './scenario.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-ghosts-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
let runs = 0;

async function runGenerations(bug: string, ...faults: string[]) {
  const out = join(root, `run-${++runs}`);
  const protocol = ['--protocol', fileURLToPath(new URL('generations.mjs', import.meta.url))];
  // A killed member must be back before its old entry expires.
  const time = faults.includes('--kill') ? '6s' : '12s';
  const flags = ['--cluster', 'sim', '--members', '4', '--time', time, '--seed', '1', `--set=generations.bug=${bug}`];
  const { stdout, stderr } = await callCli('nemesis', ...protocol, ...flags, ...faults, '--json', '--out', out);
  expect(stdout, stderr).not.toBe('');
  return { ...(JSON.parse(stdout) as RunVerdict), out };
}

it.each([['--kill', 'n2'], ['--scale=+2,-3'], ['--rollout'], ['--rollout', 'new-names']])(
  'waits until a correct protocol has removed what %s left behind',
  async (...faults) => {
    const { verdict, properties, metrics } = await runGenerations('none', ...faults);
    expect([verdict, propertyOf(properties, 'ghosts').verdict, metrics.ghost_entries]).toEqual(['valid', 'valid', 0]);
    expect(metrics.view_entries).toBeGreaterThan(4);
  },
);

it('catches old generations that stay, and charts the size of views', async () => {
  const { properties, metrics, out } = await runGenerations('keeps-old-generations', '--kill', 'n2');
  expect(propertyOf(properties, 'ghosts')).toMatchObject({ verdict: 'invalid', violations: 3 });
  expect(metrics).toMatchObject({ view_entries: 5, ghost_entries: 1 });
  expect(readFileSync(join(out, 'report.html'), 'utf8')).toContain('id="view-size-0"');
});

it('catches a removed member that gossip brings back', async () => {
  const { properties } = await runGenerations('resurrects', '--scale=-1');
  expect(propertyOf(properties, 'ghosts').verdict).toBe('invalid');
});

it('fails convergence on an old address', async () => {
  const { properties } = await runGenerations('keeps-address', '--kill', 'n2');
  const { verdict, reason } = propertyOf(properties, 'convergence');
  expect(verdict).toBe('invalid');
  expect(reason).toMatch(/n1 .* n2 .*10\.1\.0\.2 .*10\.1\.1\.2/);
});

it('passes the Akka model, which removes old incarnations', () => {
  const overrides = [{ protocol: 'akka', key: 'downing', text: 'keep-majority' }];
  const { properties, metrics } = measureOnSim(planOf('g', { kill: 'n3' }, { protocols: ['akka'], overrides }));
  expect([propertyOf(properties, 'ghosts').verdict, metrics.ghost_entries]).toEqual(['valid', 0]);
});

it('records the removal of a member that left', () => {
  const lines: HistoryLine[] = [];
  const plan = planOf('g', { scale: '-1' }, { protocols: ['cassandra'] });
  const { properties } = runOnSim(plan, { record: (line) => lines.push(line) });
  expect(propertyOf(properties, 'ghosts').verdict).toBe('valid');
  expect(lines).toContainEqual(expect.objectContaining({ kind: 'forget' }));
});

it('counts the entries of a pre-formed cluster', () => {
  const plan = planOf('g', { scale: '-2' }, { protocols: ['swim'], nodes: 30, hasFormed: true });
  expect(measureOnSim(plan).metrics).toMatchObject({ view_entries: 30, ghost_entries: 2 });
});
