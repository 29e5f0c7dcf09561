/** Lists the commands and variables of a shell script without running it. Every branch counts as taken. */
import { type Command, parse, type Word } from 'unbash';
import { isSecretName } from '../../subjects/systems/adapters/config-rules.ts';

export interface ShellScript {
  /** The words of each command. Variables that the script sets are expanded, except secrets. */
  readonly commands: readonly (readonly string[])[];
  readonly variables: ReadonlyMap<string, string>;
}

/** Matches `$NAME`, `${NAME}`, `${NAME[@]}` and `${NAME:-DEFAULT}`. */
const VARIABLE = /\$(?:(\w+|@)|\{(\w+|@)(?:\[[@*]\])?(?::?[-=]([^}]*))?\})/g;
/** Matches a word that may expand to several. */
const SPLIT_WORD = /^(\$(\w+|@|\{[^}]*\})|"\$(@|\{\w+\[@\]\})")$/;
const DECLARATIONS = ['export', 'local', 'declare', 'readonly'];
const MAX_VALUE_LENGTH = 100_000;

export function readShellScript(text: string, environment: ShellScript['variables'] = new Map()): ShellScript {
  const variables = new Map(environment);
  const commands: string[][] = [];
  const expand = (value: string): string =>
    value.replace(VARIABLE, (whole, bare: string | undefined, braced: string, fallback: string | undefined) =>
      isSecretName(bare ?? braced) ? `$${bare ?? braced}` : (variables.get(bare ?? braced) ?? fallback ?? whole),
    );
  const fieldsOf = ({ text: source }: Word): string[] =>
    SPLIT_WORD.test(source) ? splitWords(expand(unquote(source))) : [expand(unquote(source))];
  const assign = (name: string, value: string): void => {
    if (value.length > MAX_VALUE_LENGTH) throw new Error(`its variable ${name} is too long`);
    variables.set(name, value);
  };
  for (const { name, prefix, suffix } of commandsIn(parse(text))) {
    for (const { name: variable = '', value, array, append } of name === undefined ? prefix : []) {
      const added = array === undefined ? expand(unquote(value?.text ?? '')) : ` ${joinWords(array.flatMap(fieldsOf))}`;
      assign(variable, (append ? (variables.get(variable) ?? '') : '') + added);
    }
    const [program, ...args] = name === undefined ? [] : [name, ...suffix].flatMap(fieldsOf);
    if (program === undefined) continue;
    if (program === 'set' && args[0] === '--') assign('@', joinWords(args.slice(1)));
    else if (!DECLARATIONS.includes(program)) commands.push([program, ...args]);
    else
      for (const [variable = '', value] of args.map((arg) => arg.split(/=(.*)/s)))
        if (value !== undefined) assign(variable, value);
  }
  return { commands, variables };
}

/** Splits a list of arguments, which may span lines, and removes its quotes. */
export const splitWords = (text: string): string[] =>
  commandsIn(parse(`: ${text.replace(/\\?\n/g, ' ')}`))[0]?.suffix.map((word) => unquote(word.text)) ?? [];

export const joinWords = (words: readonly string[]): string =>
  words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');

/** The parser's own `value` keeps the quotes of a word that spans lines. */
const unquote = (word: string): string =>
  word.replace(
    /'([^']*)'|"((?:\\.|[^"\\])*)"|\\\n|\\(.)/gs,
    (_, single?: string, double?: string, escaped = '') =>
      single ?? double?.replace(/\\\n|\\(["\\$`])/g, '$1') ?? escaped,
  );

function commandsIn(node: unknown): Command[] {
  if (typeof node !== 'object' || node === null) return [];
  return 'type' in node && node.type === 'Command' ? [node as Command] : Object.values(node).flatMap(commandsIn);
}
