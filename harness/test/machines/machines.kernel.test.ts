/**
 * The README's path on the machines of rows.testkit.ts. HEARSAY_MACHINES names rows, or is `all`; by default two run.
 * HEARSAY_MEASURE=1 includes the adapter's check and the measurements of `init`, and HEARSAY_PULL_REQUEST=1 compares
 * with the base in the workflow.
 */
// @module-tag slow
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { whyNoPrivateEngine } from '../../clusters/docker/engine.testkit.ts';
import { hasProgram } from '../../clusters/requirements.ts';
import { followReadme, ROOT } from './readme-path.testkit.ts';
import { ROWS, type Row } from './rows.testkit.ts';

const {
  HEARSAY_MACHINES: chosen = 'macos,pnpm',
  HEARSAY_MEASURE: measures,
  HEARSAY_PULL_REQUEST: compares,
} = process.env;
const SCENARIOS = [
  'steady',
  'partition',
  'bridge',
  'crash',
  'host-failure',
  'second-fault',
  'clock-skew',
  'rolling-restart',
  'upgrade',
];

function whyUntried({ node, engine, needs = [] }: Row): string | undefined {
  if (process.getuid?.() !== 0) return 'other accounts need root';
  const programs = [
    'sudo',
    'setpriv',
    'apt-get',
    ...needs,
    ...(node ? ['micromamba'] : []),
    ...(engine ? ['docker'] : []),
  ];
  const missing = programs.filter((program) => !hasProgram(process.env, program));
  return missing.length > 0 ? `no ${missing.join(', ')}` : engine && whyNoPrivateEngine();
}

describe("the README's path", () => {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-archive-'));
  beforeAll(() => execa('npm', ['pack', '--pack-destination', directory], { cwd: ROOT }));
  afterAll(() => rmSync(directory, { recursive: true }));

  it.for(chosen === 'all' ? Object.keys(ROWS) : chosen.split(','))(
    'passes on %s',
    { timeout: 3_600_000 },
    async (name, { skip, onTestFailed }) => {
      const row = ROWS[name];
      if (row === undefined)
        throw new Error(`HEARSAY_MACHINES: no row ${name}; use ${Object.keys(ROWS).join(', ')} or all`);
      const reason = whyUntried(row);
      skip(reason !== undefined, reason);
      const log: string[] = [];
      onTestFailed(() => console.error(log.join('')));
      const archive = join(directory, readdirSync(directory)[0] ?? '');
      const { suite, summary } = await followReadme(row, {
        archive,
        isQuick: !measures,
        isPullRequest: Boolean(compares),
        log: (text) => void log.push(text),
      });
      const { image, scenarios } = parse(suite);
      expect(image).toBe(row.engine && 'shop:hearsay');
      // Clock faults need x86-64.
      const expected = SCENARIOS.filter((each) => each !== 'clock-skew' || (!row.isMac && process.arch === 'x64'));
      const names = Object.keys(scenarios);
      // Measurements can add scenarios.
      expect(names).toEqual(measures ? expect.arrayContaining(expected) : expected);
      expect(summary).toMatch(new RegExp(`\\bvalid: ${compares ? 1 : names.length - 1} scenarios? passed`));
    },
  );
});
