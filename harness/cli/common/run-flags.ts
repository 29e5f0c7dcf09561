/** Turns the declared options of a run into flags, for any command that takes them. */
import { flagOf } from '../../app/options/flag-names.ts';
import { helpOf, type OptionName, type OptionValue, RUN_OPTIONS } from '../../app/options/run-options.ts';
import { once, textFlag } from './flags.ts';

/** Spelled out as a type, because commander infers the type of a command's options from it. */
type Kebab<Name> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${Kebab<Rest>}`
  : '';

type Flag<Name extends OptionName, Value = OptionValue<Name>> = [Value] extends [true]
  ? readonly [`--${Kebab<Name>}`, string]
  : readonly [`--${Kebab<Name>} <value>`, string, (text: string, earlier: Value | undefined) => Value];

/** Returns the arguments of `Command.option`. `help` replaces the declared text. */
export function runFlag<Name extends OptionName>(name: Name, help?: string): Flag<Name> {
  const option = RUN_OPTIONS[name];
  const { kind, argument, parse, sharedHelp } = option;
  const flag = flagOf(name);
  const description = help ?? sharedHelp ?? helpOf(option);
  const parsers = {
    toggle: [],
    text: [(text: string, earlier?: string) => parse(textFlag(flag)(text, earlier))],
    parsed: [once(flag, parse)],
    repeated: [parse],
  };
  return [`${flag} ${argument}`.trim(), description, ...parsers[kind]] as unknown as Flag<Name>;
}

/** `--system` for a stored run or plan, which names a built-in system by itself. */
export const ADAPTER_OPTION = runFlag('system', 'the adapter, if the system is a custom one');
