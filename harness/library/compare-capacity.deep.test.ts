import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { afterAll, expect, it } from 'vitest';
import type { ComparedRow } from '../../domain/slo/compare.ts';
import type { CapacityEstimate } from '../capacity/estimates.ts';
import { callCli } from '../cli/call-cli.testkit.ts';
import * as library from './index.ts';
import type { CompareOptions } from './types.ts';

const { capacity, compare }: typeof library = createRequire(import.meta.url)('../../entry/index.cjs');
const dir = mkdtempSync(join(tmpdir(), 'hearsay-library-'));
afterAll(() => rmSync(dir, { recursive: true }));

it('exports every function to ES modules', async () => {
  const { stdout } = await execa('node', [
    '-e',
    "import('hearsay').then((all) => console.log(Object.keys(all).join()))",
  ]);
  expect(stdout).toBe(Object.keys(library).sort().join());
});

it('compares as the command does', { tags: ['slow'] }, async () => {
  const runs =
    'nemesis --cluster sim --protocol swim --members 4 --kill one --time 30s --runs 8 --seed 1 --fault-shift 0'.split(
      ' ',
    );
  const [before, after, out] = [join(dir, 'before'), join(dir, 'after'), join(dir, 'comparison')];
  await callCli(...runs, '--set', 'swim.probeIntervalMs=250', '--out', before);
  await callCli(...runs, '--set', 'swim.probeIntervalMs=750', '--out', after);
  const { code, stdout } = await callCli('compare', before, after, '--min-change', '20%', '--json');
  const rows: ComparedRow[] = JSON.parse(stdout).rows;
  const result = await compare(pathToFileURL(before), after, { minChange: '20%' });
  expect(result).toMatchObject({
    passed: false,
    exitCode: code,
    report: (await callCli('compare', before, after, '--min-change', '20%', '--markdown')).stdout,
    metrics: rows.map(({ figure, before, after, p, change }) => ({ metric: figure.name, before, after, p, change })),
  });
  expect(result.metrics).toContainEqual(expect.objectContaining({ metric: 'detection_ms.p50', change: 'worse' }));
  expect(await compare(before, after, { gate: true, allowRegression: true, out })).toMatchObject({ passed: true });
  expect(existsSync(join(out, 'report.html'))).toBe(true);

  const samples: Required<CompareOptions> = {
    minChange: '90%',
    gate: true,
    allowRegression: true,
    system: './missing.mjs',
    out: join(dir, 'other'),
  };
  const plain = await compare(before, after);
  for (const [name, value] of Object.entries(samples))
    expect(await compare(before, after, { [name]: value }).catch(String), name).not.toEqual(plain);
});

it('estimates as the command does', { tags: ['slow'] }, async () => {
  const slo = join(dir, 'slo.yaml');
  writeFileSync(slo, 'detection_ms.p50: "< 1m"');
  const options = { protocol: 'swim', members: 8, fit: [4, 5, 6, 7], loss: '1%', runs: 1, seed: 1, slo };
  const flags = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const { code, stdout } = await callCli('capacity', ...flags, '--out', join(dir, 'command'), '--json');
  const json = JSON.parse(stdout);
  const result = await capacity({ ...options, out: join(dir, 'library') });
  expect(result).toMatchObject({
    exitCode: code,
    largestCluster: json.slo.largest,
    estimates: json.answers.map(({ members, figure, value }: CapacityEstimate) => ({ members, metric: figure, value })),
  });
  expect(result.estimates).toContainEqual(expect.objectContaining({ members: 8, metric: 'detection_ms.p50' }));
  const csvIn = (folder: string) => readFileSync(join(folder, 'capacity.csv'), 'utf8');
  expect(csvIn(result.folder)).toBe(csvIn(join(dir, 'command')));
});

it('leaves nothing behind when capacity is aborted', async () => {
  const out = join(dir, 'aborted');
  const controller = new AbortController();
  const result = capacity({ protocol: 'swim', runs: 100, out, signal: controller.signal });
  controller.abort();
  await expect(result).rejects.toMatchObject({ name: 'InterruptedError' });
  expect(existsSync(out)).toBe(false);
});

it.each<[string, () => Promise<unknown>]>([
  ['minChange?', () => compare('a', 'b', { minchange: 1 } as never)],
  ['gate', () => compare('a', 'b', { gate: 'yes' } as never)],
  ['folder', () => compare({} as never, 'b')],
  ['partition', () => capacity({ partition: true } as never)],
  ['--system', () => capacity({ image: 'a' })],
])('rejects invalid input, and names %s', { tags: ['slow'] }, async (name, call) => {
  await expect(call()).rejects.toMatchObject({ name: 'UserError', message: expect.stringContaining(name) });
});
