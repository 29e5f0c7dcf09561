import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { callCli } from '../../harness/cli/call-cli.testkit.ts';
import { maskPaths } from '../../harness/cli/wording.testkit.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-play-'));
afterAll(() => rmSync(directory, { recursive: true }));

it('writes a self-contained page, replaces an earlier one, and prints its path', async () => {
  const page = join(directory, 'new', 'play.html');
  for (const _ of ['new', 'again']) {
    expect(await callCli('play', '--out', page)).toEqual({
      code: 0,
      stdout: expect.stringContaining(page),
      stderr: '',
    });
  }
  const text = readFileSync(page, 'utf8');
  expect(text).toContain("default-src 'none'");
  expect(text).not.toMatch(/(src|href)="?http/);
});

it('never overwrites an unrelated file', async () => {
  const notes = join(directory, 'notes.txt');
  writeFileSync(notes, 'mine');
  const { code, stderr } = await callCli('play', '--out', notes);
  expect(code).toBe(64);
  expect(maskPaths(stderr)).toMatchInlineSnapshot(
    `"hearsay: the output file exists and is not a playground page (given: <path>); choose another file with --out"`,
  );
  expect(readFileSync(notes, 'utf8')).toBe('mine');
  expect(maskPaths((await callCli('play', '--out', directory)).stderr)).toMatchInlineSnapshot(`""`);
  expect((await callCli('play', '--out', join(notes, 'play.html'))).code).toBe(64);
});

it('writes the playback page of a stored run, with its strings escaped', async () => {
  const run = join(directory, 'run');
  cpSync(fileURLToPath(new URL('../../harness/test/compat/f8a873a/run-serf', import.meta.url)), run, {
    recursive: true,
  });
  const history = join(run, 'history.jsonl');
  writeFileSync(history, readFileSync(history, 'utf8').replace('"reason":"killed"', '"reason":"</script><b>"'));
  expect(maskPaths((await callCli('play', run)).stdout)).toMatchInlineSnapshot(
    `"page: <tmp>/run/play.html; open it in a browser"`,
  );
  const [, data = ''] = /id="past-run">(.*?)<\/script>/s.exec(readFileSync(join(run, 'play.html'), 'utf8')) ?? [];
  expect(JSON.parse(data).lines.length).toBeGreaterThan(10);
  expect(data).toContain('u003c/script>');
});

it("writes the page next to a run's report, which links to a point in time in it", async () => {
  const out = join(directory, 'fresh');
  await callCli(
    'nemesis',
    '--cluster',
    'sim',
    '--protocol',
    'swim',
    '--members',
    '3',
    '--time',
    '4s',
    '--kill',
    '--out',
    out,
  );
  expect(readFileSync(join(out, 'report.html'), 'utf8')).toMatch(/<a href="play\.html#at=\d+">/);
  expect(readFileSync(join(out, 'play.html'), 'utf8')).toContain('"kind":"status"');
});

it('reports a missing or corrupt run in one line', async () => {
  expect(maskPaths((await callCli('play', join(directory, 'nothing'))).stderr)).toMatchInlineSnapshot(
    `"hearsay: the directory does not exist (given: <path>); pass a run directory, such as runs/2026-01-31-12-00-00-seed"`,
  );
  expect((await callCli('play', directory)).stderr).toMatch(/^hearsay: the directory contains 2 runs.*\n$/);
  const run = join(directory, 'run');
  writeFileSync(join(run, 'plan.json'), '{');
  expect(maskPaths((await callCli('play', run)).stderr)).toMatchInlineSnapshot(
    `"hearsay: the run's plan.json is not JSON (given: <path>); use an unmodified run directory"`,
  );
});
