import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-tune-kept-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

test('--out stores the result and all runs, and compare can read them', async () => {
  const out = join(root, 'runs');
  const flags = [
    '--protocol',
    'swim',
    '--members',
    '4',
    '--time',
    '12s',
    '--seed',
    'a',
    '--kill',
    'n1',
    '--max-runs',
    '1',
  ];
  const { stdout } = await callCli('tune', ...flags, '--try', 'swim.probeIntervalMs=100', '--json', '--out', out);
  expect(JSON.parse(readFileSync(join(out, 'tune.json'), 'utf8'))).toEqual(JSON.parse(stdout));
  const [before = '', after = ''] = ['now-faults', 'swim-probeIntervalMs-100-faults'].map((name) => join(out, name));
  expect((await callCli('compare', before, after)).stdout).toContain('swim.probeIntervalMs 200 → 100');
});
