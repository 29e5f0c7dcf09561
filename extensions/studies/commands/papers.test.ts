import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { headlineOf } from '../../../harness/cli/wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-papers-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

describe('papers', () => {
  test('prints published and measured values, difference and verdict, also as JSON', async () => {
    const { code, stdout } = await callCli('papers', '--quick', '--only', 'averaging');
    expect(code).toBe(0);
    for (const word of ['published', 'measured', 'difference', '✓ random pairs', 'valid: 5 of 5 values match'])
      expect(stdout).toContain(word);
    const { tables, off } = JSON.parse((await callCli('papers', '--quick', '--only', 'averaging', '--json')).stdout);
    expect([tables.length, off]).toEqual([1, 0]);
    expect(tables[0].cells[0]).toMatchObject({ verdict: 'holds' });
    expect((await callCli('papers', '--only', 'nothing')).code).toBe(64);
  });

  test('--out writes a CSV row per metric and a chart', async () => {
    const out = join(root, 'out');
    const { code, stdout } = await callCli('papers', '--quick', '--only', 'averaging', '--json', '--out', out);
    expect(code).toBe(0);
    const csv = readFileSync(join(out, 'papers.csv'), 'utf8').trim().split('\n');
    expect(csv[0]).toBe('table,row,figure,published,simulated,measured,difference,verdict');
    expect(csv).toHaveLength(1 + JSON.parse(stdout).tables[0].cells.length);
    const page = readFileSync(join(out, 'papers.html'), 'utf8');
    expect(page).toContain('<svg');
    expect(headlineOf(page)).toMatchInlineSnapshot(`
      [
        "all checked values match",
        "Published results for gossip protocols, reproduced with models of the protocols.",
      ]
    `);
  });
});
