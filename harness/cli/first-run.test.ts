/** The command that opens the README, in the simulator. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject } from '../app/subjects/project.testkit.ts';
import { callCli } from './call-cli.testkit.ts';

/** Of 40 lines, npm prints four. Real processes add one for their resources, and a busy machine two for its note. */
const MAX_LINES = 40 - 4 - 1 - 2;

test('the first run tells on one screen what held, how long recovery took and what it cost', async () => {
  enterProject({});
  const flags = '--partition --loss 0.1 --cluster sim --seed 1 --out out'.split(' ');
  const { code, stdout, stderr } = await callCli('nemesis', ...flags);
  expect(code).toBe(0);
  expect((stderr + stdout).trimEnd().split('\n').length, stderr + stdout).toBeLessThanOrEqual(MAX_LINES);
  expect(stdout).toMatch(/✓ swim +convergence.*refutation.*✓ bracha +broadcast-safety.*\nRecovery.*\nCost per/s);
  const page = readFileSync('out/report.html', 'utf8');
  const [header] = page.split('</header>');
  expect(header).toMatch(/<dt>Convergence.*<dt>Refutation.*<dt>Broadcast-safety.*<dt>Longest convergence.*<dt>Cost/);
  expect(header).not.toContain('never completed');

  const verbose = (await callCli('check', 'out', '--verbose')).stdout;
  const report = readFileSync('out/report.json', 'utf8');
  for (const detail of ['positives: 0', 'offered', 'on the wire'])
    expect([stdout, verbose, page, report].map((text) => text.includes(detail))).toEqual([false, true, true, true]);
  expect(JSON.parse(report).summary).not.toHaveProperty('first');
});
