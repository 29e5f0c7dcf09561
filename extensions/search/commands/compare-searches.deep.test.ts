// @module-tag slow
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { callCli } from '../../../harness/cli/call-cli.testkit.ts';
import { errorLine } from '../../../harness/cli/wording.testkit.ts';

let root = '';
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'hearsay-searches-'));
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

test('comparing two searches over the same plans finds a regression', async () => {
  const [old, slower] = [join(root, 'old'), join(root, 'slower.d')];
  const flags = [
    '--protocol',
    'swim',
    '--time',
    '5s',
    '--members',
    '4',
    '--runs',
    '16',
    '--parallel',
    '1',
    '--keep-going',
  ];
  await callCli('explore', ...flags, '--seed', 'pairs', '--out', old);
  const same = await callCli('compare', old, join(old, 'explore.json'));
  expect([same.code, same.stdout]).toEqual([0, expect.stringContaining('\nno regression\n')]);

  cpSync(old, slower, { recursive: true });
  const file = JSON.parse(readFileSync(join(slower, 'explore.json'), 'utf8'));
  const column = 1 + file.measured.indexOf('messages_per_member_second');
  for (const trial of file.tally.figures) if (trial[column] !== null) trial[column] *= 1.5;
  writeFileSync(join(slower, 'explore.json'), JSON.stringify(file));
  const found = await callCli('compare', old, slower, '--out', join(root, 'files'));
  expect(readFileSync(join(root, 'files', 'junit.xml'), 'utf8')).toContain('<failure type="regression"');
  expect(readFileSync(join(root, 'files', 'metrics.prom'), 'utf8')).toMatch(/^hearsay_exit_code.* 3$/m);
  expect([found.code, found.stdout]).toEqual([3, expect.stringMatching(/\nregressions: .* \(1\.5 times\)\n$/)]);

  writeFileSync(join(slower, 'explore.json'), JSON.stringify({ ...file, generator: undefined }));
  const outdated = await callCli('compare', old, slower, '--json');
  expect([outdated.code, JSON.parse(outdated.stdout).plansDiffer]).toEqual([2, true]);
  expect((await callCli('compare', slower, slower)).code).toBe(0);

  writeFileSync(join(slower, 'explore.json'), JSON.stringify({ ...file, seed: 'other' }));
  const other = await callCli('compare', old, slower);
  expect(other.code).toBe(64);
  expect(errorLine(other.stderr)).toMatchInlineSnapshot(
    `"hearsay: the two searches differ in --seed; run both with the same flags and --seed"`,
  );
  const mixed = await callCli('compare', old, root);
  expect(mixed.code).toBe(64);
  expect(errorLine(mixed.stderr)).toMatchInlineSnapshot(
    `"hearsay: one side is a search, and the other is not (given: <path>); pass two directories from npm run hearsay -- explore --out, or two from npm run hearsay -- nemesis --runs"`,
  );
});

test('comparing two searches reports what changed in their verdicts', async () => {
  const flags = [
    '--protocol',
    'swim',
    '--time',
    '5s',
    '--members',
    '4',
    '--runs',
    '16',
    '--parallel',
    '1',
    '--keep-going',
  ];
  const [before, after] = [join(root, 'before'), join(root, 'after')];
  await callCli('explore', ...flags, '--seed', 'pairs', '--out', before);
  cpSync(before, after, { recursive: true });
  const file = JSON.parse(readFileSync(join(before, 'explore.json'), 'utf8'));
  const compare = async (older: object, newer: object, fields: object = {}, newerFields = fields) => {
    const write = (dir: string, tally: object, rest: object) =>
      writeFileSync(
        join(dir, 'explore.json'),
        JSON.stringify({ ...file, ...rest, tally: { ...file.tally, ...tally } }),
      );
    write(before, older, fields);
    write(after, newer, newerFields);
    const { code, stdout } = await callCli('compare', before, after);
    return `${code} ${stdout}`;
  };
  const group = { seed: 's', property: 'accuracy', channel: 'swim', summary: '', plan: { seed: 's', faults: [] } };
  const failing = (trials: number[], shape = 'known') => ({
    groups: [{ ...group, trial: trials[0], trials, count: trials.length, shape }],
  });
  expect(await compare({}, failing([7]))).toMatch(/^3 .*swim\/accuracy.* 7/s);
  expect(await compare({}, { ...failing([7]), figures: [] })).toMatch(/^3 /);
  expect(await compare(failing([7]), {})).toMatch(/^0 .*swim\/accuracy.* 7/s);
  expect(await compare(failing([7]), failing([7]))).toMatch(/^0 /);
  const known = { ...failing([7]), invalid: 1 };
  expect(await compare(known, known)).toMatch(/^0 /);
  expect((await callCli('compare', before, after, '--gate')).code).toBe(1);
  expect(await compare(failing([7]), failing([7, 9]))).toMatch(/^3 /);
  expect(await compare(failing([7]), failing([9]))).toMatch(/^0 .*swim\/accuracy.* 9/s);
  expect(await compare(failing([7]), failing([9], 'other'))).toMatch(/^3 /);
  expect(await compare({}, { ...failing([17]), tried: file.tally.tried + 1 })).toMatch(/^2 /);

  const claims = { ...file.tally.claims, 'swim/convergence': { tested: 0, missed: 0 } };
  expect(await compare({}, { claims })).toMatch(/^3 .*swim\/convergence/s);
  expect(await compare({ excused: {} }, { excused: { 'swim/ghosts': 8 } })).toMatch(/^3 .*swim\/ghosts/s);
  expect(await compare({ excused: {} }, { excused: { 'swim/ghosts': 1 } })).toMatch(/^0 /);
  expect(await compare({}, { unknown: 10 })).toMatch(/^2 /);
  expect(await compare({}, { unknown: 10, ...failing([7]) })).toMatch(/^3 /);

  const system = (binary: string) => ({
    measured: undefined,
    space: { ...file.space, system: { system: 'alertmanager', binary } },
  });
  const bare = { figures: [] };
  expect(await compare(bare, bare, system('a'), system('b'))).toMatch(/^0 /);
  expect(await compare(bare, { ...bare, ...failing([7]) }, system('a'), system('b'))).toMatch(/^3 /);
});
