/** Finds the text that defines a build: its command, and the scripts, rules and settings that the command reaches. */
import { homedir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { textOf } from '../paths.ts';
import type { Sources } from '../sources.ts';

export interface BuildLine {
  /** Relative to the checkout, or absolute for the user's settings. Undefined for a line of the command. */
  readonly file: string | undefined;
  readonly index: number;
  readonly text: string;
  /** Whether the line before it ends in a backslash. */
  readonly isContinued: boolean;
}

export const MAKEFILE = /(^|\/)((GNU)?makefile|justfile)$|\.mk$/i;

/** A tool, its files, and the lines in them that can name a directory. */
const SETTINGS: readonly (readonly [RegExp, RegExp, RegExp])[] = [
  [/\b(npm|pnpm|yarn|bun)\b/, /(^|\/)package\.json$/, /./],
  [/\btsc\b/, /(^|\/)tsconfig[^/]*\.json$/, /Dir"|File"|"path"/],
  [/\bcargo\b/, /(^|\/)(Cargo\.toml|\.cargo\/config(\.toml)?)$/, /\b(target-dir|build-dir|paths?)\s*=/],
  [/\bgo\b/, /(^|\/)go\.(mod|work)$/, /./],
  [/\bmvn[wd]?\b/, /(^|\/)(pom\.xml|\.mvn\/\w+\.config)$/, /directory>|outputFile>|systemPath>|repo\.local/i],
  [/\bgradlew?\b/, /\.gradle(\.kts)?$/, /(build|destination)Dir|includeBuild/],
  [/\bcmake\b/, /(^|\/)CMake(Lists\.txt|Presets\.json)$/, /OUTPUT_DIRECTORY|binaryDir/],
];

/** A word that is run or included, rather than copied or compiled. */
const SCRIPT =
  /(?<=(?:^|[;&|("]|\b(?:(?:ba|z)?sh|node|python3?|source|exec|include|make)(?: -\S+)* |\. )[ \t@]*)[\w./-]+/gm;
/** These name many directories in which they only look for tools. */
const GENERATED = /(^|\/)(mvnw|gradlew|configure)$|(^|\/)\.yarn\//;

/** `dir` is where the command runs, in the checkout. */
export function buildLines(command: string, dir: string, { trees, names }: Sources): BuildLine[] {
  const own = linesOf(undefined, command);
  const files = [
    ...new Set([...names, 'go.work']),
    ...['config', 'config.toml'].map((name) => join(homedir(), '.cargo', name)),
  ];
  for (let lines = own; ;) {
    const text = lines.map((line) => line.text).join('\n');
    const words = new Set(text.match(/[\w.-]+/g));
    const scripts = new Set(text.match(SCRIPT)?.map((word) => basename(word)));
    const isNear = (file: string): boolean =>
      ['.', relative(trees.old, dir)].includes(dirname(file)) || words.has(basename(dirname(file)));
    const settings = SETTINGS.filter(([tool]) => tool.test(text));
    const runsMake = /\b(g?make|just)\b/.test(text);
    const reached = files.flatMap((file) => {
      const read = (): BuildLine[] => linesOf(file, textOf(resolve(trees.old, file)));
      if (MAKEFILE.test(file)) return runsMake && isNear(file) ? reachedRules(read(), words) : [];
      const [, , wanted] = settings.find(([, pattern]) => pattern.test(file)) ?? [];
      if (wanted === undefined)
        return scripts.has(basename(file)) && isNear(file) && isScript(file, trees.old) ? read() : [];
      if (basename(file) !== 'package.json') return read().filter((line) => wanted.test(line.text));
      return read().filter(
        (line) => words.has(/"(?:pre|post)?([\w.-]+)/.exec(line.text)?.[1] ?? '') || /"(file|link):/.test(line.text),
      );
    });
    if (own.length + reached.length <= lines.length) return lines;
    lines = [...own, ...reached];
  }
}

const isScript = (file: string, root: string): boolean =>
  !GENERATED.test(file) && (/\.(sh|[cm]?js|py)$/.test(file) || textOf(join(root, file)).startsWith('#!'));

export const linesOf = (file: string | undefined, content: string): BuildLine[] =>
  content
    .split('\n')
    .flatMap((text, index, all) =>
      /^\s*(#|\/\/|$)/.test(text) ? [] : { file, index, text, isContinued: all[index - 1]?.endsWith('\\') === true },
    );

/** Leaves out the rules and variables that nothing names, such as `install` and its `PREFIX`. */
function reachedRules(lines: readonly BuildLine[], words: ReadonlySet<string>): BuildLine[] {
  let [isReached, isFirst] = [true, true];
  return lines.filter(({ text }) => {
    if (/^\s/.test(text)) return isReached;
    const variable = /^(\w+)\s*[:?+!]*=/.exec(text)?.[1];
    const targets = /^([^=:]+):(?!:?=)/.exec(text)?.[1]?.trim().split(/\s+/);
    if (variable !== undefined) isReached = words.has(variable);
    else if (targets === undefined) isReached ||= !/^(if|else|endif)/.test(text);
    else if (/^\.[A-Z]/.test(text)) isReached = false;
    else [isReached, isFirst] = [isFirst || targets.some((name) => /[$%/]/.test(name) || words.has(name)), false];
    return isReached;
  });
}
