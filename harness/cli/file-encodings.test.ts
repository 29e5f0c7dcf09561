/** Every kind of input file must be readable in each encoding and line ending that editors and shells produce. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SAVED_AS } from '../run/store/text-file.testkit.ts';
import { callCli } from './call-cli.testkit.ts';
import { errorLine } from './wording.testkit.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-saved-'));
const pathTo = (path: string): string => join(root, path);
afterAll(() => rmSync(root, { recursive: true, force: true }));

const SLO = '# Clients\nregister/operation_ms.p99: "< 1s"\noperations_info_share: "< 2 %"\n';
const SIM = ['--cluster', 'sim', '--protocol', 'anti-entropy', '--members', '3', '--time', '2s', '--seed', 'x'];

beforeAll(async () => {
  writeFileSync(pathTo('slo.yaml'), SLO);
  const result = await callCli('nemesis', ...SIM, '--slo', pathTo('slo.yaml'), '--out', pathTo('run'));
  expect(result.stderr).not.toContain('hearsay:');
});

describe.each(Object.entries(SAVED_AS))('with %s', (_how, save) => {
  test('a plan, an SLO file, a history and a summary give the same results', async () => {
    const resaved = pathTo('same');
    rmSync(resaved, { recursive: true, force: true });
    cpSync(pathTo('run'), resaved, { recursive: true });
    for (const name of readdirSync(resaved).filter((file) => /^(plan|summary|history|slo)\./.test(file))) {
      writeFileSync(join(resaved, name), save(readFileSync(join(resaved, name), 'utf8')));
    }
    const verdictOf = async (run: string) => JSON.parse((await callCli('check', run, '--json')).stdout);
    expect({ ...(await verdictOf(resaved)), runDir: '' }).toEqual({ ...(await verdictOf(pathTo('run'))), runDir: '' });
    const planOf = async (run: string) =>
      (await callCli('nemesis', '--plan', join(run, 'plan.json'), '--plan-only')).stdout;
    expect(await planOf(resaved)).toBe(await planOf(pathTo('run')));
    const compare = await callCli('compare', resaved, pathTo('run'), '--json');
    expect(JSON.parse(compare.stdout).rows.length).toBeGreaterThan(3);
  });
});

test('rejects a plan in a legacy code page, but accepts an SLO file with such comments', async () => {
  const plan = readFileSync(pathTo('run/plan.json'), 'utf8');
  writeFileSync(pathTo('old.json'), Buffer.from(plan.replace('"seed": "x"', '"seed": "ü"'), 'latin1'));
  const refused = await callCli('nemesis', '--plan', pathTo('old.json'), '--plan-only');
  expect(refused.code).toBe(64);
  expect(errorLine(refused.stderr)).toMatchInlineSnapshot(
    `"hearsay: the plan file is not UTF-8 text (given: <path>); open it in an editor and save it as UTF-8"`,
  );
  writeFileSync(pathTo('old.yaml'), Buffer.from(`# für Kunden\n${SLO}`, 'latin1'));
  const checked = await callCli('check', pathTo('run'), '--slo', pathTo('old.yaml'), '--json');
  expect(JSON.parse(checked.stdout).slos).toHaveLength(2);
});
