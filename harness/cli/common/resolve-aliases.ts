/** Rewrites a command line to the leading names, so that the parser and the commands know no others. */
import type { CommandUnknownOpts } from '@commander-js/extra-typings';
import { bothNamesError, COMMAND_ALIASES, flagAliasesOf, leadingValue } from '../../app/options/aliases.ts';

/**
 * A positional argument, or a flag. Only a required value is read with its flag: an optional one never looks like a
 * flag.
 */
interface Token {
  readonly text: string;
  readonly value?: string | undefined;
}

/** Throws a UserError if one flag is given by two of its names. */
export function resolveAliases(argv: readonly string[], program: CommandUnknownOpts): readonly string[] {
  const [given, ...args] = argv;
  if (given === undefined) return argv;
  if (given === 'help') return [given, ...args.flatMap(helpTopic)];
  const alias = commandAliasOf(given, args);
  const [name, ...implied] = alias?.command ?? [given];
  const command = program.commands.find((each) => each.name() === name);
  if (command === undefined) return argv;
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const tokens = leadingTokens(args.slice(0, end), command);
  const rest = args.slice(end);
  const flag = alias?.argumentAs;
  const words = flag === undefined ? [...tokens.flatMap(wordsOf), ...rest] : withArgumentAs(flag, tokens, rest);
  return [name, ...implied, ...words];
}

/** Returns the name of the command that a command line calls, or whose help it asks for. */
export function commandNamedBy(argv: readonly string[]): string | undefined {
  const [given, ...args] = argv.slice(argv[0] === '--' ? 1 : 0);
  if (given === 'help') return args.filter((arg) => !arg.startsWith('-')).flatMap(helpTopic)[0];
  return given && (commandAliasOf(given, args)?.command[0] ?? given);
}

const commandAliasOf = (name: string, args: readonly string[]) =>
  COMMAND_ALIASES.find(
    ({ alias, ifFlag }) => alias === name && (ifFlag === undefined || args.some((arg) => arg.split('=')[0] === ifFlag)),
  );

const helpTopic = (word: string): readonly string[] =>
  commandAliasOf(word, [])?.command.filter((part) => !part.startsWith('-')) ?? [word];

const wordsOf = ({ text, value }: Token): string[] => (value === undefined ? [text] : [text, value]);

function leadingTokens(args: readonly string[], command: CommandUnknownOpts): Token[] {
  const aliases = flagAliasesOf(command.name());
  const typedAs = new Map<string, string>();
  const pending = [...args];
  const tokens: Token[] = [];
  for (let text = pending.shift(); text !== undefined; text = pending.shift()) {
    const [, typed = text, inline] = /^(--[^=]+)=(.*)$/s.exec(text) ?? [];
    const alias = aliases.find(
      ({ alias, ifValue }) => alias === typed && (ifValue?.test(inline ?? pending[0] ?? '') ?? true),
    );
    const flag = alias?.flag ?? typed;
    const option = command.options.find(({ long }) => long === flag);
    const earlier = typedAs.get(flag) ?? typed;
    if (earlier !== typed) throw bothNamesError(earlier, typed, flag);
    typedAs.set(flag, typed);
    if (option?.required !== true || alias?.implies !== undefined) {
      // A switch with a value is left as it is, for the parser to reject.
      tokens.push(inline === undefined ? { text: flag, value: alias?.implies } : { text });
      continue;
    }
    const value = inline ?? pending.shift();
    tokens.push({ text: flag, value: value && leadingValue(flag, value) });
  }
  return tokens;
}

/** Makes the positional argument the value of `flag`. Without one, the parser reports that the value is missing. */
function withArgumentAs(flag: string, tokens: readonly Token[], [, ...afterDashes]: readonly string[]): string[] {
  const flags = tokens.filter(({ text }) => text.startsWith('-')).flatMap(wordsOf);
  const positional = [...tokens.filter(({ text }) => !text.startsWith('-')).flatMap(wordsOf), ...afterDashes];
  return flags.includes('--help') || flags.includes('-h') ? flags : [...flags, flag, ...positional];
}
