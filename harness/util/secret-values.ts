/** Decides which parts of a variable's or setting's value are secret. */
import { attempt } from './attempt.ts';

const SECRET_WORD =
  /(pass(word|wd|phrase)|secret|token|credential|(api|auth|access|secret|private|encryption|master|licen[cs]e)key)s?$|^(keys?|keyring|(require|ssh|db|key|store)?pass|pwd?|pat|(master)?auth|authorization|cookie|creds|encrypt|jwt|webhook)$/;
/** A name that ends in one of these describes a secret, and does not hold it. */
const DESCRIPTION =
  /^(file|image|path|dir|sock|name|user(name)?|host|addr(ess)?|type|mode|method|algorithm|format|prefix|version|ttl|timeout|args|opts|flags)$/;
const PUBLIC_NAME = /^(pwd|hearsay key|git config key)$|\b(public|cache|project|partition|routing|sort|step) key$/;
const PATH = /^(\.{1,2}|~|\/[A-Z]?[a-z_]{2,})\/|^[\w./-]+\.(key|pem|crt|p12|jks|json|ya?ml)$/;
/** The path of a webhook ends in a token, and a key in base64 may begin like a path. */
const RANDOM_END = /\/(?=[^/]*\d)(?=[^/]*[A-Z])[a-zA-Z\d+=]{12,}$/;
const SWITCH = /^(true|false|none|null|enabled|disabled|optional|required|default|auto)$/i;

/** Group 1 is what precedes the password, and group 2 the password. Over HTTP, a user name alone is a token. */
export const URL_PASSWORD = /(:\/\/(?:[^\s/:"<>\\[]{0,256}:|(?<=https?:\/\/)))([^\s/"<>\\]{1,4096})(?=@)/g;
/** A whole value such as a Go MySQL DSN, or a URL whose password has an unescaped slash. A number there is a port. */
const DSN_PASSWORD = /^(?:([\w+]+:\/\/)[\w.-]*:(?!\d+\/)|[\w.-]+:(?=\S+@(?:tcp|unix)\())([^\s@]+)@/g;
const ASSIGNMENT = /(?<![\w-])([\w-]+)=(?=['"]?([^\s&;'"]+))/g;

const MIN_LENGTH = 4;
const MIN_PART_LENGTH = 12;

export function isNamedLikeSecret(name: string): boolean {
  const words = (name.match(/[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g) ?? []).map((word) => word.toLowerCase());
  if (DESCRIPTION.test(words.at(-1) ?? '') || PUBLIC_NAME.test(words.join(' '))) return false;
  return words.some((word) => SECRET_WORD.test(word));
}

/** Whether hearsay could write the value by itself: as a word such as `valid`, as a number, or within a digest. */
export const isOrdinary = (value: string): boolean =>
  value.length < 6 ||
  (value.length < 24 && /^([A-Z]?[a-z]+(([-_ ]|[A-Z][a-z])[a-z]+){0,2}|[\d.:-]+|[\da-f]{6,9}|SIG[A-Z]+)$/.test(value));

/** Returns the secrets in a value, each with the name that stands for it. */
export function secretsIn(name: string, value: string): (readonly [name: string, secret: string])[] {
  const passwords = [...value.matchAll(URL_PASSWORD), ...value.matchAll(DSN_PASSWORD)].flatMap(
    ([, , password = '']) => [attempt(() => decodeURIComponent(password)) ?? password, password],
  );
  const assigned = [...value.matchAll(ASSIGNMENT)].flatMap(([, key = '', text = '']) => partsOf(key, text));
  return [...partsOf(name, value), ...passwords.map((password) => [name, password] as const), ...assigned].filter(
    ([, secret]) => secret.length >= MIN_LENGTH && !SWITCH.test(secret),
  );
}

/** A list, a document or a PEM file is often printed in parts. */
function partsOf(name: string, value: string): (readonly [string, string])[] {
  if (!isNamedLikeSecret(name) || (PATH.test(value) && !RANDOM_END.test(value))) return [];
  // With its quotes, a value would match the syntax of the files that it is masked in.
  const whole = /^[\s"'\\]*(.{0,1024}?)[\s"'\\]*$/.exec(value)?.[1] ?? '';
  const parts = (value.match(/[^\s",:\\]{1,1024}/g) ?? []).filter(
    (part) => part.length >= MIN_PART_LENGTH && !isOrdinary(part),
  );
  const isDocument = typeof attempt(() => JSON.parse(whole)) === 'object';
  return [isDocument ? '' : whole, ...parts].map((part, at) => [at ? `${name}-${at}` : name, part]);
}
