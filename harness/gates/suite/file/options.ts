/** Reads the options of one mapping of hearsay.yaml, on top of those that it inherits. */

import { excerpt, UserError } from '../../../../util/errors.ts';
import { FIXED_BY_PLAN } from '../../../app/options/plan-from-options.ts';
import { canonicalSettingName } from '../../../app/options/setting-name.ts';
import { ITEM_LINES, parseSteps } from '../../../app/options/steps/parse-steps.ts';
import { REPLACED_BY_STEPS } from '../../../library/read-options.ts';
import { atStep } from '../../../plan/steps/requested-steps.ts';
import { atEntry, unknownKeyError } from './key-errors.ts';
import { canonicalValue, type OptionKey, type Place, QUOTED_INTEGER } from './keys.ts';
import { checkValueLength } from './limits.ts';
import {
  type Entry,
  entriesOf,
  isEmpty,
  isNull,
  isOff,
  type Tree,
  textOf,
  withCanonicalKeys,
  wrongType,
} from './yaml-tree.ts';

/** By name, with values as the library takes them. */
export type Options = Readonly<Record<string, unknown>>;

const MAX_HINT_LENGTH = 1000;
/** At the top of the file, these are for the scenarios without steps. */
const TIMING = REPLACED_BY_STEPS.filter((name) => name !== 'plan' && name !== 'scenario');

export const withoutTiming = (options: Options): Options =>
  Object.fromEntries(Object.entries(options).filter(([name]) => !TIMING.includes(name)));

/** Throws a UserError, also for any key that does not belong in this place. */
export function optionsOf(entries: readonly Entry[], place: Place, inherited: Options = {}): Options {
  const options = { ...inheritedBy(entries, place, inherited) };
  for (const entry of entries.filter(({ key }) => !place.otherKeys.includes(key))) {
    const option = place.options.get(entry.key);
    if (option === undefined) throw unknownKeyError(entry, place);
    const { name } = option;
    if (isEmpty(entry.value) && option.type === 'settings') continue;
    // `partition:` looks like a request for the fault, and must not pass without it.
    if (isEmpty(entry.value) && inherited[name] === undefined)
      throw new UserError(`${entry.where}: ${entry.key} has no value`, undefined, 'give it one, or remove the key');
    if (isOff(entry.value)) delete options[name];
    else if (option.type === 'steps') options[name] = stepsOf(entry);
    else if (option.type === 'settings')
      options[name] = settingsOf(entry, option, inherited[name] as Options | undefined);
    else {
      options[name] = optionValue(entry, option);
      checkValueLength(entry, String(options[name]));
      atEntry(entry, () => option.check(options[name]));
    }
  }
  return options;
}

/** A saved plan has its own members, load and faults, so those at the top of the file are for the other scenarios. */
function inheritedBy(entries: readonly Entry[], place: Place, all: Options): Options {
  const has = (name: string): boolean => entries.some(({ key, value }) => key === name && !isOff(value));
  if (has('steps')) return withoutTiming(all);
  if (!has('plan')) return all;
  // Without its protocol, a project's plan could test the built-in ones instead.
  const fixed = new Set<string>(FIXED_BY_PLAN.filter((name) => name !== 'protocol'));
  return Object.fromEntries(
    Object.entries(all).filter(([name]) => !fixed.has(name) && place.options.get(name)?.type !== 'fault'),
  );
}

export function stepsOf({ where, value }: Entry): unknown {
  const steps = withLines(value);
  atStep({ step: '', where }, () => parseSteps(steps));
  return steps;
}

/** Numbers stay as they were written, such as `+1`. */
function withLines(tree: Tree): unknown {
  if (tree.type === 'scalar') return typeof tree.value === 'number' ? tree.text : tree.value;
  if (tree.type === 'mapping') return Object.fromEntries(tree.entries.map(({ key, value }) => [key, withLines(value)]));
  const items = tree.items.map(withLines);
  ITEM_LINES.set(items, tree.lines);
  return items;
}

function optionValue(entry: Entry, option: OptionKey): unknown {
  const { name, type } = option;
  const { value: tree } = entry;
  const value = tree.type === 'scalar' ? tree.value : undefined;
  const canonical = (text: string): string => canonicalValue(option, text);
  if (name === 'scenario' && tree.type !== 'scalar')
    throw new UserError(`${entry.where}: scenario names a preset`, `a ${tree.type}`, 'did you mean scenarios?');
  if (value === true && (type === 'boolean' || type === 'fault')) return true;
  if (type === 'boolean') throw wrongType(entry, 'true or false', 'true');
  if (type === 'fault' && /^(yes|no|on|off|true|false)$/i.test(String(value)))
    throw wrongType(entry, 'true, false or a value of the fault', String(/^(yes|on|true)$/i.test(String(value))));
  if (type === 'integer') {
    const number = typeof value === 'string' && QUOTED_INTEGER.test(value) ? Number(value) : value;
    if (Number.isInteger(number)) return number;
    throw wrongType(entry, 'a whole number', '5');
  }
  if (tree.type === 'list') {
    if (tree.items.length === 0)
      throw new UserError(
        `${entry.where}: ${entry.key} is an empty list`,
        undefined,
        'give it a value, or remove the key',
      );
    const texts = tree.items.map((item) => textOf({ ...entry, value: item }));
    if (type === 'list') return texts.map(canonical);
    throw wrongType(entry, 'one value', `"${excerpt(texts.join(','))}"`);
  }
  return canonical(textOf(entry, spellingOfMapping(entry, name)));
}

/** For the options that list pairs: what stands between a name and its value. */
const PAIR_SEPARATORS: Readonly<Record<string, string>> = { groups: ':', regions: ':', rtt: '=' };

function spellingOfMapping({ value: tree }: Entry, name: string): string | undefined {
  const separator = PAIR_SEPARATORS[name];
  if (separator === undefined || tree.type !== 'mapping' || tree.entries.length === 0) return undefined;
  const pairs = tree.entries.map(({ key, value }) =>
    value.type === 'scalar' && !isNull(value) ? key + separator + value.text : key,
  );
  return JSON.stringify(pairs.join(',').slice(0, MAX_HINT_LENGTH));
}

/** Null restores a setting's default. `false` is an ordinary value here. */
function settingsOf(entry: Entry, option: OptionKey, inherited: Options = {}): Options {
  const example = '{ swim.probeIntervalMs: 500 }';
  const settings = { ...inherited };
  for (const setting of withCanonicalKeys(entriesOf(entry, example), canonicalSettingName)) {
    const { key, where, value: tree } = setting;
    if (!key.includes('.'))
      throw new UserError(
        `${where}: a key of set must be PROTOCOL.SETTING or SYSTEM.SETTING`,
        key,
        `write set: ${example}`,
      );
    if (isNull(tree)) {
      delete settings[key];
      continue;
    }
    settings[key] = tree.type === 'scalar' && typeof tree.value === 'boolean' ? tree.value : textOf(setting);
    atEntry({ key: entry.key, where }, () => option.check({ [key]: settings[key] }));
  }
  return settings;
}
