import { expect, test } from 'vitest';
import { parseFile, parseSuite } from '../file/read-suite.ts';
import { STANDARD_PATHS } from '../upgrade/standard-paths.ts';
import { scenariosIn, withScenarios } from './add-scenarios.ts';
import { firstOf } from './alternatives.ts';
import { offeredScenarios } from './offer-scenarios.ts';
import { newSuiteText, withProposals } from './suite-text.ts';
import { upgradeScenario } from './upgrade-scenario.ts';

const TOP = 'protocol: swim\ncluster: sim\ntime: 20s\nscenarios:\n';
const suiteOf = (text: string) => parseSuite(text, 'hearsay.yaml');

test('the scenario has three members, and a hint that is valid in a new and in an existing file', async () => {
  const options = { protocol: 'swim', cluster: 'sim', members: 2 } as const;
  const draft = newSuiteText({
    options,
    build: undefined,
    scenarios: firstOf(await upgradeScenario(options)),
    packageDir: '.',
  });
  const written = withProposals(draft, suiteOf(draft), new Map());
  const extended = `${withScenarios(Buffer.from(`${TOP}    own: {}\n`), scenariosIn(written, ['upgrade']))}`;
  for (const text of [draft, written, extended]) {
    expect(text.match(/^ +- /gm)).toHaveLength(Object.values(STANDARD_PATHS).flat().length);
    expect(suiteOf(text.replace('# upgradePolicy', 'upgradePolicy')).scenarios.at(-1)).toMatchObject({
      options: { members: 3 },
      upgrade: { paths: STANDARD_PATHS, policy: { rolling: false, rollback: 'never' } },
    });
  }
});

test.each([
  ['deploy: { rollout: true }', { upgradePaths: STANDARD_PATHS }],
  ['Upgrade: { rollout: true }', undefined],
  ['release: { steps: [checkpoint, upgrade: one, checkpoint] }', undefined],
])('the offer to a file with %s', async (scenario, expected) => {
  const { shared, scenarios } = parseFile(`${TOP}  ${scenario}\n`, 'hearsay.yaml');
  expect(firstOf(await offeredScenarios(shared, scenarios)).upgrade).toEqual(expected);
});
