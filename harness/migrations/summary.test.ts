import { expect, test } from 'vitest';
import { checkSameConditions } from '../../domain/slo/conditions.ts';
import { DEFINITIONS } from '../../domain/slo/definitions.ts';
import { parseSummary } from '../gates/multi-run/parse-summary.ts';
import { fixtureJson, fixtures, fixtureText } from '../test/compat/fixtures.testkit.ts';
import { migrateSummary } from './summary.ts';

test.each(fixtures(/summary\.json$/))('%s opens with all of its values, and their revision', (path) => {
  const { runs, definitions = 1 } = fixtureJson(path);
  const summary = parseSummary(fixtureText(path), path);
  expect(summary).toMatchObject({ runs, definitions, conditions: {} });
  expect(summary.runs.map(({ checked }) => checked)).toEqual(runs.map(() => expect.any(Array)));
});

const OLD = fixtureJson('440f871/run-serf/summary.json');
const withFault = (fault: string) => ({ ...OLD, ran: `5 members, 10 s, sim; ${fault}` });

test.each([
  ['kill for good', 'kill permanently'],
  ['kill disk kept', 'kill, restart with state'],
  ['kill disk lost', 'kill, restart without state'],
  ['leave for good, the process runs on', 'leave permanently, the process keeps running'],
  ['cpu 5 % of a processor', 'cpu 5 % of one CPU'],
  ['reorder 10 % held 50 ms', 'reorder 10 % delayed by 50 ms'],
])('the fault "%s" is the same as "%s"', (then, now) => {
  const stored = parseSummary(JSON.stringify(withFault(then)), 'summary.json');
  expect(() => checkSameConditions(stored, withFault(now))).not.toThrow();
  expect(() => checkSameConditions(stored, withFault('pause'))).toThrow('different conditions');
});

test('the text of steps, and a summary of today, stay as they are', () => {
  const ofSteps = { ...withFault('wait for log "disk lost"'), conditions: { steps: 'wait for log "disk lost"' } };
  for (const summary of [ofSteps, { ...withFault('disk lost'), definitions: DEFINITIONS }])
    expect(migrateSummary(summary)).toEqual(summary);
});

test.each([3, DEFINITIONS])('a gate that named no primary metrics has none, with revision %i', (definitions) => {
  const stored = { ...fixtureJson('648f2bc/gate/after/summary.json'), definitions };
  const { pairing } = parseSummary(JSON.stringify(stored), 'summary.json');
  expect(pairing).toMatchObject({ minRuns: 4, primary: [], about: [] });
});
