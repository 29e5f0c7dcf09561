// @module-tag slow
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { callCli } from '../cli/call-cli.testkit.ts';
import { type CapacityEstimate, MEAN, PEAK } from './estimates.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-capacity-large-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

test('the estimates for a size agree with a full simulation', async () => {
  const capacity = async (out: string, ...more: string[]): Promise<CapacityEstimate[]> => {
    const flags = ['--protocol', 'consul', '--members', '120', '--loss', '2%', '--seed', 'a', '--json', ...more];
    const { code, stdout, stderr } = await callCli('capacity', ...flags, '--out', join(root, out));
    expect(code, stderr).toBe(0);
    return JSON.parse(stdout).answers;
  };
  const extrapolated = await capacity('fit', '--runs', '2');
  const simulated = await capacity('exact', '--runs', '1', '--exact');
  expect(readFileSync(join(root, 'fit/capacity.html'), 'utf8')).toContain('<span class="word">EXTRAPOLATED</span>');
  for (const figure of ['wire_bytes_per_member_second', 'detection_ms.max']) {
    const [predicted, actual] = [extrapolated, simulated].map((answers) =>
      answers.find((each) => each.figure === figure),
    );
    expect([predicted?.basis, actual?.basis]).toEqual(['extrapolated', 'simulated']);
    expect(actual?.value, figure).toBeGreaterThan(predicted?.between[0] ?? Number.NaN);
    expect(actual?.value, figure).toBeLessThan(predicted?.between[1] ?? Number.NaN);
  }
  for (const figure of Object.values(PEAK)) {
    const [preformed, full] = [extrapolated, simulated].map((answers) =>
      answers.find((each) => each.figure === figure),
    );
    const ratio = Number(preformed?.value) / Number(full?.value);
    expect(preformed).toMatchObject({ basis: 'simulated', event: 'restart' });
    expect(Math.max(ratio, 1 / ratio), figure).toBeLessThan(1.5);
  }
});

test('under heavy packet loss, the mean is simulated, because its fit misses the false suspicions', async () => {
  const flags = ['--protocol', 'consul', '--members', '300', '--loss', '20%', '--runs', '1', '--seed', '1', '--json'];
  const { answers, declined } = JSON.parse((await callCli('capacity', ...flags, '--out', join(root, 'loss'))).stdout);
  expect(answers).toContainEqual(expect.objectContaining({ figure: MEAN.sent, basis: 'simulated' }));
  expect(declined).toContainEqual(expect.objectContaining({ figure: 'busiest_wire_bytes_per_second', scope: '' }));
});
