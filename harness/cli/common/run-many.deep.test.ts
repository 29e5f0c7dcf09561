import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { callCli } from '../call-cli.testkit.ts';
import { headlineOf, lastLine, maskMeasurements } from '../wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-many-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const FLAGS = ['--cluster', 'sim', '--protocol', 'anti-entropy', '--members', '3', '--time', '2s', '--seed', 'a'];

test('a series is unknown if no SLO was due in any run, each of which says so and has distinct JUnit test case names', async () => {
  const slo = join(root, 'slo.yaml');
  writeFileSync(slo, 'push_probability.max: "< 0.5"\n');
  const out = join(root, 'runs');
  const { code, stderr } = await callCli('nemesis', ...FLAGS, '--runs', '2', '--slo', slo, '--out', out);
  expect(code).toBe(2);
  expect(stderr.split('\n').find((line) => line.includes('a-2'))).toMatchInlineSnapshot(
    `"run 2 of 2: valid: 6 properties hold, 2 not checked, no SLO was due; seed a-2, exit code 0"`,
  );
  const casesOf = (run: string): string[] =>
    readFileSync(join(out, run, 'junit.xml'), 'utf8').match(/<testcase [^>]*? name="[^"]*"/g) ?? [];
  const [first, second] = [casesOf('run-1'), casesOf('run-2')];
  expect(first.length).toBeGreaterThan(3);
  expect(new Set([...first, ...second]).size).toBe(2 * first.length);
  // Regenerating the report keeps the test case names.
  await callCli('check', '--write', join(out, 'run-2'));
  expect(casesOf('run-2')).toEqual(second);
});

test('check --write of several runs exits with their exit code, including missed SLOs', async () => {
  const slo = join(root, 'strict.yaml');
  writeFileSync(slo, 'bytes_per_member_second: "< 1"\n');
  const out = join(root, 'strict');
  expect((await callCli('nemesis', ...FLAGS, '--runs', '2', '--slo', slo, '--out', out)).code).toBe(3);
  expect((await callCli('check', '--write', out)).code).toBe(3);
  expect(headlineOf(readFileSync(join(out, 'report.html'), 'utf8'))).toMatchInlineSnapshot(`
    [
      "FAILED 1 of 1 SLO missed (bytes_per_member_second &lt; # in 0 of 2 runs)",
    ]
  `);
  // Summaries from older versions have no exit codes.
  const path = join(out, 'summary.json');
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll('"exitCode": 3,', ''));
  expect((await callCli('check', '--write', out)).code).toBe(3);
});

test('SLOs over several runs can allow misses or pool values, and the last line names the failure', async () => {
  const slo = join(root, 'over-runs.yaml');
  const run = async (...lines: string[]) => {
    writeFileSync(slo, lines.join('\n'));
    const flags = ['--cluster', 'sim', '--protocol', 'swim', '--kill', 'one', '--time', '10s', '--members', '5'];
    const { code, stdout } = await callCli('nemesis', ...flags, '--seed', 'q', '--runs', '4', '--slo', slo);
    return [code, lastLine(stdout), stdout] as const;
  };
  const result = await run('detection_ms.max: "< 1ms in 1 of 4 runs"', 'detection_ms.p99: "< 1ms over all runs"');
  const [, worst, pooled] = /detection_ms\.max +([\d.]+) s.*detection_ms\.p99 +\*([\d.]+) s/s.exec(result[2]) ?? [];
  expect(worst).toBeDefined();
  // The p99 of the few pooled values is the maximum of the worst run.
  expect([result[0], worst]).toEqual([3, pooled]);
  const mostRunsSlo = `detection_ms.max: "< ${worst}s in 3 of 4 runs"`;
  const met = await run(mostRunsSlo);
  expect(met[0]).toBe(0);
  expect(maskMeasurements(met[1])).toMatchInlineSnapshot(`"valid: 4 of 4 runs valid, 1 SLO met; exit code 0"`);
  // The printed value is rounded.
  const everyRunSlo = `detection_ms.max: "< ${(Number(worst) - 0.005).toFixed(3)}s"`;
  const missed = await run(everyRunSlo);
  expect(missed[0]).toBe(3);
  expect(maskMeasurements(missed[1])).toMatchInlineSnapshot(
    `"failed: 1 of 1 SLO missed (detection_ms.max < # in 3 of 4 runs); exit code 3"`,
  );
});
