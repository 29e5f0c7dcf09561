/** Decides which parts of a variable's or setting's value are secret. */
import { attempt } from './attempt.ts';
import { jsonFields, textFields } from './document-fields.ts';

type NamedSecret = readonly [name: string, secret: string];

const SECRET_WORD =
  /(pass(word|wd|phrase)|secret|token|credential|(api|auth|access|secret|private|encryption|master|licen[cs]e)key)s?$|^(keys?|keyring|(require|ssh|db|key|store)?pass|pwd?|pat|(master)?auth|authorization|cookie|creds|encrypt|jwt|webhook|salt|pepper|psk|hmac)$/;
/** A name that ends in one of these describes a secret, and does not hold it. */
const DESCRIPTION =
  /^(file|image|path|dir|sock|name|user(name)?|host|addr(ess)?|type|mode|method|algorithm|format|prefix|version|ttl|timeout|args|opts|flags)$/;
const PUBLIC_NAME = /^(pwd|hearsay key|git config key)$|\b(public|cache|project|partition|routing|sort|step) key$/;
/** Fields that stand beside the password in a document of credentials. */
const LOCATION = /^(port|region|zone|engine|database|(db|host)name)$/;
const PATH = /^(\.{1,2}|~|\/[A-Z]?[a-z_]{2,})\/|^[\w./-]+\.(key|pem|crt|p12|jks|json|ya?ml)$/;
/** The path of a webhook ends in a token, and a key in base64 may begin like a path. */
const RANDOM_END = /\/(?=[^/]*\d)(?=[^/]*[A-Z])[a-zA-Z\d+=]{12,}$/;
/** Values of settings such as TOKEN_BUCKET, TOKEN_REFRESH and PASSWORD_HASH. */
const PARAMETER =
  /^(([\d.]+ ?([mun]?s|min|[mhd%]|[kmg]i?b)?(, ?|\/|$))+[smh]?|(sha|aes)-?\d{3}|argon2i?d?|pbkdf2|ed25519|base64)$/i;
/** A log level is among them, since a mask in its place would hide a member's errors from the comparison of logs. */
const SWITCH =
  /^(true|false|none|null|undefined|(en|dis)abled|optional|required|default|auto|basic|bearer|trace|debug|info|notice|warn(ing)?|error|fatal|panic|critical|severe)$/i;
const PASSWORD_NAME = /(pass(word|wd|phrase|code)|(require|ssh|db|key|store|\w )pass|\bpwd?|\bpin)s?$/;
/** Other names, such as `key`, `auth` and `token_owner`, are as often those of a store's keys, of modes or of ids. */
const CERTAIN_NAME =
  /(\bpass|secret|token|credential|creds|psk|pepper|authorization|masterauth|(api|auth|access|secret|private|encrypt(ion)?|master|licen[cs]e|signing|gossip|shared|hmac|jwt|admin) ?key|(erlang|release|set|secret) ?cookie)s?$/;
/** A template's placeholder, or what a program prints in place of a secret. */
const PLACEHOLDER = /^(\$\{|\$\(|\$[A-Z_]+$|\{\{|%\w|<[\w -]+>$|[*x]+$|\W?(redacted|hidden)\W?$)|\[masked/i;
/** A time, an address or a version. */
const NUMERAL = /^(v|\[?[\da-f]*:[\da-f]*:[\da-f:]+\]?)?[\d.:,/TZ+-]*$/;

/** Group 1 is what precedes the password, and group 2 the password. Over HTTP, a user name alone is a token. */
export const URL_PASSWORD = /(:\/\/(?:[^\s/:"<>\\[]{0,256}:|(?<=https?:\/\/)))([^\s/"<>\\]{1,4096})(?=@)/g;
/** A whole value such as a Go MySQL DSN, or a URL whose password has an unescaped slash. A number there is a port. */
const DSN_PASSWORD = /^(?:([\w+]+:\/\/)[\w.-]*:(?!\d+\/)|[\w.-]+:(?=\S+@(?:tcp|unix)\())([^\s@]+)@/g;
const ASSIGNMENT = /(?<![\w-])([\w-]+)=(?=['"]?([^\s&;'"]+))/g;

const MIN_LENGTH = 4;
const MIN_PART_LENGTH = 12;
const MAX_DEPTH = 3;
/** A shorter text is always ordinary. */
export const MIN_DISTINCT_LENGTH = 6;

const wordsOf = (name: string): string[] =>
  (name.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g) ?? []).map((word) => word.toLowerCase());

export function isNamedLikeSecret(name: string): boolean {
  const words = wordsOf(name);
  if (DESCRIPTION.test(words.at(-1) ?? '') || PUBLIC_NAME.test(words.join(' '))) return false;
  return words.some((word) => SECRET_WORD.test(word));
}

/** Whether hearsay could write the value by itself: as a word such as `valid`, as a number, or within a digest. */
export const isOrdinary = (value: string): boolean =>
  value.length < MIN_DISTINCT_LENGTH ||
  (value.length < MIN_PART_LENGTH && PARAMETER.test(value)) ||
  (value.length < 24 && /^([A-Z]?[a-z]+(([-_ ]|[A-Z][a-z])[a-z]+){0,2}|[\d.:-]+|[\da-f]{6,9}|SIG[A-Z]+)$/.test(value));

/** Whether a text has the mixture of letters and digits that generated keys have, and that words and names lack. */
export function looksRandom(value: string, minLength = 8): boolean {
  if (value.length < minLength || NUMERAL.test(value)) return false;
  return value.split(/[^a-zA-Z\d!#$%&*+?^~]+/).some((run) => {
    const pieces = run.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])|\d+|\W/g)?.length ?? 0;
    return /\d/.test(run) ? run.length >= 8 && pieces >= 3 : run.length >= 16 && pieces > run.length / 3.5;
  });
}

/**
 * Judges a value that stands beside a name in a log or a file, where far more names occur than in the environment.
 * `isAssigned` is false for a sentence such as `invalid token: expired`, in which a plain word is no secret.
 */
export function isSecretBeside(name: string, value: string, isAssigned: boolean): boolean {
  if (value.length < MIN_LENGTH || SWITCH.test(value) || PLACEHOLDER.test(value) || isPath(value)) return false;
  if (isAssigned && /^\d+$/.test(value)) return PASSWORD_NAME.test(wordsOf(name).join(' '));
  if (NUMERAL.test(value) || PARAMETER.test(value) || !/[\p{L}\d]/u.test(value)) return false;
  if (isCertainName(name)) return isAssigned || !isOrdinary(value);
  return isNamedLikeSecret(name) && !isIdName(name) && !value.includes('://') && looksRandom(value, MIN_PART_LENGTH);
}

export function isCertainName(name: string): boolean {
  const words = wordsOf(name).join(' ');
  return CERTAIN_NAME.test(words) || (name !== 'PWD' && PASSWORD_NAME.test(words));
}

export const isIdName = (name: string): boolean =>
  /^(id|uuid|hash|sha|digest|commit|rev(ision)?|ref|tag|version|fingerprint|checksum|integrity|name|image|host)s?$/.test(
    wordsOf(name).at(-1) ?? '',
  ) || wordsOf(name).includes('public');

const isPath = (value: string): boolean => PATH.test(value) && !RANDOM_END.test(value);

/** Returns the secrets in a value, each with the name that stands for it. */
export function secretsIn(name: string, value: string, depth = 0): NamedSecret[] {
  const assigned = [...value.matchAll(ASSIGNMENT)].flatMap(([, key = '', text = '']) => partsOf(key, text));
  const fields = depth < MAX_DEPTH ? (jsonFields(value) ?? textFields(value)) : [];
  const nested = fields.flatMap(([keys, text]) => {
    const key = keys.at(-1) ?? '';
    const holder = isPublicField(key, text) ? undefined : [name, ...keys].find(isNamedLikeSecret);
    return secretsIn(holder ?? key, text, depth + 1);
  });
  const decoded = depth < MAX_DEPTH ? textInBase64(value) : undefined;
  if (decoded !== undefined) nested.push(...secretsIn(name, decoded, depth + 1));
  return [...partsOf(name, value), ...passwordsIn(name, value), ...assigned, ...nested].filter(canBeMasked);
}

/** Documents of credentials are often encoded to fit into one variable, and printed once they are decoded. */
function textInBase64(value: string): string | undefined {
  const bytes = value.length >= MIN_PART_LENGTH ? attempt(() => atob(value)) : undefined;
  return bytes !== undefined && /^[\s -~]+$/.test(bytes) ? bytes.trim() : undefined;
}

/** Returns the passwords of the URLs and connection strings in a value. */
export const passwordsIn = (name: string, value: string): NamedSecret[] =>
  [...value.matchAll(URL_PASSWORD), ...value.matchAll(DSN_PASSWORD)]
    .flatMap(([, , password = '']) => [attempt(() => decodeURIComponent(password)) ?? password, password])
    .map((password): NamedSecret => [name, password])
    .filter(canBeMasked);

const canBeMasked = ([, secret]: NamedSecret): boolean => secret.length >= MIN_LENGTH && !SWITCH.test(secret);

/** The value must be plain too, since a document may map a user's name to a password. */
function isPublicField(key: string, value: string): boolean {
  const last = wordsOf(key).at(-1) ?? '';
  return (DESCRIPTION.test(last) || LOCATION.test(last)) && /^["']?[a-z\d._-]*["']?$/.test(value);
}

/** Returns each line, and the items of a line such as `user:password` or `old,new`. */
function piecesOf(value: string): string[] {
  const lines = value.split(/[\r\n]+|\\n/).map((line) => line.trim());
  const pieces = lines.flatMap((line) => {
    const [[keys = [], text = ''] = []] = textFields(`${line}\n`);
    if (line.length > 1024 || line.startsWith('-----') || keys.some((key) => isPublicField(key, text))) return [];
    const items = line.includes('://') ? [] : line.split(/[\s,;:]+/).filter((item) => !isOrdinary(item));
    return [line, ...items, /^[\w.@-]+:([^\s/]\S*)$/.exec(line)?.[1] ?? ''];
  });
  return pieces.map(unquoted).filter((piece) => /[\p{L}\d]/u.test(piece));
}

/** Returns nothing of a text that is very long, or has several lines. */
const unquoted = (text: string): string => /^[\s"'\\]*(.{0,1024}?)[\s"'\\]*$/.exec(text)?.[1] ?? '';

/** A list, a document or a PEM file is often printed in parts. */
function partsOf(name: string, value: string): NamedSecret[] {
  if (!isNamedLikeSecret(name) || isPath(value)) return [];
  const parts = (value.match(/[^\s",:\\]{1,1024}/g) ?? []).filter(
    (part) => part.length >= MIN_PART_LENGTH && !isOrdinary(part),
  );
  const all = jsonFields(value) === undefined ? [unquoted(value), ...parts, ...piecesOf(value)] : ['', ...parts];
  return all.map((part, at) => [at ? `${name}-${at}` : name, part]);
}
