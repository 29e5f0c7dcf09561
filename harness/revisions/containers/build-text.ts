/** What the commands of a build do on the host, as far as their text shows. The engine's requests cannot tell that. */
import { homedir, tmpdir } from 'node:os';
import { basename } from 'node:path';
import { type BuildLine, MAKEFILE } from '../isolation/build-lines.ts';
import { type NamedPath, namedPaths } from '../isolation/named-paths.ts';
import { realPathOf } from '../paths.ts';
import { isInside } from '../trees.ts';
import { namesIn } from './refusal.ts';

export interface BuildText {
  readonly lines: readonly BuildLine[];
  /** The content of the local settings. */
  readonly settings: string;
}

const isMountSource = ({ line: { text }, word, column }: NamedPath): boolean =>
  /^["']?:["']?[/$]/.test(text.slice(column + word.length)) ||
  /\b(source|src|device)=["']?$/.test(text.slice(0, column));
const isCreated = ({ line: { text }, column }: NamedPath): boolean => /\bmkdir [^;&|]*$/.test(text.slice(0, column));

/** Whether the lines name a path only to mount it. One that neither they nor Compose name is computed, and may be read too. */
export function isOnlyMounted({ lines, settings }: BuildText, path: string, isOfCompose: boolean): boolean {
  const assigned = [...settings.matchAll(/^(?:export )?(\w+) *[:?]?= *["']?([^"'\s]*)/gm)].map(
    ([, name, value = '']) => [name, value.replace(/^~/, homedir())],
  );
  const isGeneral = (each: string): boolean => [tmpdir(), homedir()].some((root) => isInside(realPathOf(root), each));
  const named = namedPaths(lines, { ...Object.fromEntries(assigned), ...process.env }).filter(
    (each) => isInside(each.path, path) || (isInside(path, each.path) && !isGeneral(each.path)),
  );
  return (isOfCompose || named.some(isMountSource)) && named.every((each) => isMountSource(each) || isCreated(each));
}

/** Programs that cannot connect to a port of the host. Any other may, with an address that it has built in. */
const OFFLINE_PROGRAMS = namesIn(String.raw`docker docker-compose podman podman-compose make git go-build cc gcc tsc awk
  basename cat cd chmod cp cut date dirname done echo esac exit export false fi for grep head id install ln ls mkdir mktemp mv
  printf pwd rm sed seq set sleep sort tail tar tee test touch tr true wait \[\[? : [{}]`);
/** Words that precede a command. */
const PREFIX = /^(!|if|then|elif|else|while|until|do|env|exec|sudo|time|(ba)?sh|\.|source|-\w+|\w+=.*)$/;

/** Returns the first word of each command in the shell code of a line. */
function programsIn({ file = '', text, isContinued }: BuildLine): string[] {
  if (/(\.json|go\.(mod|work))$/.test(file)) return [];
  const isRecipe = !MAKEFILE.test(file) || /^\s/.test(text);
  const substituted = [
    ...text.matchAll(MAKEFILE.test(file) ? /\$\(shell ([^)]*)|\$\$\(([^)]*)/g : /\$\(([^)]*)|`([^`]*)`/g),
  ];
  const plain = text
    .replace(/"[^"]*"|'[^']*'|\$\([^)]*\)/g, '?')
    .replace(/\d?>&\d/g, '')
    .replace(/^\s*[@+-]+/, '');
  const commands = isRecipe ? plain.split(/[;&|(]/).slice(Number(isContinued && !/^\s*[;&|]/.test(plain))) : [];
  return [...commands, ...substituted.flatMap((match) => (match[1] ?? match[2] ?? '').split(/[;&|]/))].flatMap(
    (command) =>
      command
        .replace(/\bgo build\b/, 'go-build')
        .split(/[\s)\\]+/)
        .find((word) => word !== '' && !PREFIX.test(word)) ?? [],
  );
}

/** Returns a program that the build runs on the host, and that may connect to a port there. */
export function findNetworkClient({ lines }: BuildText): string | undefined {
  const scripts = new Set(lines.flatMap(({ file }) => (file === undefined ? [] : basename(file))));
  // A line that follows an operator begins a command.
  const joined = lines.map((line, at) =>
    /[;&|]\s*\\$/.test(lines[at - 1]?.text ?? '') ? { ...line, isContinued: false } : line,
  );
  const programs = joined.flatMap(programsIn).map((word) => basename(word));
  const found = programs.find((name) => !OFFLINE_PROGRAMS.test(name) && !scripts.has(name));
  return found?.includes('?') ? 'a computed command' : found;
}
