/**
 * Runs many random plans in two processes, in opposite orders, and expects equal hashes. The same comparison must catch
 * a protocol that reads the wall clock. HEARSAY_SEEDS sets the number of plans.
 */
// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { seedCount } from './scenario.testkit.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const PLANS = seedCount(12);
const TIMEOUT_MS = 120_000 + PLANS * 2000;

// Inside node_modules, so that the bundle can resolve its external packages.
const bundleDir = mkdtempSync(join(ROOT, 'node_modules', '.hearsay-hashes-'));
const workDir = mkdtempSync(join(tmpdir(), 'hearsay-hashes-'));
const program = join(bundleDir, 'program.mjs');
afterAll(() => {
  for (const path of [bundleDir, workDir]) rmSync(path, { recursive: true, force: true });
});

beforeAll(async () => {
  await build({
    entryPoints: [join(ROOT, 'tools/histories.testkit.ts')],
    outfile: program,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    logLevel: 'error',
  });
});

/** Runs `count` random plans in a subprocess and returns one line of hashes per plan, sorted. */
async function hashes(count: number, order: 'up' | 'down', leak = ''): Promise<readonly string[]> {
  const { stdout } = await execa(process.execPath, [program, String(count), order, leak], { cwd: workDir });
  return stdout.split('\n').sort();
}

it(
  `${PLANS} random plans have equal hashes in two processes and in opposite orders`,
  async () => {
    const [up, down] = await Promise.all([hashes(PLANS, 'up'), hashes(PLANS, 'down')]);
    expect(up).toEqual(down);
    expect(new Set(up).size).toBe(PLANS);
    expect(up.filter((line) => /[0-9a-f]{64}$/.test(line)).length).toBeGreaterThan(PLANS * 0.8);
  },
  TIMEOUT_MS,
);

it(
  'detects a protocol that reads the wall clock',
  async () => {
    const count = Math.min(PLANS, 16);
    const [up, down] = await Promise.all([hashes(count, 'up', 'leak'), hashes(count, 'down', 'leak')]);
    expect(up).not.toEqual(down);
  },
  TIMEOUT_MS,
);
