/**
 * hearsay.schema.json, and the tables of docs/reference/configuration.md. After changing an option, run
 * `npm test -- file/schema -u`.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { UserError } from '../../../../util/errors.ts';
import { code, expectGenerated, table, wrapped } from '../../../test/manual/generated.testkit.ts';
import { keysOf, PLACES, type Place } from './keys.ts';
import { STRUCTURAL_MISTAKES } from './mistakes.testkit.ts';
import { parseSuite } from './read-suite.ts';
import { descriptionOf, OTHER_KEYS, suiteSchema } from './schema.testkit.ts';

const MANUAL = 'docs/reference/configuration.md';
const schemaText = JSON.stringify(suiteSchema(), null, 2);
const validator = z.fromJSONSchema(JSON.parse(schemaText));
const schemaAccepts = (text: string): boolean => validator.safeParse(parse(text, { merge: true })).success;

function readerAccepts(text: string): boolean {
  try {
    return parseSuite(text, 'hearsay.yaml').scenarios.length > 0;
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

it('is current, and in the package', async () => {
  // One line for each key keeps the file and its diffs small.
  const text = schemaText.replace(/\n {9,}|\n {8}(?=[}\]])/g, ' ');
  await expect(`${text}\n`).toMatchFileSnapshot(resolve('hearsay.schema.json'));
  expect(JSON.parse(readFileSync('package.json', 'utf8')).files).toContain('hearsay.schema.json');
});

it('refuses wrong keys and types', () => {
  expect(STRUCTURAL_MISTAKES.map(([text]) => text).filter(schemaAccepts)).toEqual([]);
});

const VALUES = [
  true,
  false,
  null,
  5,
  0.1,
  '5s',
  '10%',
  '5/s',
  'one',
  'sim',
  'quick',
  'production',
  'random',
  'serf',
  'slo.yaml',
  ['swim'],
  [6, 12],
  {},
  { 'swim.fanout': 3 },
  { 'swim/convergence_ms.max': '< 1s' },
  { ghosts: 'known' },
  { 'swim/detection': [{ form: 'late', reason: 'known' }, { reason: 'known' }] },
  '5',
  'SIM',
  'Quick',
  { 'Merge_ms.MAX': '< 1s' },
  { 'During:Kill/Delivery_ms.P99': '< 1s' },
  { Detection: { form: 'Late', reason: 'known' } },
];

it.each(Object.entries(PLACES))('accepts what the reader accepts in %s', (name, place) => {
  const fileWith = (entry: object): string => {
    const placed = name === 'top' ? entry : name === 'scenario' ? { scenarios: { a: entry } } : { [name]: entry };
    return JSON.stringify({ scenarios: { a: null }, ...placed });
  };
  const accepted = keysOf(place)
    .flatMap((key) => VALUES.map((value) => fileWith({ [key]: value })))
    .filter(readerAccepts);
  expect(accepted.length).toBeGreaterThan(3 * place.options.size);
  expect(accepted.filter((text) => !schemaAccepts(text))).toEqual([]);
});

it("accepts the manual's files, as the reader does", () => {
  const blocks = readFileSync(MANUAL, 'utf8').match(/(?<=```yaml\n).*?(?=```)/gs) ?? [];
  const files = blocks.filter((text) => /^scenarios:/m.test(text));
  expect(files.length).toBeGreaterThan(1);
  expect(files.filter((text) => !schemaAccepts(text) || !readerAccepts(text))).toEqual([]);
});

/** Where the manual explains a key. */
const SECTIONS: Readonly<Record<string, string>> = {
  slo: 'metrics.md#slos',
  acceptLogs: 'comparisons.md#accepted-messages',
  acceptOldFailures: '#failures-of-the-old-build',
  primary: 'comparisons.md#primary-metrics',
  sloBudget: 'metrics.md#slos-on-recoveries',
  sloConfidence: 'metrics.md#slos-on-recoveries',
  timeLimit: 'gate-rules.md#what-runs',
  noEffect: 'comparisons.md#the-same-build',
  capacity: '#capacity-and-explore',
  explore: '#capacity-and-explore',
  expect: '#expected-failures',
  upgradePaths: '../guide/test-an-upgrade.md',
  upgradePolicy: '../guide/test-an-upgrade.md',
};

it('lists every key and option in the manual', async () => {
  const optionsOf = (place: Place) => [...new Set(place.options.values())].sort((a, b) => (a.name < b.name ? -1 : 1));
  const rows = optionsOf(PLACES.scenario)
    .filter(({ type }) => type !== 'fault')
    .map((option) => [code(option.name), option.type, descriptionOf(option, PLACES.scenario)]);
  const sections = (['capacity', 'explore'] as const).map((section) => {
    const names = optionsOf(PLACES[section]).map(({ name }) => code(name));
    return wrapped(`The options of ${code(section)} are ${names.join(', ')}.`);
  });
  const keys = [...new Set([...PLACES.top.otherKeys, ...PLACES.scenario.otherKeys])].map((key) => [
    key in SECTIONS ? `[${code(key)}](${SECTIONS[key]})` : code(key),
    (['top', 'scenario'] as const).filter((place) => PLACES[place].otherKeys.includes(key)).join(', '),
    OTHER_KEYS[key]?.description ?? '',
  ]);
  await expectGenerated(MANUAL, {
    keys: table(['key', 'where', 'meaning'], keys),
    options: table(['option', 'type', 'meaning'], rows),
    sections: sections.join('\n\n'),
  });
});
