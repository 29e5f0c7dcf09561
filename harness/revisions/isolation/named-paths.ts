/** Finds the absolute paths in the lines of a build, also those that begin with `~` or a variable. */
import { homedir } from 'node:os';
import { isAbsolute, resolve } from 'node:path';
import type { Environment } from '../../../util/environment.ts';
import { realPathOf } from '../paths.ts';
import type { BuildLine } from './build-lines.ts';

export interface NamedPath {
  readonly line: BuildLine;
  /** As it is written, and where in the line. */
  readonly word: string;
  readonly column: number;
  /** Has no symbolic links. */
  readonly path: string;
}

const VARIABLE = /\$(?:\{([\w.]+)(?::-[^}]*)?\}|\((\w+)\)|(\w+))/g;
const WORD = new RegExp(
  String.raw`(?<=")/[^"$;&|]* [^"$;&|]*/[^"$ ]*(?=")|(?<=^|[\s"'=(>,:@]|:-)(?=~/|/[\w.]|\$)(?:${VARIABLE.source}|[\p{L}\d_./~@+-])+`,
  'gu',
);

export function namedPaths(lines: readonly BuildLine[], environment: Environment): NamedPath[] {
  const values: Environment = {
    ...environment,
    'user.home': homedir(),
    PWD: undefined,
    OLDPWD: undefined,
    PATH: undefined,
  };
  const expand = (word: string): string =>
    word
      .replace(/^~/, homedir())
      .replace(VARIABLE, (all, a, b, c) => values[String(a ?? b ?? c).replace(/^env\./, '')] ?? all);
  return lines.flatMap((line) =>
    [...line.text.matchAll(WORD)].flatMap(({ 0: word, index: column }) => {
      const path = expand(word);
      return isAbsolute(path) ? { line, word, column, path: realPathOf(resolve(path)) } : [];
    }),
  );
}

const BEFORE_PROGRAM = /(^|[;&|]|(?<!\w)\()[\s@]*(((ba)?sh|node|python3?|source|exec|then|do|\.) +)*["']?$/;

/** Whether the line runs the path as a program, or reads it as a script. */
export function isRun({ line: { file = '', text, isContinued }, column }: NamedPath): boolean {
  const before = text.slice(0, column);
  const isListed = /^[\s"']*$/.test(before) && (isContinued || file.endsWith('go.work'));
  const isMakeTarget = /^\S*\s*:/.test(text.slice(column));
  return BEFORE_PROGRAM.test(before) && !isListed && !isMakeTarget;
}

/** `content` has the lines that `paths` were found in. */
export function withPaths(content: string, paths: readonly NamedPath[]): string {
  const lines = content.split('\n');
  for (const { line, word, column, path } of [...paths].reverse()) {
    const text = lines[line.index] ?? '';
    lines[line.index] =
      text.slice(0, column) + path + (word.endsWith('/') ? '/' : '') + text.slice(column + word.length);
  }
  return lines.join('\n');
}
