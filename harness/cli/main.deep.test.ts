/** Runs the compiled CLI as a process, with output streams that close early or cannot be written. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { errorLine } from './wording.testkit.ts';

const CLI = fileURLToPath(new URL('../../dist/cli.js', import.meta.url));
const root = mkdtempSync(join(tmpdir(), 'hearsay-main-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

/** Runs the CLI with a POSIX shell `redirection`, and returns the exit code of hearsay rather than of the pipeline. */
function call(argv: string, redirection: string): { code: number | null; stderr: string } {
  const script = `{ "${process.execPath}" "${CLI}" ${argv}; echo "code $?" >&3; } 3>code.txt ${redirection}; cat code.txt >&2`;
  const { stderr } = spawnSync('sh', ['-c', script], { cwd: root, encoding: 'utf8', timeout: 250_000 });
  const code = /^code (\d+)$/m.exec(stderr)?.[1];
  return { code: code === undefined ? null : Number(code), stderr };
}

const quick = 'nemesis --cluster sim --time 2s --protocol swim --members 3';

describe('a closed pipe', () => {
  test('is not an error', () => {
    const { code, stderr } = call('list', '| true');
    expect([code, stderr]).toEqual([0, 'code 0\n']);
  });
  test('neither ends the run nor changes its exit code, even if stderr is piped too', () => {
    // At this rate none of the few messages is lost, so the fault has no effect and the verdict is unknown.
    expect(call(`${quick} --seed 1 --loss 0.001 --out unknown --json`, '2>&1 | true').code).toBe(2);
    expect(existsSync(join(root, 'unknown/verdict.json'))).toBe(true);
  });
});

test.runIf(existsSync('/dev/full'))('an unwritable stdout is a one-line error', () => {
  const { code, stderr } = call(`${quick} --json --out lost`, '>/dev/full');
  expect(code).toBe(74);
  expect(errorLine(stderr)).toMatchInlineSnapshot(
    `"hearsay: cannot write to stdout (ENOSPC); free disk space, or redirect it"`,
  );
  expect(stderr).not.toMatch(/^\s+at /m);
});

test('source maps resolve to the source files', () => {
  const maps = readdirSync(dirname(CLI)).filter((name) => /^program.*\.map$/.test(name));
  const resolved = maps.flatMap((name) => {
    const map = new URL(name, `file://${CLI}`);
    const { sourceRoot, sources }: { sourceRoot: string; sources: string[] } = JSON.parse(readFileSync(map, 'utf8'));
    return sources.map((source) => fileURLToPath(new URL(sourceRoot + source, map)));
  });
  expect(resolved.filter((path) => path.endsWith('impl/swim/swim.ts'))).toEqual([
    fileURLToPath(new URL('../../impl/swim/swim.ts', import.meta.url)),
  ]);
});
