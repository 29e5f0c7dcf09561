/** The relay's flaws have known sizes: they calibrate the metrics of resources, and must fail a gate. */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { whySystemCannotRun } from '../../clusters/netns/requirements.testkit.ts';
import { hearsay } from '../adoption/adoption.testkit.ts';

const ADAPTER = fileURLToPath(new URL('adapter.mjs', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'hearsay-resources-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const nemesis = (out: string, flaw: string, ...flags: string[]) =>
  hearsay('nemesis', '--system', ADAPTER, '--set', `relay.flaw=${flaw}`, '--out', join(root, out), ...flags);

describe.skipIf(await whySystemCannotRun('node', 'install Node'))('the relay', { timeout: 900_000 }, () => {
  // On a busy host the relay's timer comes late, and its loop gets a part of a core, so the flaws are smaller.
  it.for([
    ['memory', 'memory_growth_bytes_per_second', 1.4e6, 2.3e6],
    ['descriptors', 'open_files_growth_per_second', 14, 22],
    ['cpu', 'cpu_cores', 0.04, 0.2],
  ] as const)('with the flaw %s has the %s of its definition', async ([flaw, name, low, high]) => {
    const { output } = await nemesis(flaw, flaw);
    const { metrics } = JSON.parse(readFileSync(join(root, flaw, 'verdict.json'), 'utf8')) as RunVerdict;
    expect(metrics[name], output).toBeGreaterThan(low);
    expect(metrics[name], output).toBeLessThan(high);
  });

  it.for([
    ['memory', '6', 'memory'],
    ['descriptors', '7', 'open files'],
    ['cpu', '7', 'CPU'],
  ] as const)('with the flaw %s fails a gate of %s pairs, whose last line names %s', async ([flaw, pairs, name]) => {
    const flags = ['--against', 'relay.flaw=none', '--runs', pairs, '--max-runs', pairs];
    const { code, output } = await nemesis(`gate-${flaw}`, flaw, ...flags);
    expect(code, output).toBe(EXIT.slo);
    expect(output.trimEnd().split('\n').at(-1)).toContain(name);
  });
});
