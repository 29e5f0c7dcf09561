/** Passwords, ACL users and renamed commands of Redis members that hearsay starts. */
import { createHash } from 'node:crypto';
import type { Directive } from './redis-includes.ts';
import { canonicalName, quoteArgument, type RedisConf } from './redis-syntax.ts';

/** The user that hearsay adds for its own clients. Its password is no secret. */
export const ADMIN = { username: 'hearsay-admin', password: 'hearsay' } as const;

/** In the order of their numbering, so that the two files of an upgrade agree on the password of replicas. */
export const PASSWORD_DIRECTIVES = ['masterauth', 'requirepass'];

/** The rules of ACL SETUSER that hold no password. Parentheses enclose a selector. */
const RULE =
  /^\(?([-+~&%].*|db=.*|on|off|no(pass|commands)|(all|reset)(keys|channels|commands|dbs)|reset(pass)?|clearselectors|(skip-)?sanitize-payload)?\)?$/i;

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');

/** Numbers a file's passwords, so that exactly those that were equal stay equal. */
export class PasswordReplacer {
  readonly #byHash = new Map<string, string>();

  constructor(directives: readonly Directive[]) {
    for (const wanted of PASSWORD_DIRECTIVES)
      this.replace(directives.findLast(({ name }) => canonicalName(name) === wanted)?.args.join(' ') ?? '');
  }

  replace(password: string): string {
    return password === '' ? '' : this.#replaceHash(sha256(password));
  }

  /** Returns the arguments of a `user` line, or undefined if one is unknown, and so could be part of a password. */
  replaceInUser([name = '', ...rules]: readonly string[]): string | undefined {
    const isKnown = (rule: string): boolean => /^[<>#!]/.test(rule) || rule.split(' ').every((part) => RULE.test(part));
    if (!rules.every(isKnown)) return undefined;
    const replaced = rules.map((rule) => {
      if (/^[<>]/.test(rule)) return rule[0] + this.replace(rule.slice(1));
      return /^[#!]/.test(rule) ? (rule[0] === '#' ? '>' : '<') + this.#replaceHash(rule.slice(1)) : rule;
    });
    return [name, ...replaced].map(quoteArgument).join(' ');
  }

  #replaceHash(hash: string): string {
    const password = this.#byHash.get(hash) ?? `password-${this.#byHash.size + 1}`;
    this.#byHash.set(hash, password);
    return password;
  }
}

export const hasAuthentication = (conf: RedisConf): boolean =>
  [...PASSWORD_DIRECTIVES, 'user'].some((name) => conf.get(name));

const rulesOf = (conf: RedisConf, user: string) => conf.all('user').findLast(([name]) => name === user);

/** Whether a connection needs no password. Rules for the default user override `requirepass`. */
export function isDefaultUserOpen(conf: RedisConf): boolean {
  const rules = rulesOf(conf, 'default');
  if (rules === undefined) return !conf.get('requirepass');
  const last = (kind: RegExp) => rules.findLast((rule) => kind.test(rule))?.toLowerCase();
  return last(/^(on|off|reset)$/i) === 'on' && last(/^(>.*|nopass|reset(pass)?)$/i) === 'nopass';
}

/**
 * Returns the directive without which replicas cannot log in, if the file lacks one. Production may pass it on the
 * command line, so hearsay lets replicas use its own user, with a caveat. Credentials that are complete but wrong are
 * left for Redis to reject.
 */
export function missingCredential(conf: RedisConf): 'masterauth' | 'requirepass' | 'user' | undefined {
  const isOpen = isDefaultUserOpen(conf);
  if (!conf.get('masterauth')) return isOpen ? undefined : 'masterauth';
  const user = conf.get('masteruser');
  if (!user) return isOpen && rulesOf(conf, 'default') === undefined ? 'requirepass' : undefined;
  return user === 'default' || rulesOf(conf, user) !== undefined ? undefined : 'user';
}

/**
 * The commands that hearsay sends. If a file disables one, it is renamed instead, which hides it from members and other
 * clients too.
 */
const OWN_COMMANDS = ['acl', 'cluster', 'config', 'del', 'get', 'info', 'ping', 'publish', 'set'];

/** Returns the new name of a renamed command. The name in the file is as secret as a password. */
export function renamedCommand(command: string, newName: string): string {
  const name = command.toLowerCase();
  if (newName.toLowerCase() === name) return name;
  return newName === '' && !OWN_COMMANDS.includes(name) ? '' : `renamed-${name}`;
}
