/** Parses a step that injects a fault, or that names members. */

import { NAME_PATTERN } from '../../../../nemesis/contract/plan-limits.ts';
import { PARTITION_SHAPES } from '../../../../nemesis/partition.ts';
import { STEP_MS } from '../../../../nemesis/scale.ts';
import { UserError } from '../../../../util/errors.ts';
import type { RequestedInjection, RequestedSelection } from '../../../plan/steps/requested-steps.ts';
import { parseGrace } from '../parse-options.ts';
import { leave, type StepKind } from './step-kinds.ts';
import { choiceOf, type Fields, flagOf, portsOf, rangeOf, shown, targetsOf, textOf } from './step-values.ts';

export function parseInjection(key: string, kind: StepKind, fields: Fields): RequestedInjection {
  const [isPermanent, keepsRunning] = ['permanent', 'keepRunning'].map((name) => flagOf(name, fields[name]));
  const conflict = ['for', 'restartWithoutState', 'grace'].find((name) => name in fields);
  if ((isPermanent || keepsRunning) && conflict !== undefined)
    throw new UserError(
      `this key has no effect with ${isPermanent ? 'permanent' : 'keepRunning'}`,
      conflict,
      'remove it',
    );
  const [needed, example] = { churn: ['for', '30s'], pick: ['as', 'victim'] }[key] ?? [];
  if (needed !== undefined && !(needed in fields))
    throw new UserError(`${key} needs the key ${needed}`, undefined, `add ${needed}: ${example}`);
  const { value, select } = valueAndSelection(key, kind, fields);
  const nemesis = keepsRunning ? leave : kind.nemesis;
  const defaultMs = isPermanent ? STEP_MS : kind.defaultMs;
  const { version } = kind;
  const transport = choiceOf('transport', fields.transport, ['tcp', 'udp']);
  return {
    type: 'inject',
    fault: nemesis && { nemesis, argument: nemesis.parse(value) },
    select,
    as: 'as' in fields ? labelOf(fields.as) : undefined,
    length: 'for' in fields ? rangeOf('for', fields.for) : defaultMs === undefined ? undefined : [defaultMs, defaultMs],
    withoutState: flagOf('restartWithoutState', fields.restartWithoutState),
    graceMs: 'grace' in fields ? parseGrace(textOf('grace', fields.grace, '10s')) : undefined,
    change: version && { version, atOnce: flagOf('atOnce', fields.atOnce) === true },
    bringsBack: key === 'restart' || key === 'replace',
    fields: {
      ...(version && { version }),
      ...(transport && { transport }),
      ...('port' in fields && { ports: portsOf(fields.port) }),
      ...(isPermanent && { restart: 'never' }),
      ...(keepsRunning && { rejoin: false, runsOn: true }),
    },
  };
}

export function labelOf(value: unknown): string {
  const label = textOf('as', value, 'victim').toLowerCase();
  if (NAME_PATTERN.test(label) && ![...PARTITION_SHAPES, 'minority', 'except'].includes(label)) return label;
  const hint = 'write up to 32 letters, digits and -, beginning with a letter, such as old-leader';
  throw new UserError('as is a keyword, or not a name', label, hint);
}

/** Separates the victims from the value that the fault's flag would have. */
function valueAndSelection(
  key: string,
  { takesTargets, keys }: StepKind,
  fields: Fields,
): { readonly value: string | true; readonly select: RequestedSelection | undefined } {
  const given = fields[key];
  const items = given === true ? [] : [given].flat().map((item) => textOf(key, item, takesTargets ? 'one' : 'VALUE'));
  const text = given === true || items.join().toLowerCase();
  // An operator's sequence has targets for each of its actions.
  const mayHaveTargets = text !== true && keys.includes('at') && !(key === 'operator' && /\+| then /.test(text));
  const [, value = text, suffix] = (mayHaveTargets && /^(.+?) +at +(.+)$/.exec(text)) || [];
  const own = takesTargets && text !== true ? text : suffix;
  const links = linksOf(fields);
  if ([own, fields.at, fields.between, fields.from ?? fields.to].filter((one) => one !== undefined).length > 1) {
    const hint =
      key === 'partition' ? 'write partition: { from: A, to: B }, or { between: [A, B] }' : 'keep one of them';
    throw new UserError(`${key} has targets in several places`, shown(fields), hint);
  }
  if (key === 'partition' && links === undefined) {
    const byDefault = 'transport' in fields || 'port' in fields ? 'all' : 'halves';
    const shape = PARTITION_SHAPES.find((one) => one !== 'one' && one === (own ?? byDefault));
    if (shape !== undefined) return { value: shape, select: { shape } };
  }
  const victims = own ?? fields.at ?? (takesTargets ? 'one' : undefined);
  const isEveryLink = victims === 'all' && keys.includes('between');
  const select = links ?? (victims === undefined || isEveryLink ? undefined : { members: targetsOf(key, victims) });
  return { value: takesTargets ? 'one' : value, select };
}

function linksOf({ from, to, between }: Fields): RequestedSelection | undefined {
  if (between !== undefined && !(Array.isArray(between) && between.length === 2))
    throw new UserError('between needs two targets', shown(between), 'write between: [leader, follower]');
  const sides = Array.isArray(between)
    ? between.map((side) => targetsOf('between', side))
    : Object.entries({ from, to }).map(([key, side]) => (side === undefined ? undefined : targetsOf(key, side)));
  if (sides.every((side) => side === undefined)) return undefined;
  const [first, second] = sides.map((side) => (side?.targets.type === 'all' && !side.except ? undefined : side));
  const members = first ?? second;
  if (members === undefined)
    throw new UserError('one end of the links must leave out some members', 'all', 'for all links, remove the key');
  return { members, peers: first && second, direction: between !== undefined ? undefined : first ? 'out' : 'in' };
}
