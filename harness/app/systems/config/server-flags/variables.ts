/** Expands variables as the shell and Compose do. What is unknown or secret becomes a placeholder. */

import { isUnresolved, unresolved } from '../../../../../domain/model/systems/command-line.ts';
import { isSecretName } from '../../../../adapters/config-rules.ts';

export type Variables = Map<string, string>;

const MAX_VALUE_LENGTH = 100_000;
/** Noncharacters that end a field, and that keep an empty one. */
const [BREAK, KEEP] = ['\ufdd1', '\ufdd2'];
const PARAMETER = String.raw`\$(?:[A-Za-z_]\w*|[\d@*]|\{(?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*\})`;
const EXPANSION = String.raw`${PARAMETER}|\$\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)|\x60[^\x60]*\x60`;
const IN_WORD = new RegExp(
  String.raw`\$?'([^']*)'|"((?:\\.|\$\([^()]*\)|\$\{[^{}]*\}|[^"\\])*)"?|\\(.)|${EXPANSION}`,
  'gs',
);
const IN_QUOTES = new RegExp(String.raw`\\([$\x60"\\\n])|${EXPANSION}`, 'g');
const IN_COMPOSE = new RegExp(String.raw`\$\$|${PARAMETER}`, 'g');

/** Replaces references, within a limit on the text that they add. */
export function substitute(
  text: string,
  pattern: RegExp,
  replacer: (whole: string, ...groups: (string | undefined)[]) => string,
): string {
  let added = 0;
  return text.replace(pattern, (whole, ...groups) => {
    const value = replacer(whole, ...groups);
    added += value.length - whole.length;
    if (added > 2 * MAX_VALUE_LENGTH) throw new Error('a value is too long once its variables are expanded');
    return value;
  });
}

/** Switches, paths and lists of flags are no secrets, whatever their name. */
function unlessSecret(name: string, value: string): string {
  const isSecret =
    (isSecretName(name) || /key$|credential/i.test(name)) && !/_(FILE|DIR|PATH|ARGS?|OPTS|FLAGS)$/i.test(name);
  return isSecret && !/^(yes|no|true|false|optional|)$/.test(value) ? unresolved(name) : value;
}

export function variableValue(name: string, variables: Variables): string {
  const value = variables.get(name) ?? unresolved(name);
  if (value.length > MAX_VALUE_LENGTH) throw new Error(`its variable ${name} is too long`);
  return unlessSecret(name, value);
}

/** Expands `NAME:OFFSET:LENGTH`, and `NAME#PREFIX` or `NAME%SUFFIX` without wildcards. */
function partOfValue(body: string, variables: Variables): string | undefined {
  const [, name, offset, length, prefix, suffix = ''] =
    /^(\w+)(?::(\d+):(\d+)|##?([\w./-]+)|%%?([\w./-]+))$/.exec(body) ?? [];
  const value = name && variableValue(name, variables);
  if (value === undefined || isUnresolved(value)) return value;
  if (offset) return value.slice(Number(offset), Number(offset) + Number(length));
  if (prefix) return value.startsWith(prefix) ? value.slice(prefix.length) : value;
  return value.endsWith(suffix) ? value.slice(0, -suffix.length) : value;
}

function expand(reference: string, variables: Variables, expandOperand: typeof expandValue): string {
  if (/^\$\(pwd\)$|^\$\{?PWD\}?$/.test(reference)) return '.';
  const body = reference.replace(/^\$\{(.*)\}$|^\$/s, '$1').replace(/^\*$/, '@');
  const [, name, colon, operator, operand = ''] = /^(\w+|@)(?:\[[@*]\])?(?:(:?)([-=+?])(.*))?$/s.exec(body) ?? [];
  if (name === undefined)
    return partOfValue(body, variables) ?? unresolved(/[a-z_]\w*/i.exec(body)?.[0] ?? 'expression');
  const isSet = colon ? Boolean(variables.get(name)) : variables.has(name);
  if (operator === '+' && variables.has(name)) return isSet ? expandOperand(operand, variables) : '';
  if (isSet || (operator !== '-' && operator !== '=')) return variableValue(name, variables);
  const fallback = unlessSecret(name, expandOperand(operand, variables));
  if (operator === '=') variables.set(name, fallback);
  return fallback;
}

/** Expands the inside of double quotes, or a here-document. */
export const expandQuoted = (text: string, variables: Variables): string =>
  substitute(
    text,
    IN_QUOTES,
    (whole, escaped?: string) => escaped?.replace('\n', '') ?? expand(whole, variables, expandValue),
  );

function expandWord(word: string, variables: Variables, splits: boolean): string[] {
  const marked = substitute(word, IN_WORD, (whole, single?: string, double?: string, escaped?: string) => {
    if (single !== undefined) return KEEP + (whole.startsWith('$') ? withoutEscapes(single) : single);
    if (double !== undefined) return (/^\$.*@\]?\}?$/.test(double) ? '' : KEEP) + expandQuoted(double, variables);
    if (escaped !== undefined) return escaped.replace('\n', '');
    const value = expand(whole, variables, expandValue);
    return splits ? value.replace(/\s+/g, BREAK) : value;
  });
  return marked
    .split(BREAK)
    .filter(Boolean)
    .map((field) => field.replaceAll(KEEP, ''));
}

export const expandFields = (word: string, variables: Variables): string[] => expandWord(word, variables, true);

/** Expands the right side of an assignment. */
export const expandValue = (word: string, variables: Variables): string => expandWord(word, variables, false).join(' ');

/** Returns the value of an array. Two such values can be concatenated. */
export const arrayOf = (words: readonly string[]): string => words.map((word) => KEEP + word + BREAK).join('');

/** Compose's interpolation, which knows no quotes. */
export const interpolate = (text: string, variables: Variables): string =>
  substitute(text, IN_COMPOSE, (whole) => (whole === '$$' ? '$' : expand(whole, variables, interpolate)));

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', s: ' ', t: '\t' };

/** Replaces the C-style escapes of systemd and of the shell's `$'...'`. */
export const withoutEscapes = (text: string): string =>
  text.replace(/\\(?:x([\da-fA-F]{2})|([0-7]{3})|([nrst\\"' ;]))/g, (_, hex, octal, letter?: string) =>
    letter ? (ESCAPES[letter] ?? letter) : String.fromCharCode(Number.parseInt(hex ?? octal, hex ? 16 : 8)),
  );

const unquote = (word: string): string =>
  word.replace(
    /'([^']*)'|"((?:\\.|[^"\\])*)"|\\\n|\\(.)/gs,
    (_, single?: string, double?: string, escaped = '') =>
      single ?? double?.replace(/\\\n|\\(["\\$`])/g, '$1') ?? escaped,
  );

/** Splits at spaces outside quotes, which it keeps. */
export const quotedWords = (text: string): string[] =>
  (text.match(/(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|\S)+/gs) ?? []).filter((word) => word !== '\\\n');

/** Splits at spaces and removes quotes, as the shell does. Operators of the shell have no meaning. */
export const splitWords = (text: string): string[] => quotedWords(text).map(unquote);

/** Parses `NAME=VALUE`. A name alone takes its value from an environment that is unknown here. */
export function parseAssignment(word: string): [name: string, value: string] {
  const [name = '', value = unresolved(name)] = word.split(/=(.*)/s);
  return [name, value];
}

export type EnvironmentDialect = 'compose' | 'systemd' | 'docker';

/** `docker run --env-file` takes the rest of each line as it is, with its quotes. */
function parseDockerEnvironment(text: string): Variables {
  const lines = text.split('\n').map((line) => line.trimStart());
  const entries = lines.filter((line) => !/^(#|$)/.test(line)).map(parseAssignment);
  const [invalid] = entries.find(([name]) => /\s/.test(name)) ?? [];
  if (invalid !== undefined)
    throw new Error(`Docker refuses its --env-file, in which the name "${invalid}" has a space`);
  return new Map(entries);
}

/**
 * Reads an environment file, whose values need no quotes. Only Compose expands variables, those of `outer` too, and
 * allows `export` before a name and comments after a value.
 */
export function parseEnvironmentFile(
  text: string,
  dialect: EnvironmentDialect,
  outer: Variables = new Map(),
): Variables {
  if (dialect === 'docker') return parseDockerEnvironment(text);
  const known = new Map(outer);
  const variables: Variables = new Map();
  const lines = text.matchAll(
    /^[ \t]*(export +)?(\w+)[ \t]*([=:])[ \t]*(?:('[^']*'|"(?:\\.|[^"\\])*")|((?:\\\n|[^\n])*))/gms,
  );
  for (const [, exported, name = '', separator, quoted, bare = ''] of lines) {
    if ((separator === ':' || exported !== undefined) && dialect !== 'compose') continue;
    const value = quoted ? unquote(quoted) : bare.replace(dialect === 'compose' ? / #.*/ : /\\\n/g, '').trim();
    const expanded = dialect === 'compose' && quoted?.[0] !== "'" ? interpolate(value, known) : value;
    variables.set(name, expanded);
    if (!outer.has(name)) known.set(name, expanded);
  }
  return variables;
}

/** Replaces the expressions of Jinja, Go and ERB templates with placeholders. */
export const withoutTemplates = (text: string): string =>
  text.replace(/\{\{.{0,500}?\}\}|<%=.{0,500}?%>/g, (expression) =>
    unresolved(/^[^"'\w]*([\w.]+)/.exec(expression)?.[1] ?? 'template'),
  );

export const isArray = (value: string): boolean => value.endsWith(BREAK);

/** Sets `$@`, `$1` and so on. */
export function setArguments(variables: Variables, args: readonly string[]): void {
  for (const name of variables.keys()) if (/^[1-9]\d*$/.test(name)) variables.delete(name);
  variables.set('@', arrayOf(args));
  for (const [index, arg] of args.entries()) variables.set(String(index + 1), arg);
}
