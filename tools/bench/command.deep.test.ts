// @module-tag slow
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { hasGo } from '../../extensions/go/services/build/go-modules.testkit.ts';
import { programPath } from '../../harness/host/program-path.ts';
import { BENCHMARKS } from './benchmarks.ts';

const bench = (...flags: string[]) => execa(process.execPath, [programPath('bench.js'), ...flags], { reject: false });

it.runIf(hasGo)(
  'runs every benchmark that needs no namespaces, and reports its ratio to the target (needs go)',
  async () => {
    const names = BENCHMARKS.map(({ name }) => name).filter((name) => !name.startsWith('load-'));
    const { exitCode, stdout } = await bench('--tiny', '--json', '--only', ...names);
    const { machine, rows } = JSON.parse(stdout);
    expect([exitCode, rows.length]).toEqual([0, 15]);
    expect(machine).toContain('cores');
    for (const { name, measured, wanted, ratio } of rows) {
      expect([name, measured > 0 && Number.isFinite(measured)]).toEqual([name, true]);
      expect(ratio).toBeCloseTo(wanted / measured, 6);
    }
  },
);

it('rejects an unknown benchmark in one line that lists the valid names', async () => {
  const { exitCode, stdout, stderr } = await bench('--only', 'nothing');
  expect([exitCode, stdout, stderr.split('\n').length]).toEqual([64, '', 1]);
  expect(stderr).toContain('explore-swim');
});

it('compares with another checkout, and names a benchmark that it lacks', async () => {
  const checkout = mkdtempSync(join(tmpdir(), 'hearsay-checkout-'));
  onTestFinished(() => rmSync(checkout, { recursive: true }));
  mkdirSync(join(checkout, 'dist'));
  writeFileSync(join(checkout, 'dist', 'bench.js'), "console.log(process.argv.includes('swim') ? '4' : 'undefined');");
  const flags = ['--against', checkout, '--only', 'sim', 'swim', '--pairs', '1', '--tiny', '--json'];
  const { exitCode, stdout, stderr } = await bench(...flags);
  const { rows } = JSON.parse(stdout);
  expect(rows).toMatchObject([{ name: 'swim', baseline: 4, ratios: { median: rows[0].measured / 4 } }]);
  expect(exitCode).toBe(64);
  expect(stderr).toMatch(/sim\b.*--only/);
});

it.each([
  ['--against', 'no-such-checkout'],
  ['--pairs', '0'],
  ['--pairs', '3'],
])('rejects %s %s in one line', async (flag, value) => {
  const { exitCode, stdout, stderr } = await bench(flag, value);
  expect([exitCode, stdout, stderr.split('\n').length]).toEqual([64, '', 1]);
  expect(stderr).toContain(flag);
});
