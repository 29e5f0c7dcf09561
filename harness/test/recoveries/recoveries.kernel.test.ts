/** A pause breaks a member of a user's service, and a restart repairs it long after the bound. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { kill, pause } from '../../../workloads/checkers/common/scenario.testkit.ts';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { programPath } from '../../host/program-path.ts';

const ADAPTER = fileURLToPath(new URL('adapter.mjs', import.meta.url));
const VIOLATED = { data: ['convergence'], view: ['convergence'], service: ['final-availability'], none: [] };

for (const [bug, violated] of Object.entries(VIOLATED))
  it(`judges the recovery before a later restart, with the bug "${bug}"`, {
    tags: bug === 'data' ? [] : ['slow'],
  }, async () => {
    const cwd = enterProject({});
    const nemesis = (flags: string) =>
      execa(
        process.execPath,
        [...WITHOUT_CHARTS, programPath('cli.js'), 'nemesis', '--system', ADAPTER, ...flags.split(' ')],
        {
          cwd,
          reject: false,
        },
      );
    await nemesis(`--set masked.bug=${bug} --pause n1 --time 28s --seed 1 --plan-only --out base`);
    const plan = JSON.parse(readFileSync(join(cwd, 'base/plan.json'), 'utf8'));
    const faults = [pause('n1', 2000, 5000), kill(['n1'], 24_000, 24_500)];
    writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ ...plan, idle: undefined, faults }));
    const { stdout, stderr } = await nemesis('--plan plan.json --out run --json');
    expect(stdout, stderr).not.toBe('');
    const { properties }: RunVerdict = JSON.parse(stdout);
    // On a stalled host, a violation is `unknown`, and keeps its reason.
    const found = properties.filter(({ reason }) => reason.includes('while no fault was active'));
    expect(
      found.map(({ name }) => name),
      JSON.stringify(properties),
    ).toEqual(expect.arrayContaining(violated));
    if (bug === 'none') expect(properties.filter(({ verdict }) => verdict === 'invalid')).toEqual([]);
  });
