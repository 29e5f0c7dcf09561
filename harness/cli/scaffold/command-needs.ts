/** Reads from a shell command which programs it runs, and in which directories. It runs nothing. */
import { statSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { readText } from '../../app/execution/files.ts';
import { manifestIn, repositoryRoot } from './project.ts';

export interface CommandNeeds {
  /** The first word of each simple command. */
  readonly programs: readonly string[];
  /** The words of the scripts and makefiles that it runs, any of which may be a program. */
  readonly scriptWords: readonly string[];
  /** Those that it names, the current one, and their parents within the repository. The nearest come first. */
  readonly directories: readonly string[];
}

const TOKEN = /#.*|\d*[<>]+&?\s*[^\s;&|()]+|[;&|()`\n]|(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s;&|()`<>"'])+/g;
/** What may stand before a program: a variable, a keyword, or a wrapper with its flags and duration. */
const PREFIX =
  /^(\w+=.*|[!{}]|if|then|elif|else|fi|while|until|do|done|exec|env|command|time|timeout|nice|sudo|-.*|[\d.]+[smh]?)$/s;
const SHELL = /^((ba|da|z)?sh|source|\.)$/;

/** Returns nothing for a file that is missing or large. */
export function textIn(directory: string, file: string): string {
  const path = resolve(directory, file);
  return (
    attempt(() => statSync(path).isFile() && readText(path, file, { allowsInvalidUtf8: true, maxBytes: 1e6 })) || ''
  );
}

const isInRepository = (path: string): boolean => (path + sep).startsWith(join(repositoryRoot(), sep));
const withParents = (dir: string): string[] =>
  isInRepository(dir) ? [dir, ...(dir === dirname(dir) ? [] : withParents(dirname(dir)))] : [];

function simpleCommands(text: string): string[][] {
  const commands: string[][] = [[]];
  // A substitution is part of a word, and what follows it is no command.
  const flat = text.replace(/\\\r?\n/g, ' ').replace(/\$\([^()]*\)|`[^`]*`/g, '$$_');
  for (const token of flat.match(TOKEN) ?? []) {
    const words = commands.at(-1) ?? [];
    if (/^[;&|()`\n]$/.test(token)) commands.push([]);
    else if (!/^(#|\d*[<>])/.test(token) && (words.length > 0 || !PREFIX.test(token)))
      words.push(token.replace(/(["'])(.*?)\1/gs, '$2'));
  }
  return commands.flatMap((words) => {
    const [program, flag = '', script = ''] = words;
    if (program === undefined) return [];
    return SHELL.test(basename(program)) && /^-\w*c$/.test(flag) ? simpleCommands(script) : [words];
  });
}

/** Returns the package scripts of these names, and those that they name. */
function packageScripts(dir: string, names: readonly string[]): string[] {
  const scripts = Object.entries(manifestIn(dir).scripts ?? {});
  const words = new Set(names);
  for (const word of words)
    for (const [name, text] of scripts)
      if ([word, `pre${word}`, `post${word}`].includes(name))
        for (const each of String(text).split(/[\s;&|]+/)) words.add(each);
  return [...words].flatMap((word) => [word, word.endsWith('.sh') ? textIn(dir, word) : '']);
}

function scriptsOf([program = '', ...args]: readonly string[], dir: string): string[] {
  const name = basename(program);
  if (/^(npm|pnpm|yarn)$/.test(name)) return packageScripts(dir, args);
  if (name === 'make') return ['GNUmakefile', 'makefile', 'Makefile', ...args].map((file) => textIn(dir, file));
  if (SHELL.test(name)) return args.map((file) => textIn(dir, file));
  // A wrapper names the program that it replaces.
  const text = /^(gradle|mvn)w$/.test(name) ? '' : textIn(dir, program);
  const [shebang = ''] = /^#!.*/.exec(text) ?? [];
  return [/sh\b/.test(shebang) || name.endsWith('.sh') ? text : shebang.slice(2)];
}

export function commandNeeds(command: string): CommandNeeds {
  const commands = simpleCommands(command);
  const named = new Set<string>();
  for (const word of commands.flat())
    for (const base of [resolve(), ...named]) {
      const path = resolve(base, word.replace(/^-[\w-]+=/, ''));
      const stats = isInRepository(path) ? attempt(() => statSync(path)) : undefined;
      if (stats !== undefined) named.add(stats.isDirectory() ? path : dirname(path));
    }
  named.add(resolve());
  const scripts = commands.flatMap((words) => [...named].flatMap((dir) => scriptsOf(words, dir)));
  return {
    programs: commands.map(([program = '']) => program),
    scriptWords:
      scripts
        .join('\n')
        .replace(/(^|\s)#.*/g, '')
        .match(/\w[\w.-]*(?![\w./-])/g) ?? [],
    directories: [...new Set([...named].flatMap(withParents))].sort(
      (a, b) => b.split(sep).length - a.split(sep).length,
    ),
  };
}
