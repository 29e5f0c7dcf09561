// @module-tag slow
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { enterProject } from '../../../app/subjects/project.testkit.ts';
import { callCli } from '../../../cli/call-cli.testkit.ts';
import { seedCount } from '../../../test/e2e/scenario.testkit.ts';
import { parseSuite } from '../file/read-suite.ts';
import { runSuite } from '../run-suite.ts';

const SEEDS = Array.from({ length: seedCount(2, 5) }, (_, index) => `${index + 1}`);

test.each(SEEDS)(
  'the proposed SLOs pass the same build, and fail one that is three times slower (seed %s)',
  async (seed) => {
    enterProject({});
    expect(await callCli('init', '--protocol', 'swim,rumor', '--members', '5', '--seed', seed)).toMatchObject({
      code: 0,
    });
    const exitCodeWith = async (settings: string, ...names: string[]): Promise<number> => {
      const suite = parseSuite(`${readFileSync('hearsay.yaml', 'utf8')}\nset: { ${settings} }\n`, 'hearsay.yaml');
      const scenarios = suite.scenarios.filter(({ name }) => names.includes(name));
      const options = { seed: `test-${seed}`, log: () => undefined, onRun: () => undefined };
      return (await runSuite({ ...suite, scenarios }, options)).exitCode;
    };
    expect(await exitCodeWith('', 'steady', 'partition', 'crash')).toBe(0);
    expect(await exitCodeWith('swim.probeIntervalMs: 600', 'crash')).toBe(3);
    expect(await exitCodeWith('rumor.intervalMs: 600', 'steady')).toBe(3);
  },
);
