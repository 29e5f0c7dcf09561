/** Parses options as the library and hearsay.yaml give them, with the parsers of their flags. */

import { UserError } from '../../../util/errors.ts';
import { flagOf } from './flag-names.ts';
import type { OptionSpec, OptionTable, Values } from './option-kinds.ts';
import { parseOverride } from './parse-options.ts';

/** Returns what the command line would, and ignores any option that the table lacks. Throws a UserError. */
export function readValues<Table extends OptionTable>(table: Table, options: object): Values<Table> {
  const given: Readonly<Record<string, unknown>> = { ...options };
  const values = Object.entries(table).flatMap(([name, option]) => {
    const value = given[name] === undefined ? undefined : readValue(name, option, given[name]);
    return value === undefined ? [] : [[name, value]];
  });
  return Object.fromEntries(values);
}

function readValue(name: string, { kind, type, parse }: OptionSpec, given: unknown): unknown {
  const flag = flagOf(name);
  if (type === 'fault' && given === true) return true;
  // The space keeps `[2, 500]` from looking like a number with a thousands separator.
  if (kind === 'parsed') return parse(textsOf(given).join(type === 'list' ? ', ' : ','), flag);
  if (kind === 'toggle') {
    // `false` is the same as omitting the option.
    if (typeof given === 'boolean') return given || undefined;
    throw new UserError(`the option ${name} is not a boolean`, String(given), 'pass true or false');
  }
  const isObject = typeof given === 'object' && given !== null;
  if (type === 'settings') {
    if (isObject)
      return Object.entries(given).map(([key, value]) => parseOverride(`${key}=${value}`, `the option ${name}`));
    throw new UserError(`the option ${name} is not an object`, String(given), "write { 'NAME.SETTING': value }");
  }
  // An engine is checked when it is used, because another scenario's context need not exist on this machine. An empty
  // string, as from an unset variable, selects the default engine.
  if (name === 'dockerHost') return textsOf(given);
  if (kind === 'repeated') return textsOf(given).reduce<unknown>((earlier, item) => parse(item, flag, earlier), []);
  if (isObject) {
    const hint = `pass its path: ${name}: new URL('./my-file.mjs', import.meta.url)`;
    throw new UserError(
      `the option ${name} cannot be an object, because it runs in separate processes`,
      undefined,
      hint,
    );
  }
  if (typeof given === 'string' && given.trim() !== '') return parse(given, flag);
  throw new UserError(`the option ${name} is not a string`, String(given), 'give it a value, or omit it');
}

const textsOf = (given: unknown): string[] => [given].flat().map(String);
