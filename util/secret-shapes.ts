/**
 * Finds the secrets in a text that nobody has told hearsay about: values after a name such as `token`, and well-known
 * kinds of key. What is found has no quote or line break, so a mask in its place leaves JSON and line numbers intact.
 */
import { isCertainName, isOrdinary, isSecretBeside, looksRandom } from './secret-values.ts';

export interface Found {
  readonly name: string;
  readonly value: string;
  readonly index: number;
}

/** Finds the keys of known providers in lines that each have one word. */
export type KeyScanner = (words: string) => Found[];

const COLOUR = String.raw`(?:\x1b\[[\d;]*m)*`;
/** Searches for the keyword first, which is fast, and then takes the name around it, with the word before that. */
const NAMED = new RegExp(
  '(?<keyword>pass|pw|pin(?!g)|secret|token|cred|key|auth|cookie|encrypt|jwt|webhook|salt|pepper|psk|hmac)' +
    String.raw`(?<=(?:\x1b\[[\d;]*m|\\[nrt]|^|[^\w.-])(?:(?<word>[a-z]{1,16}) )?(?<head>[\w.-]{1,64}?))(?<tail>[\w.-]{0,64})` +
    String.raw`(?<closing>\\*["'](?:>>)?)?${COLOUR}(?<separator>[ \t]*(?:=>|:?=|:(?!:))[ \t]*|>|, ?|(?: is| was)?[ \t]+)${COLOUR}`,
  'gi',
);
/**
 * A quote that a comma or a space follows ends the text around the name, as in `"msg":"bad token: ","peer":…`. A string
 * that a colon follows is the next name.
 */
const QUOTED =
  /(?:\[[\s\d,]*|<<|b|Some\()?(?<quote>\\*["'])(?![\s,:}\]])(?<value>(?:[^"\\\n]|\\.){1,4096}?)\k<quote>(?!:)/dy;
const NEXT_ITEM = /\s*,[\s\d,]*(?=\\*["'])/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: a colour ends the value.
const UNQUOTED = /(?!\[masked)\[?(?<value>(?![{[(<])(?:(?![,;&]\w+[=:]|<\/)[^\s"'\\\x1b]){1,4096})(?<![.,;:)\]}])/dy;
/** After a name in quotes, as in JSON. */
const SCALAR = /(?<value>[^\s"'\\,{}[\]]{1,4096})/dy;

const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----(?<body>[\s\S]{0,16384}?)(?=-----|$)/dg;
/** A logger may put its prefix before each line of a key. The last line is short. */
const KEY_LINE = /(?<!\\)(?:[a-zA-Z\d+/]{40,}=*|[a-zA-Z\d+/=]{4,}(?=(?:\s|\\[rn])*$))/g;
const SCHEME = /\b(?<name>Bearer|Basic) +(?<value>[\w+/.~-]{8,}=*)/dg;
/** A run of 20 characters, with the rest of its URL or key. */
const LONG_WORD = /(?<![\w-])[\w-]{20}(?<=(?<start>[\w+/=.:-]*))(?<end>[\w+/=.:-]*)/g;
/** The kinds that the scanner lacks: JSON Web Tokens, and Google's API keys. */
const OTHER_KEY = /\beyJ[\w-]{8,}\.eyJ[\w-]{8,}\.[\w-]*|\bAIza[\w-]{35}/g;

export const findByShape = (text: string, scanner?: KeyScanner): Found[] => [
  ...findKeys(text, scanner),
  ...findNamed(text),
];

/** Finds the secrets that need no name to be recognized. */
export function findKeys(text: string, scanner?: KeyScanner): Found[] {
  const found: Found[] = [];
  for (const match of text.matchAll(PRIVATE_KEY)) {
    const { value: body, index: start } = groupOf(match, 'body');
    for (const { 0: value, index } of body.matchAll(KEY_LINE))
      found.push({ name: 'private-key', value, index: start + index });
  }
  for (const match of text.matchAll(SCHEME)) {
    const token = groupOf(match, 'value');
    if (looksRandom(token.value) || (token.value.endsWith('=') && !isOrdinary(token.value.replaceAll('=', ''))))
      found.push({ ...token, name: groupOf(match, 'name').value });
  }
  const words = Array.from(
    text.matchAll(LONG_WORD),
    ({ 0: matched, index, groups: { start = '', end = '' } = {} }) => ({
      word: start + end,
      index: index + matched.length - start.length - end.length,
    }),
  );
  // Most long words are ids and hashes, and no kind of key is purely hexadecimal.
  const lines = [...new Set(words.map(({ word }) => word).filter((word) => /[g-z]/i.test(word)))].join('\n');
  if (lines === '') return found;
  const others = Array.from(lines.matchAll(OTHER_KEY), ([value]) => ({ name: 'key', value }));
  for (const { name, value } of [...others, ...(scanner?.(lines) ?? [])])
    for (const { word, index } of words)
      if (word.includes(value)) found.push({ name, value, index: index + word.indexOf(value) });
  return found;
}

function findNamed(text: string): Found[] {
  const found: Found[] = [];
  let foundUntil = 0;
  for (const match of text.matchAll(NAMED)) {
    if (match.index < foundUntil) continue;
    const { keyword = '', word = '', head = '', tail = '', closing, separator = '' } = match.groups ?? {};
    const start = match.index + keyword.length - head.length;
    const [name, before] = [head + tail, text.slice(Math.max(0, start - 40), start)];
    const isFlag = name.startsWith('-');
    // A comma only separates the arguments of a command, or the parts of an Erlang tuple.
    if (separator.startsWith(',') && !isFlag && !(closing === undefined && before.endsWith('{'))) continue;
    if (separator === '>' && !before.endsWith('<')) continue;
    const isSentence = !isFlag && !/[=:>,]/.test(separator);
    // The word before `key` tells an API key from a public key, or from a key of a store.
    const fullName = /^keys?$/i.test(name) ? `${word} ${name}` : name;
    const isCertain = isCertainName(fullName);
    for (const { value, index, isQuoted } of valuesAt(
      text,
      match.index + match[0].length,
      closing ? SCALAR : UNQUOTED,
    )) {
      if (!isCertain && !looksRandom(value)) continue;
      const after = text.slice(index + value.length, index + value.length + 2);
      const isWholeLine = /(^|\n|\\n)[ \t-]*$/.test(before) && /^(\r|\n|\\[rn]|$)/.test(after);
      const isAssigned = !isSentence && (isQuoted || isWholeLine || closing !== undefined || !/:\s/.test(separator));
      if (isSentence && !(isCertain && (isQuoted || isWholeLine || looksRandom(value)))) continue;
      if (!isSecretBeside(fullName, value, isAssigned)) continue;
      found.push({ name, value, index });
      foundUntil = index + value.length;
    }
  }
  return found;
}

/** Returns the value that starts at `from`, or the quoted values of a list. */
function valuesAt(text: string, from: number, unquoted: RegExp): (Omit<Found, 'name'> & { isQuoted: boolean })[] {
  const matchAt = (pattern: RegExp, lastIndex: number) => Object.assign(pattern, { lastIndex }).exec(text);
  const quoted = [];
  for (let match = matchAt(QUOTED, from); match !== null;) {
    quoted.push({ ...groupOf(match, 'value'), isQuoted: true });
    const hasNext = text[from] === '[' && matchAt(NEXT_ITEM, QUOTED.lastIndex) !== null;
    match = hasNext ? matchAt(QUOTED, NEXT_ITEM.lastIndex) : null;
  }
  const plain = quoted.length > 0 ? null : matchAt(unquoted, from);
  return plain === null ? quoted : [{ ...groupOf(plain, 'value'), isQuoted: false }];
}

const groupOf = ({ groups, indices }: RegExpExecArray, group: string): Omit<Found, 'name'> => ({
  value: groups?.[group] ?? '',
  index: indices?.groups?.[group]?.[0] ?? 0,
});

/** A number in JSON becomes a string, so that the line can still be parsed. */
export function replaceFound(text: string, found: readonly Found[], maskOf: (name: string) => string): string {
  const numbers = found.some(({ value }) => Number.isFinite(Number(value))) ? jsonNumbersIn(text) : undefined;
  let [result, end] = ['', 0];
  for (const { name, value, index } of found.toSorted((a, b) => a.index - b.index || b.value.length - a.value.length)) {
    const quote = numbers?.has(index) ? '"' : '';
    if (index >= end) result += `${text.slice(end, index)}${quote}${maskOf(name)}${quote}`;
    end = Math.max(end, index + value.length);
  }
  return result + text.slice(end);
}

/** Returns where the numbers start that are outside the strings of a JSON object. */
function jsonNumbersIn(text: string): Set<number> {
  const starts = new Set<number>();
  for (const object of text.matchAll(/\{".*/g))
    for (const { 0: token, index } of object[0].matchAll(/"(?:[^"\\]|\\.)*"?|(?<=[:,[] ?)[\d-]/g))
      if (!token.startsWith('"')) starts.add(object.index + index);
  return starts;
}
