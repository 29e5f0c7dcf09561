/**
 * Replaces the secrets that this thread knows with `[masked:NAME]`. Mask foreign text where it enters, and never a
 * serialized result, whose keys, numbers or markup a secret may equal. A secret that is an ordinary word or number is
 * masked only where hearsay quotes another program, and in its own setting. Such a quote also loses what merely has the
 * shape of a secret.
 */
import { type Found, findByShape, findKeys, type KeyScanner, replaceFound } from './secret-shapes.ts';
import { isOrdinary, secretsIn, URL_PASSWORD } from './secret-values.ts';

/** `given`: data, a command or a message, whose words matter. `quoted`: nothing but another program's output. */
type Origin = 'given' | 'quoted';

interface Secret {
  readonly name: string;
  isOrdinary: boolean;
  /** The settings that have it as their value. */
  readonly settings: Set<string>;
}

type Finder = (text: string) => Found[];

interface Known {
  readonly secrets: Map<string, Secret>;
  readonly seen: Set<string>;
  /** The latest text of `keepReadable`, for the secrets that are learnt during a run. */
  readable?: string;
  scanner?: KeyScanner;
  finders: Partial<Record<Origin, Finder>>;
}

/** Global, because the executable and the program that it loads are separate bundles. */
const shared = globalThis as { hearsaySecrets?: Known };

function known(): Known {
  if (shared.hearsaySecrets === undefined) {
    shared.hearsaySecrets = { secrets: new Map(), seen: new Set(), finders: {} };
    addSecrets(globalThis.process?.env ?? {});
  }
  return shared.hearsaySecrets;
}

const MASKED = /\[masked(?::[\w-]+)?\]/;

export const isMasked = (value: unknown): value is string => typeof value === 'string' && MASKED.test(value);

/** The scanner is large, so members do without it. Their output passes through the controller. */
export function useKeyScanner(scanner: KeyScanner): void {
  known().scanner = scanner;
}

/** Learns the secrets among named values. `setting` is the key of the setting that they are values of. */
export function addSecrets(values: object, setting?: string): void {
  const all = known();
  for (const [key, value] of Object.entries(values)) {
    if (typeof value !== 'string' || isMasked(value)) continue;
    if (all.seen.size === all.seen.add(`${setting} ${key} ${value}`).size) continue;
    for (const [name, text] of secretsIn(key, value)) addSecret(name, text, setting);
    for (const found of findKeys(value, all.scanner)) addSecret(key, found.value, setting);
  }
}

/** Learns a value that the caller has found to be a secret. */
export function addSecret(name: string, value: string, setting?: string): void {
  const all = known();
  const secret = all.secrets.get(value) ?? { name: labelOf(name), isOrdinary: isOrdinary(value), settings: new Set() };
  if (all.readable?.includes(value)) secret.isOrdinary = true;
  if (setting !== undefined) secret.settings.add(setting);
  all.secrets.set(value, secret);
  all.finders = {};
}

const labelOf = (name: string): string => name.replace(/^-+|[^\w-]/g, '');

/** Returns what has the shape of a secret in a text. */
export const secretsByShape = (text: string) => findByShape(text, known().scanner);

/** Learns the secrets in a command's arguments, or in a shell command: `--token=VALUE`, `--token VALUE` and URLs. */
export function addSecretArguments(args: readonly unknown[]): void {
  for (const [index, arg] of args.entries()) {
    const flag = String(args[index - 1]);
    addSecrets({ [/^-[\w.-]+$/.test(flag) && !String(arg).startsWith('-') ? flag : 'argument']: arg });
    const words = String(arg).match(/(?:"[^"]*"|'[^']*'|[^\s"';&|])+/g) ?? [];
    // A variable has its own name.
    if (words.length > 1) addSecretArguments(words.map((word) => (/^"?\$/.test(word) ? '' : word)));
  }
}

/** Results cannot be read without such text as a member's name, so a secret that occurs in it counts as ordinary. */
export function keepReadable(text: string): void {
  const all = known();
  all.readable = text;
  for (const [value, secret] of all.secrets) {
    if (secret.isOrdinary || !text.includes(value)) continue;
    secret.isOrdinary = true;
    all.finders = {};
  }
}

/** Masking twice changes nothing. */
export const mask = (text: string): string => maskAs(text, 'given');

/** All secrets are sought in the same text, since one mask could hide the name or the part that gives away another. */
function maskAs(given: string, origin: Origin): string {
  const { secrets, finders } = known();
  const text = given.includes('://') ? given.replace(URL_PASSWORD, '$1[masked]') : given;
  finders[origin] ??= createFinder(secrets, origin);
  const found = finders[origin](text);
  return withMasks(text, origin === 'quoted' ? found.concat(secretsByShape(text)) : found);
}

const withMasks = (text: string, found: readonly Found[]): string =>
  found.length === 0 ? text : replaceFound(text, found, (name) => `[masked:${labelOf(name)}]`);

/** Masks another program's text before it cuts it, since half a secret would not be recognized. */
export const quoteOutput = (text: string, maxLength?: number): string => maskAs(text, 'quoted').slice(0, maxLength);

export function maskSetting(key: string, value: unknown): string {
  if (typeof value !== 'string') return String(value);
  const ofSetting = [...known().secrets].filter(([, { settings }]) => settings.has(key));
  const text = mask(value);
  return withMasks(text, createFinder(new Map(ofSetting), 'quoted')(text));
}

/** Of a secret that another program has cut short, this many characters are recognized. */
const PREFIX_LENGTH = 12;

/**
 * A gate learns the keys of every cluster, and a history has millions of short texts. No escaping changes letters and
 * digits, so one search for such a part of each secret rules out most texts, and only the patterns of those that occur
 * are compiled.
 */
function createFinder(secrets: Known['secrets'], origin: Origin): Finder {
  const rules = [...secrets].map(([value, secret]) => ruleFor(secret, value, () => patternsOf(value, secret, origin)));
  for (const [value, secret] of origin === 'quoted' ? secrets : []) {
    for (const encoded of value.length >= 8 ? inBase64(value) : [])
      rules.push(ruleFor(secret, encoded, () => [anyEscaping(encoded)]));
    const prefix = value.slice(0, PREFIX_LENGTH);
    if (value !== prefix && !isOrdinary(prefix) && /^\w[\w+/-]+$/.test(prefix))
      rules.push(ruleFor(secret, prefix, () => [`${anyEscaping(prefix)}[\\w+/=-]*`]));
  }
  if (rules.length === 0) return () => [];
  const anchors = new RegExp([...new Set(rules.map(({ anchor }) => anchor))].join('|'));
  return (text) =>
    anchors.test(text) ? rules.flatMap(({ anchor, find }) => (text.includes(anchor) ? find(text) : [])) : [];
}

/** Each of the patterns matches only where the letters and digits of `part` occur. */
function ruleFor({ name }: Secret, part: string, sources: () => string[]): { anchor: string; find: Finder } {
  const [longestRun = ''] = part.split(/[^a-zA-Z\d]/).sort((a, b) => b.length - a.length);
  let patterns: RegExp[] | undefined;
  const find: Finder = (text) => {
    patterns ??= sources().map((source) => new RegExp(String.raw`${source}(?<!\[masked(?::[\w-]*)?)`, 'g'));
    return patterns.flatMap((pattern) =>
      Array.from(text.matchAll(pattern), ({ 0: value, index }) => ({ name, value, index })),
    );
  };
  return { anchor: longestRun.slice(0, PREFIX_LENGTH), find };
}

function patternsOf(value: string, secret: Secret, origin: Origin): string[] {
  const source = anyEscaping(value);
  if (!secret.isOrdinary) return [source];
  const after = (before: string): string => String.raw`${source}(?![a-zA-Z\d])(?<=${before}${source})`;
  // A word within a name, as in `org.redis.Client` or `rabbit@n1`, is not the password, and a mask would give that away.
  const alone = String.raw`(?![._/-][a-zA-Z\d])(?<![a-zA-Z\d][._/-]${source})(?!(?<!:${source})@\w)`;
  if (origin === 'quoted') return [after(String.raw`(?:^|[^a-zA-Z\d]|\\[nrt]|\s-\w|\x1b\[[\d;]*m)`) + alone];
  const separator = String.raw`(?:\\*": ?\\*"|=|: )`;
  return [...secret.settings].map((key) => after(`${anyEscaping(key)}${separator}`));
}

/** Matches a text as it is, and as JSON, HTML, Markdown, a URL, a shell or wrapping would write it. */
function anyEscaping(text: string): string {
  return text.replace(/\\+|\s+|[^a-zA-Z\d]/gu, (found, at: number) => {
    if (found.startsWith('\\')) return String.raw`(?:\\|%5[Cc])+`;
    if (found.trim() === '') return String.raw`(?:[\s+]|%20|\\t)+`;
    const units = found.split('').map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
    const percent = [...new TextEncoder().encode(found)].map((byte) => `%${byte.toString(16)}`).join('');
    const forms = [units.join(''), `\\${units.join('\\')}`, percent, percent.toUpperCase(), '&#?\\w+;'];
    // A backslash before the first character may belong to an escape that precedes it.
    const form = `(?:${at === 0 ? '' : '\\\\{0,3}'}(?:${forms.join('|')}))`;
    return found === "'" ? `${form}{1,3}` : form;
  });
}

/** Returns the characters that depend only on the value, for each of its three alignments within an encoded text. */
function inBase64(value: string): string[] {
  const bytes = String.fromCharCode(...new TextEncoder().encode(value));
  return [0, 1, 2].map((skip) => btoa(bytes.slice(skip)).slice(0, Math.floor(((bytes.length - skip) * 4) / 3)));
}
