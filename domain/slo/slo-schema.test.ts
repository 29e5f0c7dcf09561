import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { UserError } from '../../util/errors.ts';
import { METRICS } from '../facts/metrics/catalogue.ts';
import { parseSloFile, UNKNOWN_RUNS } from './slo-file.ts';
import { sloSchema } from './slo-schema.testkit.ts';

const schema = sloSchema();
const SCOPES = { workloads: ['register'], channels: ['swim', 'bracha'] };
const scoped = Object.entries(schema.patternProperties).map(([key, entry]) => [new RegExp(key, 'u'), entry] as const);

const excluded = new RegExp(schema.allOf[0].additionalProperties.not.anyOf[0].pattern, 'u');

interface Form {
  readonly $ref?: string;
  readonly anyOf?: readonly Form[];
  readonly items?: Form;
  readonly pattern?: string;
}

function matches({ $ref, anyOf, items, pattern = '' }: Form, value: unknown): boolean {
  if ($ref !== undefined) return matches(schema.definitions[$ref.split('/').at(-1) ?? ''] as Form, value);
  if (anyOf !== undefined) return anyOf.some((form) => matches(form, value));
  if (items === undefined) return typeof value === 'string' && new RegExp(pattern, 'u').test(value);
  const isSet = Array.isArray(value) && value.length > 0 && new Set(value).size === value.length;
  return isSet && value.every((each) => matches(items, each));
}

/** Applies the few keywords that the schema uses. */
function schemaAccepts(text: string): boolean {
  const entries = Object.entries(parse(text) ?? {});
  const isValid = ([key, value]: [string, unknown]): boolean => {
    const entry = schema.properties[key] ?? scoped.find(([pattern]) => pattern.test(key))?.[1];
    return (
      entry !== undefined && matches(entry.allOf[0], value) && ![value].flat().some((each) => excluded.test(`${each}`))
    );
  };
  return entries.length >= schema.minProperties && entries.every(isValid);
}

function parserAccepts(text: string): boolean {
  try {
    parseSloFile(text, 'slo.yaml', SCOPES);
    return true;
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

test('slo.schema.json is current', async () => {
  // One line for each key keeps the file short and its diffs readable.
  const lines = (object: object, indent: string, format: (value: unknown) => string): string =>
    `{\n${Object.entries(object)
      .map(([key, value]) => `${indent}  ${JSON.stringify(key)}: ${format(value)}`)
      .join(',\n')}\n${indent}}`;
  const text = lines(schema, '', (value) =>
    value instanceof Object && !Array.isArray(value) ? lines(value, '  ', JSON.stringify) : JSON.stringify(value),
  );
  await expect(`${text}\n`).toMatchFileSnapshot('../../slo.schema.json');
});

test('slo.yaml names the schema and satisfies it', () => {
  const text = readFileSync(new URL('../../slo.yaml', import.meta.url), 'utf8');
  expect(text).toMatch(/^# yaml-language-server: \$schema=\.\/slo\.schema\.json\n/);
  expect([schemaAccepts(text), parserAccepts(text)]).toEqual([true, true]);
});

test('the schema and the parser agree on good and bad files', () => {
  const thresholds = [
    '<1',
    '>= 1.5e2',
    '< 2s',
    '< 1m30s',
    '< 1m30',
    '< 5 %',
    '< 3 kB',
    '< 3 kB/s',
    '< 6/min',
    '< 1/day',
    '= 1',
    '<',
    '5',
    '< 1 week',
    '< 1 in 9 of 10 runs',
    '< 1 IN 90 % of the runs',
    '< 1 over all runs',
    '< 1 in most runs',
  ];
  const files = [...METRICS, UNKNOWN_RUNS].flatMap(({ name, shape, scopes }) => {
    const key = shape === 'number' ? name : `${name}.p99`;
    // The schema cannot tell a protocol's name from any other word.
    const hasNames = scopes.includes('channel') || scopes.includes('workload');
    const named = hasNames ? [scopes.includes('channel') ? 'swim' : 'register'] : ['swim'];
    const prefixes = [
      ...named,
      'idle',
      'load',
      'idle.ping',
      'idle/swim',
      'during:loss',
      'after:load',
      'during:lunch',
      'after:grown',
      ...(scopes.includes('kind') ? ['swim.ping'] : []),
    ];
    const keys = [name, `${name}.max`, `${name}.p42`, `${key}x`, ...prefixes.map((scope) => `${scope}/${key}`)];
    return [
      ...keys.map((each) => `${each}: "< 1"`),
      ...thresholds.map((threshold) => `${key}: "${threshold}"`),
      ...['[]', '["< 1"]', '["< 1", "< 2"]', '["< 1", "< 1"]', '["< 1", 2]'].flatMap((list) =>
        name === UNKNOWN_RUNS.name && list === '["< 1"]' ? [] : `${key}: ${list}`,
      ),
      `${name}.count: "< 1"`,
      `${name}.count: "< 1s"`,
    ];
  });
  const results = [...files, '', 'redundancy: 5', 'redundancy:'].map((file) => ({ file, isGood: parserAccepts(file) }));
  expect(results.filter(({ file, isGood }) => schemaAccepts(file) !== isGood)).toEqual([]);
  expect(new Set(results.map(({ isGood }) => isGood)).size).toBe(2);
});

test('the schema and the parser agree on numbers of runs', () => {
  const numbers = [
    '0',
    '1',
    '09',
    '9',
    '10',
    '010',
    '11',
    '19',
    '20',
    '99',
    '100',
    '101',
    '110',
    '999',
    '1000',
    '1001',
  ];
  const clauses = [
    ...numbers.flatMap((some) => numbers.map((all) => `${some} of ${all}`)),
    ...[...numbers, '0.0', '0.5', '100.0', '100.1'].map((percentage) => `${percentage}% of`),
  ];
  const files = clauses.map((clause) => `redundancy: "< 50 in ${clause} runs"`);
  expect(files.filter(schemaAccepts)).toEqual(files.filter(parserAccepts));
});

test('thresholds and keys use only keywords of the standard', () => {
  const parts = [schema.definitions, schema.properties, schema.patternProperties].flatMap(Object.values);
  expect(new Set(parts.flatMap(Object.keys))).toEqual(
    new Set(['type', 'pattern', 'examples', 'description', 'allOf', 'anyOf']),
  );
});
