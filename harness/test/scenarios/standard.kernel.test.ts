/** The standard scenarios find bugs that need a broken connection or a second fault, through a custom adapter. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { enterProject } from '../../app/subjects/project.testkit.ts';
import { netnsSkipReason } from '../../clusters/netns/requirements.testkit.ts';
import { storedSummary } from '../../gates/multi-run/stored-runs.ts';
import { firstOf } from '../../gates/suite/proposal/alternatives.ts';
import { standardScenarios } from '../../gates/suite/proposal/standard-scenarios.ts';
import { hearsay } from '../adoption/adoption.testkit.ts';
import { retryIfOverloaded } from '../e2e/overload.testkit.ts';

const system = fileURLToPath(new URL('adapter.mjs', import.meta.url));
const SCENARIO_OF = { 'no-redial': 'connections', 'second-return': 'second-fault' };

/** Adds each flaw to the file, and expects the first run of its scenario to lose messages after the heal. */
async function expectFlawsFound(text: string): Promise<void> {
  const found = Object.entries(SCENARIO_OF).map(async ([flaw, scenario]) => {
    writeFileSync(`${flaw}.yaml`, `${text}\nset: { bus.flaw: ${flaw} }\n`);
    const attempt = async (count: number) => {
      const flags = ['--file', `${flaw}.yaml`, '--runs', '1', '--seed', '2', '--out', flaw + count];
      const result = await hearsay('test', scenario, ...flags);
      return { ...result, ...storedSummary(`${flaw}${count}/${scenario}`)?.runs[0] };
    };
    const { code, output, broken } = await retryIfOverloaded(attempt, ({ verdict }) => verdict !== 'unknown');
    expect([code, broken?.map(({ name }) => name)], output).toEqual([1, ['coverage']]);
  });
  await Promise.all(found);
}

describe.skipIf((await netnsSkipReason('root')) !== undefined)('the standard scenarios', () => {
  test('find a missing redial, and a member that is ignored after its second return', async () => {
    enterProject({});
    const all = firstOf(await standardScenarios({ system }));
    const scenarios = Object.fromEntries(Object.values(SCENARIO_OF).map((name) => [name, all[name]]));
    await expectFlawsFound(`system: ${JSON.stringify(system)}\nscenarios: ${JSON.stringify(scenarios)}`);
  });

  test('as init measures them, pass only the correct service', { tags: ['slow'], timeout: 1_800_000 }, async () => {
    enterProject({});
    expect(await hearsay('init', '--system', system, '--runs', '3', '--seed', '1')).toMatchObject({ code: 0 });
    const { code, output } = await hearsay('test', 'partition', ...Object.values(SCENARIO_OF), '--seed', '2');
    expect(code, output).toBe(0);
    await expectFlawsFound(readFileSync('hearsay.yaml', 'utf8'));
  });
});
