/** Stored runs with deployments give the same verdict when they are checked or replayed. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { callCli } from './call-cli.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-deployments-'));
afterAll(() => rmSync(root, { recursive: true }));

it.each([
  ['foreign', ['--foreign-member', 'n3']],
  ['upgrade', ['--rollout', 'new-names', '--upgrade-to', 'swim.probeIntervalMs=300', '--scale', '+1,-1']],
  // The first member forms a cluster of its own, for which it alone is exempt.
  ['founder', ['--discovery', 'founder', '--rollout', '--restart-without-state']],
])('%s: %j is valid each time', async (name, flags) => {
  const out = join(root, name);
  const common = ['--cluster', 'sim', '--protocol', 'swim', '--members', '4', '--seed', 'x', '--out', out];
  for (const command of [
    ['nemesis', ...common, ...flags],
    ['check', out],
    ['replay', out, '--cluster', 'sim'],
  ]) {
    const { code, stdout, stderr } = await callCli(...command);
    expect(code, stdout + stderr).toBe(0);
  }
});
