/** Generates the definitions of `steps` for the JSON Schema of hearsay.yaml. */

import { TIMEOUT_ACTIONS } from '../../../../domain/model/plans/steps.ts';
import { anyCase } from '../../../../domain/slo/slo-schema.testkit.ts';
import { PARTITION_SHAPES } from '../../../../nemesis/partition.ts';
import { LINK_KEYS, MODIFIERS, type Modifier, STEP_KINDS } from '../../../app/options/steps/step-kinds.ts';

const ref = (name: string) => ({ $ref: `#/definitions/${name}` });
const mapping = (properties: object) => ({ type: 'object', additionalProperties: false, properties });
const oneOf = (names: readonly string[]) => ({
  anyOf: [{ enum: names }, { type: 'string', pattern: `^(${anyCase(names.join('|'))})$` }],
});
const modifiers = (keys: readonly Modifier[]) => Object.fromEntries(keys.map((key) => [key, ref(`step-${key}`)]));
const BOOLEAN = { type: 'boolean' };
const PORT = { type: ['integer', 'string'], minimum: 1, maximum: 65_535 };

const VALUES: Readonly<Record<string, object>> = {
  ...Object.fromEntries(['at', 'from', 'to', 'of'].map((key) => [key, ref('targets')])),
  ...Object.fromEntries(['steps', 'together', 'oneOf', 'inTurn'].map((key) => [key, ref('steps')])),
  between: { type: 'array', minItems: 2, maxItems: 2, items: ref('targets') },
  transport: oneOf(['tcp', 'udp']),
  port: { anyOf: [PORT, { type: 'array', minItems: 1, items: PORT }] },
  onTimeout: oneOf(TIMEOUT_ACTIONS),
  restartWithoutState: BOOLEAN,
  atOnce: BOOLEAN,
  permanent: BOOLEAN,
  keepRunning: BOOLEAN,
  partition: {
    anyOf: [{ enum: PARTITION_SHAPES }, ref('list'), ref('boolean'), mapping(modifiers([...LINK_KEYS, 'for', 'as']))],
  },
  until: { anyOf: [{ enum: ['detected', 'ready', 'converged'] }, ref('text'), mapping({ log: ref('text') })] },
  repeat: ref('integer'),
  sleep: ref('text'),
  check: ref('boolean'),
  checkpoint: ref('boolean'),
};

export function stepDefinitions() {
  const mappings = [...STEP_KINDS].map(([key, { summary, keys, takesTargets }]) => {
    const value = VALUES[key] ?? { anyOf: [ref(takesTargets ? 'targets' : 'list'), ref('boolean')] };
    const properties = { [key]: { description: summary, allOf: [value] }, ...modifiers(keys) };
    return { ...mapping(properties), required: key === 'repeat' ? [key, 'steps'] : [key] };
  });
  const faults = [...STEP_KINDS].flatMap(([key, { nemesis }]) => (nemesis ? key : []));
  const words = [{ enum: ['heal', 'check', 'checkpoint'] }, { type: 'string', pattern: `^(${faults.join('|')})$` }];
  return {
    steps: { type: 'array', minItems: 1, items: { anyOf: [...words, ...mappings, ref('steps')] } },
    targets: { anyOf: [{ enum: ['one', 'minority', 'majority', 'all'] }, ref('list')] },
    ...Object.fromEntries(
      Object.entries(MODIFIERS).map(([key, description]) => [
        `step-${key}`,
        { description, allOf: [VALUES[key] ?? ref('text')] },
      ]),
    ),
  };
}
