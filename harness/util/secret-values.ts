/** Decides which parts of a variable's or setting's value are secret. */
import { attempt } from './attempt.ts';
import { jsonFields, textFields } from './document-fields.ts';

const SECRET_WORD =
  /(pass(word|wd|phrase)|secret|token|credential|(api|auth|access|secret|private|encryption|master|licen[cs]e)key)s?$|^(keys?|keyring|(require|ssh|db|key|store)?pass|pwd?|pat|(master)?auth|authorization|cookie|creds|encrypt|jwt|webhook)$/;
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
const SWITCH = /^(true|false|none|null|enabled|disabled|optional|required|default|auto)$/i;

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

/** Returns the secrets in a value, each with the name that stands for it. */
export function secretsIn(name: string, value: string, depth = 0): (readonly [name: string, secret: string])[] {
  const passwords = [...value.matchAll(URL_PASSWORD), ...value.matchAll(DSN_PASSWORD)].flatMap(
    ([, , password = '']) => [attempt(() => decodeURIComponent(password)) ?? password, password],
  );
  const assigned = [...value.matchAll(ASSIGNMENT)].flatMap(([, key = '', text = '']) => partsOf(key, text));
  const fields = depth < MAX_DEPTH ? (jsonFields(value) ?? textFields(value)) : [];
  const nested = fields.flatMap(([keys, text]) => {
    const key = keys.at(-1) ?? '';
    const holder = isPublicField(key, text) ? undefined : [name, ...keys].find(isNamedLikeSecret);
    return secretsIn(holder ?? key, text, depth + 1);
  });
  return [
    ...partsOf(name, value),
    ...passwords.map((password) => [name, password] as const),
    ...assigned,
    ...nested,
  ].filter(([, secret]) => secret.length >= MIN_LENGTH && !SWITCH.test(secret));
}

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
    if (line.length > 1024 || keys.some((key) => isPublicField(key, text))) return [];
    const items = line.includes('://') ? [] : line.split(/[\s,;:]+/).filter((item) => !isOrdinary(item));
    return [line, ...items, /^[\w.@-]+:([^\s/]\S*)$/.exec(line)?.[1] ?? ''];
  });
  return pieces.map(unquoted).filter((piece) => /[\p{L}\d]/u.test(piece));
}

/** Returns nothing of a text that is very long, or has several lines. */
const unquoted = (text: string): string => /^[\s"'\\]*(.{0,1024}?)[\s"'\\]*$/.exec(text)?.[1] ?? '';

/** A list, a document or a PEM file is often printed in parts. */
function partsOf(name: string, value: string): (readonly [string, string])[] {
  if (!isNamedLikeSecret(name) || (PATH.test(value) && !RANDOM_END.test(value))) return [];
  const parts = (value.match(/[^\s",:\\]{1,1024}/g) ?? []).filter(
    (part) => part.length >= MIN_PART_LENGTH && !isOrdinary(part),
  );
  const all = jsonFields(value) === undefined ? [unquoted(value), ...parts, ...piecesOf(value)] : ['', ...parts];
  return all.map((part, at) => [at ? `${name}-${at}` : name, part]);
}
