/** Learns the secrets in the files that a member gets or can read, so that they are masked if it prints them. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { attempt } from '../../util/attempt.ts';
import { type Field, leavesOf, textFields } from '../../util/document-fields.ts';
import { addSecret, addSecretArguments, addSecrets, secretsByShape } from '../../util/mask.ts';
import {
  isCertainName,
  isIdName,
  isNamedLikeSecret,
  isOrdinary,
  isSecretBeside,
  looksRandom,
  passwordsIn,
} from '../../util/secret-values.ts';

export interface Reference {
  /** What the file is called where it is used, such as `--password-file`. */
  readonly name?: string | undefined;
  /** Whether the team keeps it out of its repository, so that any generated value in it is likely to be a secret. */
  readonly isPrivate?: boolean | undefined;
  /** How many files have led to this one. */
  readonly depth?: number | undefined;
}

const MAX_BYTES = 1_000_000;
/** Of a directory that a command names, such as one of Docker's or Kubernetes' secrets. */
const MAX_FILES = 50;
/** Of a file that has nothing but keys, one on each line. */
const MAX_LIST_LENGTH = 50;
const MAX_DEPTH = 2;
const MIN_GENERATED_LENGTH = 20;

const ENVIRONMENT_FILE = /(^|[._-])env(rc)?([._-]|$)/i;
const PROGRAM = /\.([cm]?[jt]sx?|py|rb|go|rs|java|kt|exs?|erl|lua|php|pl)$/i;
/** Lines such as `requirepass VALUE`. */
const DIRECTIVE = /^[ \t]*([a-z][\w.-]*)[ \t]+["']?([^\s"'=:]\S*?)["']?;?[ \t\r]*$/gim;

/** Each member of each cluster names the same files. */
const seen = new Set<string>();
const isNew = (key: string): boolean => seen.size < seen.add(key).size;

/** Also reads the files that the command names. Relative paths count only if it runs in a known `directory`. */
export function addSecretsOfCommand(args: readonly unknown[], directory?: string): void {
  addSecretArguments(args);
  for (const [index, arg] of args.entries()) {
    // A single argument may have spaces.
    if (isAbsolute(String(arg))) addSecretsOfFile(String(arg), { name: String(args[index - 1] ?? '') });
    addNamedFiles(String(arg), directory, 0);
  }
}

function addNamedFiles(text: string, directory: string | undefined, depth: number): void {
  const words = text.match(/[^\s"'`,;()<>|&]+/g) ?? [];
  for (const [index, word] of words.entries()) {
    const [, name = words[index - 1], given = ''] = /^(?:([^=/]+)=)?(?:@|file:)?(.*)$/.exec(word) ?? [];
    const path = given.replace(/^~(?=\/)/, homedir());
    // A file's other words are far more often settings than the names of files.
    const isPath = isAbsolute(path) || (directory !== undefined && (depth === 0 || /\w[./]\w/.test(path)));
    if (isPath) addSecretsOfFile(resolve(directory ?? '', path), { name, depth });
  }
}

/** Ignores a path that is missing, unreadable, large or binary. */
export function addSecretsOfFile(path: string, reference: Reference = {}): void {
  const stats = /^\/(proc|sys|dev)(\/|$)/.test(path) ? undefined : attempt(() => statSync(path));
  if (stats?.isDirectory()) {
    if (!/conf|secret|credential|cert|key/i.test(`${reference.name} ${basename(path)}`)) return;
    const children = (attempt(() => readdirSync(path)) ?? []).slice(0, MAX_FILES).map((child) => join(path, child));
    for (const child of children) if (attempt(() => statSync(child).isFile())) addSecretsOfFile(child, reference);
  } else if (stats?.isFile() && stats.size <= MAX_BYTES) {
    if (!isNew(JSON.stringify([path, stats.size, stats.mtimeMs, reference]))) return;
    addSecretsOfDocument(path, attempt(() => readFileSync(path)) ?? '', reference);
  }
}

export function addSecretsOfDocument(path: string, content: string | Uint8Array, reference: Reference = {}): void {
  const text = typeof content === 'string' ? content.replace(/^\ufeff/, '') : new TextDecoder().decode(content);
  if (text.length > MAX_BYTES || text.includes('\0')) return;
  const { name = '', isPrivate = false, depth = 0 } = reference;
  const isProgram = PROGRAM.test(path);
  const isEnvironment = !isProgram && [basename(path), name].some((each) => ENVIRONMENT_FILE.test(each));
  if (isEnvironment) addSecrets(parseEnv(text));
  // In a program, a value without quotes is an expression, and one of several words a message.
  for (const { name: key, value, index } of secretsByShape(text))
    if (!isProgram || (/["'`\n]/.test(text.charAt(index - 1)) && !isOrdinary(value) && !/\s/.test(value)))
      addSecret(key, value);
  if (isProgram) return;

  // `password_file` describes a setting, but makes the file's content a password.
  const fileNames = [name, basename(path), basename(path).replace(/\.\w+$/, ''), basename(dirname(path))].map((each) =>
    each.replace(/[_.-]?(file|path|dir)\W*$/i, ''),
  );
  const holder = fileNames.find(isCertainName);
  const lines = text.trim().split(/\s*\n\s*/);
  if (lines.length <= MAX_LIST_LENGTH && lines.every((line) => /^[^\s={}<]*[^\s={}<:]=*$/.test(line)))
    for (const line of lines) addValue(holder ?? basename(path), line, false, isPrivate);
  for (const [keys, value] of fieldsOf(path, text, isEnvironment)) {
    const key = keys.at(-1) ?? holder ?? basename(path);
    const isHeld = [holder ?? '', ...keys].some(isCertainName) && !isIdName(key) && looksRandom(value);
    addValue(key, value.trim(), isHeld, isPrivate);
  }
  if (depth < MAX_DEPTH) addNamedFiles(text, isAbsolute(path) ? dirname(path) : undefined, depth + 1);
}

function addValue(name: string, value: string, isHeld: boolean, isPrivate: boolean): void {
  if (isSecretBeside(isHeld ? 'secret' : name, value, true))
    addSecrets({ [isNamedLikeSecret(name) ? name : `${name}-secret`]: value });
  else for (const [, password] of passwordsIn(name, value)) addSecret(name, password);
  if (!isPrivate || isIdName(name)) return;
  const parts = /^[\w+/-]+=*$/.test(value) && !value.startsWith('/') ? [value] : value.split(/[\s/?&=,]/);
  for (const part of parts) if (!/[.:@]/.test(part) && looksRandom(part, MIN_GENERATED_LENGTH)) addSecret(name, part);
}

function fieldsOf(path: string, text: string, isEnvironment: boolean): Field[] {
  if (isEnvironment) return leavesOf(parseEnv(text), []);
  // JSON is YAML too.
  const documents = /\.(ya?ml|json)(\.|$)/i.test(path) || /^\s*\{/.test(text) ? parseAllDocuments(text) : [];
  const parsed = documents.every(({ errors }) => errors.length === 0)
    ? attempt(() =>
        leavesOf(
          documents.map((each) => each.toJS()),
          [],
        ),
      )
    : [];
  if (parsed?.length) return parsed;
  const directives = Array.from(text.matchAll(DIRECTIVE), ([, key = '', value = '']): Field => [[key], value]);
  return [...textFields(`${text}\n`), ...directives].map(([keys, value]) => [
    keys,
    value.replace(/^(["'])(.*)\1,?$/, '$2'),
  ]);
}
