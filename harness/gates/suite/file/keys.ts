/** The keys of hearsay.yaml, and where each may stand. The reader and the JSON Schema both follow these tables. */

import { SEARCH_OPTIONS } from '../../../app/extension-points.ts';
import { isProtocolFile } from '../../../app/load-custom-protocols.ts';
import type { OptionType } from '../../../app/options/option-kinds.ts';
import { hasTag } from '../../../app/options/run-options.ts';
import { canonicalSystemName } from '../../../app/subjects/builtin-systems.ts';
import { checkSystemName } from '../../../app/systems/load-system.ts';
import { CAPACITY_PARSERS, SHARED_WITH_RUN } from '../../../capacity/parse-options.ts';
import { OPTION_NAMES, readFaults, readOptions, typeOfOption } from '../../../library/read-options.ts';

export interface OptionKey {
  readonly name: string;
  readonly type: OptionType;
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

function runOption(name: string): OptionKey {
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
      readOptions({ [name]: each });
      readFaults({ [name]: each });
    }
  };
  return { name, type: typeOfOption(name), check };
}

function ownOptions<Name extends string>(
  parsers: Readonly<Record<Name, (text: string) => unknown>>,
  types: Readonly<Partial<Record<NoInfer<Name>, OptionType>>>,
): OptionKey[] {
  return (Object.keys(parsers) as Name[]).map((name) => ({
    name,
    type: types[name] ?? 'text',
    check: (value) => void parsers[name]([value].flat().join(', ')),
  }));
}

const booleanOption = (name: string): OptionKey => ({ name, type: 'boolean', check: () => undefined });

function place(label: string, command: string, options: readonly OptionKey[], otherKeys: readonly string[]): Place {
  return { label, command, options: new Map(options.map((option) => [option.name, option])), otherKeys };
}

const RUN_OPTIONS = OPTION_NAMES.filter((name) => name !== 'signal' && !hasTag(name, 'notInFile')).map(runOption);

const CAPACITY_OPTIONS = [
  ...SHARED_WITH_RUN.map(runOption),
  ...ownOptions(CAPACITY_PARSERS, {
    members: 'list',
    fit: 'list',
    rate: 'list',
    messageSize: 'list',
    preload: 'list',
    runs: 'integer',
  }),
  booleanOption('exact'),
];

const exploreOptions = (): OptionKey[] => [
  ...['system', 'protocol', 'program', 'binary', 'image', 'strict', 'upgradeTo', 'set', 'rate', 'seed'].map(runOption),
  ...ownOptions(SEARCH_OPTIONS.optional ?? {}, { faults: 'list', runs: 'integer', parallel: 'integer' }),
  booleanOption('keepGoing'),
];

export const PLACES = {
  top: place(
    'at the top of the file',
    'nemesis',
    RUN_OPTIONS.filter(({ type }) => type !== 'steps'),
    [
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
    ],
  ),
  scenario: place('in a scenario', 'nemesis', RUN_OPTIONS, [
    'slo',
    'expect',
    'acceptLogs',
    'acceptOldFailures',
    'primary',
    'sloBudget',
    'sloConfidence',
    'upgradePaths',
    'upgradePolicy',
  ]),
  capacity: place('under capacity', 'capacity', CAPACITY_OPTIONS, ['slo', 'expect']),
  // This module may be loaded before the extension is.
  get explore() {
    return place('under explore', 'explore', exploreOptions(), ['expect']);
  },
};

export const keysOf = ({ options, otherKeys }: Place): string[] => [...otherKeys, ...options.keys()];

/**
 * Values are compared between scenarios, sections and revisions before they are parsed, so a name gets one spelling.
 */
export function canonicalValue({ name, type }: OptionKey, text: string): string {
  if (name === 'system') return canonicalSystemName(text);
  if (name === 'protocol') return text.replace(/[^,]+/g, (part) => (part.includes('.') ? part : part.toLowerCase()));
  return type === 'fault' || name === 'faults' || hasTag(name, 'names') ? text.toLowerCase() : text;
}

export const QUOTED_INTEGER = /^\s*\+?\d+(\.0*)?\s*$/;

/** Top-level keys that only hold anchors, as in a Compose file. */
export const EXTENSION_KEY = /^x-/;

/** A name is also a directory and an argument. Without dots, it cannot collide with the files of a suite. */
export const SCENARIO_NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,63}$/;

/** Keys with a mapping, which would look like scenarios if they were indented wrongly. */
export const RESERVED_NAMES = ['slo', 'expect', 'acceptLogs', 'set', 'capacity', 'explore'];
