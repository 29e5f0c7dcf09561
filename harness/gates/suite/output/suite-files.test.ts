import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { xmlError } from '../../../../reports/well-formed.testkit.ts';
import { writeSuiteFiles } from './suite-files.ts';

test.each([69, 130])('a scenario that ends with %i passes in no file, and its text stays text', async (exitCode) => {
  const dir = mkdtempSync(join(tmpdir(), 'hearsay-suite-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const text = '<img src="x">\n| *';
  const scenarios = [{ name: 'crash', error: text, exitCode }];
  await writeSuiteFiles({ dir, seed: '1', revision: text, against: text, scenarios, exitCode });
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8');
  expect(JSON.parse(read('suite.json'))).toMatchObject({ exitCode, scenarios: [{ exitCode, reason: text }] });
  expect(xmlError(read('junit.xml'))).toBeUndefined();
  expect(read('junit.xml')).toContain('tests="1" failures="0" errors="1"');
  expect(read('metrics.prom')).toMatch(new RegExp(`^hearsay_exit_code\\{.*scenario="crash"\\} ${exitCode}$`, 'm'));
  for (const file of ['report.html', 'summary.md']) {
    expect(read(file)).toContain('did not pass');
    expect(read(file)).not.toMatch(/(?<!\\)<img/);
  }
});
