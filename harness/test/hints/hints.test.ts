/** Whatever a refusal tells the user to write is itself accepted. */
import { expect, it } from 'vitest';
import { UserError } from '../../../util/errors.ts';
import { split } from '../../../util/rng.ts';
import { checkSlos } from '../../gates/suite/check-slos.ts';
import { parseSuite } from '../../gates/suite/file/read-suite.ts';
import { planScenario } from '../../gates/suite/plan-scenario.ts';
import { seedCount } from '../e2e/scenario.testkit.ts';
import { followHint } from './follow-hint.testkit.ts';
import { type Mapping, mistakeIn, SCENARIOS } from './mistakes.testkit.ts';

async function refusalOf(scenario: Mapping): Promise<UserError | undefined> {
  const text = JSON.stringify({ protocol: 'swim', cluster: 'sim', scenarios: { a: scenario } });
  try {
    const suite = parseSuite(text, 'hearsay.yaml');
    await checkSlos(suite, suite);
    for (const each of suite.scenarios) await planScenario(each, { seed: '1', log: () => undefined });
    return undefined;
  } catch (error) {
    if (error instanceof UserError) return error;
    throw error;
  }
}

/** A hint knows only its own value. These refusals are about how a valid value fits another one of the scenario. */
const CONFLICTS = [
  /churn is so slow/,
  /outlast the load phase/,
  /is larger than the delay/,
  /from a shorter to a longer time/,
  /names \w+ twice/,
  /fault to change/,
  /only a new member can reuse an address/,
  /converged is about all running members/,
  /removes the last member/,
  /cannot be chosen among/,
  /an earlier fault keeps one from running/,
];

const hintOf = ({ message }: UserError): string => message.replace(/^.*?(\(given: .*?\))?; /, '');
const givenIn = ({ message }: UserError): string | undefined => /\(given: (.*?)\); /.exec(message)?.[1];

it('the scenarios without a mistake are accepted', async () => {
  for (const scenario of SCENARIOS) expect((await refusalOf(scenario))?.message).toBeUndefined();
});

it('a scenario with one mistake is accepted once it is corrected as the refusal says', {
  timeout: 300_000,
}, async () => {
  const [failures, tried] = [[] as string[], new Set<string>()];
  for (let seed = 0; seed < seedCount(600, 10_000); seed++) {
    const mistake = mistakeIn(SCENARIOS[seed % SCENARIOS.length] ?? {}, split(String(seed), 'mistake'));
    const refusal = await refusalOf(mistake.scenario);
    if (refusal === undefined) continue;
    for (const [offer, corrected] of followHint(mistake, hintOf(refusal), refusal.given ?? givenIn(refusal))) {
      if (tried.has(JSON.stringify(corrected))) continue;
      tried.add(JSON.stringify(corrected));
      const again = (await refusalOf(corrected))?.message;
      if (again !== undefined && !CONFLICTS.some((conflict) => conflict.test(again)))
        failures.push(`${refusal.message}\n  with ${offer}: ${again}`);
    }
  }
  expect(failures).toEqual([]);
  expect(tried.size).toBeGreaterThan(100);
});

it.each<[string, Mapping, string]>([
  ['recover', { steps: [{ kill: 'n1' }, 'recover'] }, 'did you mean heal?'],
  ['a range', { steps: [{ kill: 'n1..n3', for: '2s' }] }, 'write n1,n2,n3'],
  ['a range in an option', { kill: 'n1–n3' }, 'write n1,n2,n3'],
  ['the port of a protocol', { steps: [{ partition: 'n1', port: 7946, for: '3s' }] }, 'only real systems have ports'],
  ['the port of a crash', { steps: [{ kill: 'n1', port: 7946 }] }, 'kill cannot select a port'],
  ['cases', { kill: 'one', slo: { convergence_ms: '< 2s in 95% of cases' } }, '"< 2s in 95% of recoveries"'],
])('the refusal of %s says what is meant', async (_, scenario, text) => {
  expect((await refusalOf(scenario))?.message).toContain(text);
});
