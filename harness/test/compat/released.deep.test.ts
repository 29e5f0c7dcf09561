/**
 * Backward compatibility. Each directory here belongs to one release: files that it wrote or that were written for it, its flags and its
 * names. All must keep working. Never edit these fixtures; add a directory for a new release.
 */

import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { flagAliasesOf } from '../../app/options/aliases.ts';
import { callCli } from '../../cli/call-cli.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { createVerdictSchema } from '../../model/results/verdict-schema.ts';

const here = fileURLToPath(new URL('.', import.meta.url));
const releases = readdirSync(here, { withFileTypes: true }).filter((entry) => entry.isDirectory());
const scratch = mkdtempSync(join(tmpdir(), 'hearsay-released-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const RUNS = ['run-sim', 'run-invalid', 'run-node', 'run-serf', 'several/run-1'];

describe.each(releases.map(({ name }) => name))('compatibility with release %s', (release) => {
  const pathOf = (path: string): string => join(here, release, path);
  const read = (path: string): string => readFileSync(pathOf(path), 'utf8');
  const lines = (path: string): string[] => read(path).trim().split('\n');

  test.each(RUNS)('%s gets the same verdicts, and its report and JUnit file are regenerated', async (run) => {
    const stored = createVerdictSchema(z).parse(JSON.parse(read(`${run}/verdict.json`)));
    const copy = join(scratch, release, run);
    cpSync(pathOf(run), copy, { recursive: true });
    const { code, stdout, stderr } = await callCli('report', copy, '--json');
    expect(stderr).not.toContain('hearsay: ');
    const current = createVerdictSchema(z).parse(JSON.parse(stdout));
    const verdictsOf = ({ properties }: typeof current) =>
      properties.map(({ name, channel, verdict }) => `${name} ${channel}: ${verdict}`);
    // A later release may check what an earlier one could not.
    const isKept = (was: string): boolean =>
      [was, was.replace(/not-applicable$/, 'valid')].some((now) => verdictsOf(current).includes(now));
    expect(verdictsOf(stored).filter((was) => !isKept(was))).toEqual([]);
    expect([code, current.historyHash]).toEqual([stored.exitCode, stored.historyHash]);
    // A measured value changes if the definition of its metric is corrected.
    expect(current.slos).toMatchObject(stored.slos.map((slo) => ({ ...slo, measured: expect.any(Number) })));
    const cases = (xml: string) => xml.match(/<test(suite|case) [^>]*?(?=( tests="[^>]*)?>)/g);
    const junit = readFileSync(join(copy, 'junit.xml'), 'utf8');
    expect(cases(junit)).toEqual(expect.arrayContaining(cases(read(`${run}/junit.xml`)) ?? ['none']));
  });

  test('reads its plans, and a failing plan still violates the same property', async () => {
    for (const plan of readdirSync(pathOf('plans'))) {
      const { code, stdout, stderr } = await callCli('nemesis', '--plan', pathOf(`plans/${plan}`), '--plan-only');
      expect([code, stderr]).toEqual([0, expect.not.stringContaining('hearsay: ')]);
      expect(JSON.parse(stdout)).toEqual(JSON.parse(read(`plans/${plan}`)));
    }
    const found = await callCli('replay', pathOf('found/refutation-1.plan.json'), '--cluster', 'sim');
    expect([found.code, found.stdout]).toEqual([1, expect.stringContaining('violated: refutation')]);
  });

  test('reads its multi-run summary and its search results', async () => {
    const compared = await callCli('compare', pathOf('several'), pathOf('several'), '--json');
    expect([compared.stderr, JSON.parse(compared.stdout).ran]).toEqual([
      '',
      JSON.parse(read('several/summary.json')).ran,
    ]);
    const merged = await callCli('merge', pathOf('found'), '--json');
    expect(JSON.parse(merged.stdout)).toMatchObject({
      tally: { tried: JSON.parse(read('found/explore.json')).tally.tried },
    });
  });

  test('accepts a protocol and an adapter written for it', async () => {
    // In a separate process, because a loaded protocol stays registered until the process exits.
    const flags = ['--cluster', 'sim', '--time', '8s', '--seed', 'x', '--out', join(scratch, release, 'own')];
    const args = [programPath('cli.js'), 'nemesis', '--protocol', pathOf('own/toy-protocol.mjs'), ...flags];
    const protocol = await execa(process.execPath, args, { reject: false });
    expect([protocol.exitCode, protocol.stdout]).toEqual([0, expect.stringMatching(/^valid: /m)]);
    const system = await callCli('nemesis', '--system', pathOf('own/toy-system.mjs'), '--plan-only');
    expect([system.code, JSON.parse(system.stdout).channels[0].protocol]).toEqual([0, 'toy-system']);
  });

  test('still has every flag and name', async () => {
    const helps = new Map<string, string>();
    const missing: string[] = [];
    for (const line of lines('flags.txt')) {
      const [command = '', released = '', placeholder] = line.split(' ');
      // The help shows only leading names. resolve-aliases.test.ts parses each alias.
      const alias = flagAliasesOf(command).find(({ alias }) => alias === released);
      const [flag, argument] = [alias?.flag ?? released, alias?.implies ?? placeholder];
      const help = helps.get(command) ?? (await callCli(command, '--help')).stdout;
      helps.set(command, help);
      // A flag that took a value must still take one, and an optional value must stay optional.
      const valuePattern = argument === undefined ? '(\\s|$)' : argument.startsWith('[') ? ' \\[' : ' [<[]';
      if (!new RegExp(`(^|[ ,])${flag}${valuePattern}`, 'm').test(help)) missing.push(line);
    }
    const list = (await callCli('list')).stdout;
    for (const line of lines('names.txt')) {
      if (!new RegExp(`^\\s+${line.split(' ')[1]}\\s`, 'm').test(list)) missing.push(line);
    }
    expect(missing).toEqual([]);
  });
});
