/**
 * Generates the JSON Schema of hearsay.yaml from the reader's tables and the help of the flags. It accepts whatever the
 * reader accepts. The reader also knows the syntax and the range of each value.
 */

import { PHASE_NAMES } from '../../../../domain/model/plans/upgrade-phases.ts';
import { definitionOf } from '../../../../domain/model/properties/catalogue.ts';
import { VIOLABLE_PROPERTIES } from '../../../../domain/model/results/violation-forms.ts';
import { PRIMARY_CHOICES } from '../../../../domain/slo/decision/primary.ts';
import { anyCase, sloSchema } from '../../../../domain/slo/slo-schema.testkit.ts';
import { UserError } from '../../../../util/errors.ts';
import { checkedProperties } from '../../../../workloads/registry.ts';
import { scenarios } from '../../../../workloads/scenarios/registry.ts';
import { CLUSTERS } from '../../../app/cluster-registry.ts';
import { optionKeyOf } from '../../../app/options/flag-names.ts';
import { helpOf } from '../../../app/options/option-kinds.ts';
import { ROLLBACKS } from '../upgrade/policy.ts';
import {
  EXTENSION_KEY,
  type OptionKey,
  PLACES,
  type Place,
  QUOTED_INTEGER,
  RESERVED_NAMES,
  SCENARIO_NAME,
} from './keys.ts';
import { stepDefinitions } from './steps-schema.testkit.ts';

const ref = (name: string) => ({ $ref: `#/definitions/${name}` });
const orOff = (...forms: object[]) => ({ anyOf: [...forms, ref('off')] });
const orEmpty = (form: object) => ({ anyOf: [form, { type: 'null' }] });
const mapping = (properties: object, more: object = {}) => ({
  type: 'object',
  additionalProperties: false,
  properties,
  ...more,
});
const listOf = (items: object) => ({ type: 'array', minItems: 1, items });
const TEXT = { type: 'string', pattern: '\\S' };
/** Stands beside the canonical names, which editors offer for completion. */
const inAnyCase = (names: readonly string[]) => ({ type: 'string', pattern: `^(${anyCase(names.join('|'))})$` });

/** Where the help of a flag is not true of the file. */
const RUN_DESCRIPTIONS: Readonly<Record<string, string>> = {
  runs: 'runs of a scenario, each with another seed (default: 3, or 5 with variants)',
  parallel: 'maximum concurrent clusters of a scenario',
};

export function descriptionOf(option: OptionKey, { command, options }: Place): string {
  const { name } = option;
  if (name === 'set') return 'settings by PROTOCOL.SETTING or SYSTEM.SETTING; null restores a default';
  const text = (command === 'nemesis' && RUN_DESCRIPTIONS[name]) || helpOf(option);
  return text
    .replace(/repeatable|repeat(?= for)/, 'a list')
    .replace(/--[a-z][\w-]*/g, (other) => (options.has(optionKeyOf(other)) ? `\`${optionKeyOf(other)}\`` : other));
}

/** Each place's parser picks its own from these. */
const CHOICES: Readonly<Record<string, readonly string[]>> = {
  cluster: [...CLUSTERS.map(({ name }) => name), 'kubernetes', 'auto'],
  profile: ['quick', 'production', 'random'],
  scenario: [...scenarios.keys()],
};

function accepts({ check }: OptionKey, value: unknown): boolean {
  try {
    check(value);
    return true;
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

function valueSchema(option: OptionKey) {
  const choices = CHOICES[option.name]?.filter((choice) => accepts(option, choice));
  if (choices !== undefined) return orOff({ enum: choices }, inAnyCase(choices));
  if (option.type !== 'fault') return orOff(ref(option.type));
  return orOff(ref('text'), ...(accepts(option, true) ? [ref('boolean')] : []));
}

const PHASE = { anyOf: [{ enum: PHASE_NAMES }, inAnyCase(PHASE_NAMES)] };

const PRIMARY = { anyOf: [{ enum: PRIMARY_CHOICES }, inAnyCase(PRIMARY_CHOICES)] };

export const OTHER_KEYS: Readonly<Record<string, { readonly description: string; readonly type?: unknown }>> = {
  $schema: { description: 'the path of this schema, for editors' },
  build: {
    description: "a command that builds the subject, which `bash -e` runs in the file's directory",
    ...orOff(ref('text')),
  },
  slo: { description: 'thresholds by metric, or the path of an SLO file', ...orOff(ref('slo'), TEXT) },
  expect: { description: 'known failures by property, each with a reason', ...orOff(ref('expect')) },
  acceptOldFailures: {
    description: 'with --against, a violation passes if the old build has it too, or if it does not recur',
    type: ['boolean', 'null'],
  },
  primary: {
    description: 'with --against, the metrics whose doubling a pass must exclude',
    ...orOff(PRIMARY, { type: 'array', items: PRIMARY }),
  },
  noEffect: {
    description: 'with --against, the files that may change although both sides run the same build',
    ...orOff(ref('text'), { type: 'array', items: ref('text') }),
  },
  sloBudget: {
    description: 'without `timeLimit`, how long further runs may start for an undecided SLO; the default is 15m',
    ...orOff(ref('text')),
  },
  sloConfidence: {
    description:
      'an SLO on recoveries is met only if they show it with 95% confidence; the default without `timeLimit`',
    type: ['boolean', 'null'],
  },
  timeLimit: {
    description: 'how long a test may take, without the builds',
    ...orOff(ref('text')),
  },
  acceptLogs: {
    description: 'new log messages that are no regression, by a part of their text, each with a reason',
    ...orOff({ type: 'object', additionalProperties: ref('text') }),
  },
  upgradePaths: {
    description: 'with --against: lists of steps by name, each of which upgrades a cluster of the old build',
    ...orOff(mapping({}, { minProperties: 1, patternProperties: { [SCENARIO_NAME.source]: ref('steps') } })),
  },
  upgradePolicy: {
    description: 'the phases of an upgrade that need not work',
    ...orOff(
      mapping({
        rolling: { description: 'false if old and new members never run together', type: 'boolean' },
        rollback: { description: 'when a rollback must work', anyOf: [{ enum: ROLLBACKS }, inAnyCase(ROLLBACKS)] },
        break: mapping(
          { from: ref('text'), phase: { anyOf: [PHASE, listOf(PHASE)] }, reason: ref('text') },
          {
            description: 'an intended break, and the last tag or commit before it',
            required: ['from', 'phase', 'reason'],
          },
        ),
      }),
    ),
  },
  scenarios: {
    description:
      'what hearsay test runs, by names of up to 64 letters, digits, `-` and `_`; each inherits the options at the top',
    ...mapping(
      {},
      {
        minProperties: 1,
        patternProperties: {
          [`^(?!(${RESERVED_NAMES.join('|')})$)${SCENARIO_NAME.source.slice(1)}`]: orEmpty(ref('scenario')),
        },
      },
    ),
  },
  capacity: { description: 'the options of hearsay capacity --file', ...orEmpty(ref('capacity')) },
  explore: { description: 'the options of hearsay explore --file', ...orEmpty(ref('explore')) },
};

function placeSchema(place: Place) {
  const options = [...place.options].map(([key, option]) => [
    key,
    { description: descriptionOf(option, place), ...valueSchema(option) },
  ]);
  return mapping(Object.fromEntries([...place.otherKeys.map((key) => [key, OTHER_KEYS[key]]), ...options]));
}

function expectDefinitions() {
  const names = checkedProperties.filter((name) => VIOLABLE_PROPERTIES.includes(name));
  const entry = (name: string) => ({
    anyOf: [ref('reason'), ref(`expect-${name}`), listOf({ anyOf: [ref('reason'), ref(`expect-${name}`)] })],
  });
  const items = names.map((name) => {
    const { forms } = definitionOf(name);
    const canonical = Object.entries(forms).map(([each, description]) => ({ const: each, description }));
    const form = { anyOf: [...canonical, inAnyCase(Object.keys(forms))] };
    return [`expect-${name}`, mapping({ form, reason: ref('reason') }, { required: ['reason'] })];
  });
  const described = names.map((name) => [
    name,
    { description: `by default: ${Object.values(definitionOf(name).forms)[0]}`, ...entry(name) },
  ]);
  return {
    reason: { description: 'why this failure is accepted', ...TEXT },
    expect: mapping(Object.fromEntries(described), {
      patternProperties: Object.fromEntries(names.map((name) => [`(^|/)${anyCase(name)}$`, entry(name)])),
    }),
    ...Object.fromEntries(items),
  };
}

export function suiteSchema() {
  const slo = sloSchema();
  return {
    $schema: slo.$schema,
    $comment: 'Generated from harness/gates/suite/file/keys.ts. Do not edit; run: npm test -- file/schema -u',
    title: 'hearsay.yaml',
    description: "A project's subject, scenarios, SLOs and expected failures.",
    ...placeSchema(PLACES.top),
    patternProperties: { [EXTENSION_KEY.source]: { description: 'ignored; a place for anchors' } },
    definitions: {
      off: { enum: [false, null] },
      text: { anyOf: [TEXT, { type: 'number' }] },
      integer: {
        anyOf: [
          { type: 'integer', minimum: 1 },
          { type: 'string', pattern: QUOTED_INTEGER.source },
        ],
      },
      boolean: { const: true },
      list: { anyOf: [ref('text'), listOf(ref('text'))] },
      settings: mapping({}, { patternProperties: { '\\.': orOff(ref('text'), ref('boolean')) } }),
      scenario: placeSchema(PLACES.scenario),
      capacity: placeSchema(PLACES.capacity),
      explore: placeSchema(PLACES.explore),
      ...stepDefinitions(),
      ...expectDefinitions(),
      slo: mapping(slo.properties, { patternProperties: slo.patternProperties }),
      ...Object.fromEntries(
        Object.entries(slo.definitions).map(([id, threshold]) => [
          id,
          id.startsWith('one-') ? threshold : orOff(threshold),
        ]),
      ),
    },
  };
}
