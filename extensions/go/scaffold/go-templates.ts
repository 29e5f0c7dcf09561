/** The files that `hearsay new --go` writes, from the templates in go/templates/. */
import { readFileSync } from 'node:fs';
import { isAbsolute, posix } from 'node:path';
import { isPublished } from '../../../domain/model/systems/go-source.ts';
import { stringLiteral } from '../../../harness/cli/scaffold/adapter-template.ts';
import { goPath } from '../services/build/overlay.ts';

const MAX_HELP_LINES = 80;
const MAX_HELP_COLUMNS = 130;

export type GoTemplate = 'protocol.mjs' | 'glue.go' | 'library.go' | 'system.mjs';

export interface TemplateValues {
  readonly name: string;
  /** The value of `--go`. */
  readonly given: string;
  readonly importPath: string;
  /** The program's output for `-h`. */
  readonly help?: string | undefined;
}

export const glueFileOf = (name: string): string => `${name}-glue.go`;

/** The name that `go build` gives to the executable. */
export const executableOf = (importPath: string): string => posix.basename(importPath.replace(/\/v\d+$/, ''));

export function fillTemplate(template: GoTemplate, { name, given, importPath, help = '' }: TemplateValues): string {
  const isPlain = isPublished(given) || isAbsolute(given) || /^\.\.?(\/|$)/.test(given);
  const values: Readonly<Record<string, string>> = {
    name,
    glue: glueFileOf(name),
    import: importPath,
    package: stringLiteral(isPlain ? given : `./${given}`),
    program: stringLiteral(executableOf(importPath)),
    help: helpComment(help),
  };
  const text = readFileSync(goPath('templates', `${template}.in`), 'utf8');
  return text.replace(/\{\{(\w+)\}\}/g, (_, key: string) => values[key] ?? '');
}

/** Returns comment lines to append to another one, or nothing if the output describes no flags. */
export function helpComment(help: string): string {
  // Package flag prints each description on the line after its flag.
  const lines = help
    .replace(/\n {4}\t/g, '  ')
    .split('\n')
    .map((line) => line.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, ' ').trimEnd())
    .filter((line) => line !== '');
  if (!lines.some((line) => /^\s*(--?\[?\w|usage:)/i.test(line))) return '';
  const shown = lines
    .slice(0, MAX_HELP_LINES)
    .map((line) => (line.length > MAX_HELP_COLUMNS ? `${line.slice(0, MAX_HELP_COLUMNS - 3)}...` : line));
  if (lines.length > shown.length) shown.push(`(and ${lines.length - shown.length} more lines)`);
  return ['', ' With -h, the program prints:', ...shown.map((line) => `   ${line}`)]
    .map((line) => `\n  //${line}`)
    .join('');
}
