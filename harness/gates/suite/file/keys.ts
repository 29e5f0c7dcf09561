/** The keys of hearsay.yaml, and where each may stand. The reader and the JSON Schema both follow these tables. */

import { SEARCH_OPTIONS } from '../../../app/extension-points.ts';
import { isProtocolFile } from '../../../app/load-custom-protocols.ts';
import { faultsOf } from '../../../app/options/fault-options.ts';
import { type OptionSpec, type OptionTable, without } from '../../../app/options/option-kinds.ts';
import { readValues } from '../../../app/options/read-values.ts';
import { NEMESIS_OPTIONS } from '../../../app/options/run-options.ts';
import { parseSteps } from '../../../app/options/steps/parse-steps.ts';
import { canonicalSystemName } from '../../../app/subjects/builtin-systems.ts';
import { checkSystemName } from '../../../app/systems/load-system.ts';
import { CAPACITY_OPTIONS } from '../../../capacity/parse-options.ts';

export interface OptionKey extends Pick<OptionSpec, 'type' | 'help' | 'tags'> {
  readonly name: string;
  /** Throws a UserError if the command line would refuse the value. */
  check(value: unknown): void;
}

export interface Place {
  /** Completes "the key belongs ...". */
  readonly label: string;
  /** The command whose flags the options stand for. */
  readonly command: string;
  readonly options: ReadonlyMap<string, OptionKey>;
  readonly otherKeys: readonly string[];
}

function keyOf(name: string, option: OptionSpec): OptionKey {
  const check = (value: unknown): void => {
    if (name === 'system') checkSystemName(String(value));
    // A custom protocol is loaded only after `build`, which may create it.
    const values =
      name === 'protocol'
        ? String(value)
            .split(',')
            .filter((part) => !isProtocolFile(part))
        : [value];
    for (const each of values) {
      const parsed = readValues({ [name]: option }, { [name]: each });
      if (option.type === 'fault') faultsOf(parsed);
    }
  };
  return { ...option, name, check };
}

const keysIn = (table: OptionTable): OptionKey[] =>
  Object.entries(without(table, 'cliOnly', 'notInFile')).map(([name, option]) => keyOf(name, option));

const STEPS: OptionKey = {
  name: 'steps',
  type: 'steps',
  help: 'a sequence of faults, waits and checks, in place of the fault keys and `time`',
  tags: [],
  check: parseSteps,
};

function place(label: string, command: string, options: readonly OptionKey[], otherKeys: readonly string[]): Place {
  return { label, command, options: new Map(options.map((option) => [option.name, option])), otherKeys };
}

export const PLACES = {
  top: place('at the top of the file', 'nemesis', keysIn(NEMESIS_OPTIONS), [
    'build',
    'slo',
    'acceptLogs',
    'acceptOldFailures',
    'primary',
    'sloBudget',
    'sloConfidence',
    'timeLimit',
    'noEffect',
    'scenarios',
    'capacity',
    'explore',
    '$schema',
  ]),
  scenario: place(
    'in a scenario',
    'nemesis',
    [...keysIn(NEMESIS_OPTIONS), STEPS],
    [
      'slo',
      'expect',
      'acceptLogs',
      'acceptOldFailures',
      'primary',
      'sloBudget',
      'sloConfidence',
      'upgradePaths',
      'upgradePolicy',
    ],
  ),
  capacity: place('under capacity', 'capacity', keysIn(CAPACITY_OPTIONS), ['slo', 'expect']),
  // This module may be loaded before the extension is.
  get explore() {
    return place('under explore', 'explore', keysIn(SEARCH_OPTIONS.optional ?? {}), ['expect']);
  },
};

export const keysOf = ({ options, otherKeys }: Place): string[] => [...otherKeys, ...options.keys()];

/**
 * Values are compared between scenarios, sections and revisions before they are parsed, so a name gets one spelling.
 */
export function canonicalValue({ name, tags }: OptionKey, text: string): string {
  if (name === 'system') return canonicalSystemName(text);
  if (name === 'protocol') return text.replace(/[^,]+/g, (part) => (part.includes('.') ? part : part.toLowerCase()));
  return tags.includes('names') ? text.toLowerCase() : text;
}

export const QUOTED_INTEGER = /^\s*\+?\d+(\.0*)?\s*$/;

/** Top-level keys that only hold anchors, as in a Compose file. */
export const EXTENSION_KEY = /^x-/;

/** A name is also a directory and an argument. Without dots, it cannot collide with the files of a suite. */
export const SCENARIO_NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;

/** Keys with a mapping, which would look like scenarios if they were indented wrongly. */
export const RESERVED_NAMES = ['slo', 'expect', 'acceptLogs', 'set', 'capacity', 'explore'];
