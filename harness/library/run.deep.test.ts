import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { run } from './index.ts';

const tempDir = mkdtempSync(join(tmpdir(), 'hearsay-library-'));
afterAll(() => rmSync(tempDir, { recursive: true }));
const sim = { cluster: 'sim', seed: 3, time: '12s' } as const;

it('returns the verdict and metrics of a run', async () => {
  const out = join(tempDir, 'swim');
  const result = await run({ ...sim, protocol: 'swim', kill: 'one', out });
  expect(result.verdict, result.report).toBe('valid');
  expect(result).toMatchObject({ passed: true, exitCode: 0 });
  expect(result.metrics.detection_ms).toMatchObject({ unit: 'ms', count: 6, never: 0 });
  // Without a partition there is no recovery time, and the missing value satisfies no threshold.
  expect(result.metrics.merge_ms.count).toBe(0);
  expect(result.metrics.merge_ms.max < 10_000).toBe(false);
  expect(existsSync(join(result.folder, 'report.html'))).toBe(true);
});

it.each([undefined, 3])('a missed SLO is named and does not pass, with runs: %s', { tags: ['slow'] }, async (runs) => {
  const slo = join(tempDir, 'slo.yaml');
  writeFileSync(slo, 'detection_ms.max: "< 1ms"\nbytes_per_member_second: "< 1MB"\ndelivery_ms.max: "< 1s"');
  const result = await run({ ...sim, protocol: 'swim', kill: 'one', slo, runs, out: join(tempDir, `slo-${runs}`) });
  expect(result).toMatchObject({ verdict: 'valid', passed: false, exitCode: 3 });
  expect(result.slos.map(({ status }) => status)).toEqual(['missed', 'met', 'not-due']);
  expect(result.missedSlos).toEqual([expect.stringMatching(/^detection_ms\.max missed: measured \d/)]);
  expect(result.slos[0]?.measured).toBe(result.metrics.detection_ms.max);
  expect(result.metrics.detection_ms.count).toBe(6 * (runs ?? 1));
  expect(existsSync(join(result.folder, 'report.html'))).toBe(true);
});

it('gives a statistic that never completed no value that could satisfy a threshold', async () => {
  const protocol = new URL('../test/calibration/exact-broadcast.mjs', import.meta.url);
  const set = { 'exact-broadcast.loseEvery': 1 };
  const { delivery_ms: lost } = (await run({ ...sim, protocol, set, out: join(tempDir, 'lost') })).metrics;
  expect(lost).toMatchObject({ never: lost.count, p50: Number.POSITIVE_INFINITY });
  expect(lost.bounds.p50[0]).toBeGreaterThan(1000);
});

it("reports the violation, the report's path and the repeat command in one string", async () => {
  const out = join(tempDir, 'textbook');
  const result = await run({ ...sim, protocol: 'textbook/swim', partition: true, members: 5, time: '20s', out });
  expect(result.verdict).toBe('invalid');
  const [first, ...rest] = result.report.split('\n');
  expect(first).toMatch(/^invalid: /);
  expect(rest.join('\n')).toMatch(/^\w[\w-]*: n\d/);
  expect(result.report).toContain(`report: ${out}/report.html`);
  expect(result.report).toMatch(/repeat: .* nemesis .*--plan \S+plan\.json'? --cluster sim/);
});

it('rejects an invalid option with a one-line error and leaves nothing behind', async () => {
  const out = join(tempDir, 'mistake');
  await expect(run({ ...sim, partition: 'oval', out })).rejects.toThrowErrorMatchingInlineSnapshot(
    `[UserError: --partition is unknown (given: oval); write one of halves, majority, one, ring, bridge, one-way, random, few, all, or names of members]`,
  );
  expect(existsSync(out)).toBe(false);
});

it.each([undefined, 2])(
  'rejects and leaves nothing behind if its signal is aborted, with runs: %s',
  { tags: ['slow'] },
  async (runs) => {
    const signal = AbortSignal.abort();
    const out = join(tempDir, 'aborted');
    await expect(run({ ...sim, protocol: 'swim', signal, runs, out })).rejects.toThrow();
    expect(existsSync(out)).toBe(false);
  },
);

it('names every obstacle in one refusal', async () => {
  const refused = run({ system: 'redis', cluster: 'sim', slow: true, timerDrift: 1.5 });
  await expect(refused).rejects.toMatchObject({ name: 'UserError', exitCode: 64 });
  await expect(refused).rejects.toThrow(/--cluster sim.*--timer-drift.*use --cluster netns/);
});
