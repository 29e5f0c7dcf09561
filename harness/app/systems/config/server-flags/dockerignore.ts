/** The patterns of a `.dockerignore`, by the rules of moby/patternmatcher. */
import { posix } from 'node:path';
import type { ServerFiles } from '../../../../../domain/model/systems/command-line.ts';

const WILDCARDS: Readonly<Record<string, string>> = { '**/': '(.*/)?', '**': '.*', '*': '[^/]*', '?': '[^/]' };

const clean = (path: string): string => posix.resolve('/', path).slice(1);

/** A pattern that matches a directory also matches all that is in it. */
function ruleOf(line: string): { readonly excludes: boolean; readonly pattern: RegExp } {
  const source = clean(line.replace(/^!\s*/, '')).replace(
    /\*\*\/?|\[[^\]]+\]|\\.|\W/g,
    (part) => WILDCARDS[part] ?? (part.length > 1 ? part : `\\${part}`),
  );
  return { excludes: !line.startsWith('!'), pattern: new RegExp(`^${source}(/|$)`) };
}

/** Reading an excluded file throws, since the image may have another in its place. The last matching pattern decides. */
export function refusingIgnored(context: ServerFiles, dockerfile: string): ServerFiles {
  const lines = (context.read(`${dockerfile}.dockerignore`) ?? context.read('.dockerignore') ?? '').split('\n');
  const rules = lines.filter((line) => !/^(#|\s*$)/.test(line)).map((line) => ruleOf(line.trim()));
  return {
    ...context,
    read(path) {
      const text = context.read(path);
      if (text !== undefined && rules.findLast(({ pattern }) => pattern.test(clean(path)))?.excludes)
        throw new Error(`it copies ${clean(path)}, which .dockerignore excludes`);
      return text;
    },
  };
}
