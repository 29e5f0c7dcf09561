import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { callCli, callCliWithCharts } from '../../cli/call-cli.testkit.ts';

const ROLLOUT = 'nemesis --cluster sim --protocol swim --members 3 --seed 1 --out out --rollout'.split(' ');
const page = (): string => readFileSync('out/report.html', 'utf8');

test('the timeline shows the upgrade and the rollback of each member', async () => {
  enterProject({});
  await callCliWithCharts(...ROLLOUT, 'same-address,rollback', '--upgrade-to', 'swim.probeIntervalMs=300');
  for (const member of ['n1', 'n2', 'n3']) {
    const bars = [...page().matchAll(new RegExp(`${member}: (old|new) version from ([\\d.]+)`, 'g'))];
    const byStart = new Map(bars.map(([, version, from]) => [Number(from), version]));
    expect([...byStart].sort(([a], [b]) => a - b).map(([, version]) => version)).toEqual(['old', 'new', 'old']);
  }
});

test('a rollout without an upgrade has no chart of versions', async () => {
  enterProject({});
  await callCli(...ROLLOUT, 'same-address');
  expect(page()).not.toContain('id="versions"');
});
