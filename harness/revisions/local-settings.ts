/**
 * The files of a working tree that configure its build on this machine, and that no commit has. Every clone gets them.
 * It must not get the ignored files that a build has written, since those have the working tree's code.
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, utimesSync } from 'node:fs';
import { basename, dirname, extname, join, relative } from 'node:path';
import { attempt } from '../../util/attempt.ts';
import { listFiles, type Repository } from './git.ts';
import { type BuildLine, buildLines, MAKEFILE } from './isolation/build-lines.ts';
import { entriesUpTo, realPathOf, statsOf, textOf } from './paths.ts';
import { contentOf, isSourceCode, repositoriesOf } from './sources.ts';
import type { Trees } from './trees.ts';

export interface LocalSetting {
  /** Relative to the root. */
  readonly name: string;
  /** Whether the build has a rule that would replace it, as `.env: .env.example` does. */
  readonly hasRule: boolean;
  readonly isTracked: boolean;
}

const MAX_BYTES = 1_000_000;
const MAX_DIRECTORY_ENTRIES = 200;

/** By convention, these are never output and never part of a change. */
const LOCAL_NAME =
  /^\.env(rc)?(\.(?!example|sample|template|dist).+)?$|\.local(\.\w+)?$|^local[._](settings\.\w+|\w+)$/i;
const SETTING_NAME =
  /(^|[._-])(env|local|override|config|settings|secrets?|credentials|properties|jks|keystore|p12)([._-]|$)/i;
/** What tools remember of an earlier build. */
const STATE_NAME = /(stamp|cache|buildinfo|-lock)($|[._-])|\.(d|log|pid|lock|map|done|built|sum|sha\d*|md5|hash)$/i;
const OUTPUT_DIRECTORY =
  /^[._]*(bin|build|dist|out|output|target|obj|gen|generated|lib|vendor|node_modules|runs|coverage|tmp|gradle|yarn)$|cache|egg-info$/i;

export const isSettingName = (name: string): boolean => SETTING_NAME.test(name);

const isSmallFile = (path: string): boolean =>
  [statsOf(realPathOf(path))].some((stats) => stats?.isFile() && stats.size <= MAX_BYTES);

export const isSmallText = (path: string): boolean =>
  isSmallFile(path) && attempt(() => !readFileSync(path).includes(0)) === true;

/** Only reads the repository. `command` is its build, which runs in `dir`. */
export async function findLocalSettings(repository: Repository, command: string, dir: string): Promise<LocalSetting[]> {
  const root = repository.cwd;
  const tracked = await listFiles(repository, '--recurse-submodules');
  const lines = buildLines(command, dir, { trees: { working: root, old: root }, names: tracked, changed: [] });
  const files = new LocalFiles(root, tracked, lines);
  const names: string[] = [];
  for (const each of await repositoriesOf(repository)) {
    const list = async (...flags: string[]) =>
      (await listFiles(each, ...flags)).map((name) => join(relative(root, each.cwd), name));
    const others = ['--others', '--exclude-standard'];
    // Git marks the files whose changes it overlooks with S, or with a small letter.
    const overlooked = (await listFiles(each, '-v')).flatMap((entry) => /^[Sa-z] (.*)/s.exec(entry)?.[1] ?? []);
    const uncommitted = [...(await list(...others)), ...overlooked.map((name) => join(relative(root, each.cwd), name))];
    names.push(...uncommitted.filter((name) => !isSourceCode(name) && files.isLocal(name)));
    for (const name of await list(...others, '--ignored', '--directory'))
      names.push(...files.settingsAt(name.replace(/\/$/, '')));
  }
  const settings: LocalSetting[] = [];
  for (const name of [...new Set(names)].sort()) {
    const hasRule = files.isWritten(name);
    if (!hasRule || !(await files.isUnedited(name)))
      settings.push({ name, hasRule, isTracked: tracked.includes(name) });
  }
  return settings;
}

class LocalFiles {
  readonly #root: string;
  readonly #tracked: readonly string[];
  readonly #codeStems: ReadonlySet<string>;
  /** The names of the files and directories that the build's text mentions, and of those that it writes. */
  readonly #named: ReadonlySet<string>;
  readonly #written: ReadonlySet<string>;

  constructor(root: string, tracked: readonly string[], lines: readonly BuildLine[]) {
    const text = lines.map((line) => line.text).join('\n');
    const rules = lines.filter(({ file = '' }) => MAKEFILE.test(file));
    [this.#root, this.#tracked] = [root, tracked];
    this.#codeStems = new Set(tracked.filter(isSourceCode).map(stemOf));
    this.#named = new Set(text.match(/[\w.+-]+/g));
    const targets = rules.flatMap((line) => /^[^\s:=#][^:=]*(?=:(?!:?=))/.exec(line.text) ?? []);
    const operands =
      /(?<=(>|\s-o|--out\w*|\b(touch|tee|mkdir)( -\w+)*)[ =]*["']?)[^\s;&|]+|(?<=\b(cp|mv|install|ln) [^;&|\n]* )[^\s;&|]+(?=\s*([;&|)"]|$))/gm;
    const paths = [...targets, ...(text.match(operands) ?? [])].flatMap((each) => each.split(' '));
    this.#written = new Set(paths.map((path) => basename(path.replace(/["']/g, ''))));
  }

  isWritten(name: string): boolean {
    return this.#written.has(basename(name));
  }

  isLocal(name: string): boolean {
    // A compiler may write a file with such a name beside its source.
    return LOCAL_NAME.test(basename(name)) && !this.#codeStems.has(stemOf(name)) && isSmallText(join(this.#root, name));
  }

  /** Whether it is still a copy of the template beside it, of which the other revision has its own. */
  async isUnedited(name: string): Promise<boolean> {
    const content = await contentOf(join(this.#root, name));
    for (const each of this.#tracked.filter((other) => other !== name && dirname(other) === dirname(name)))
      if (this.#named.has(basename(each)) && (await contentOf(join(this.#root, each))) === content) return true;
    return false;
  }

  /** `name` is an ignored file or directory. */
  settingsAt(name: string): string[] {
    const path = realPathOf(join(this.#root, name));
    if (!statsOf(path)?.isDirectory()) return this.#isSetting(name) ? [name] : [];
    const isOutput = OUTPUT_DIRECTORY.test(basename(name)) || this.isWritten(name);
    const files = (isOutput ? undefined : entriesUpTo(path, MAX_DIRECTORY_ENTRIES))
      ?.filter((each) => !statsOf(each)?.isDirectory())
      .map((each) => join(name, relative(path, each)));
    const isText = (each: string): boolean => isSmallText(join(this.#root, each)) && !isSourceCode(each);
    if (files !== undefined && (isSettingName(basename(name)) || files.every(isText)))
      return files.filter((each) => this.#isSetting(each, isSettingName(basename(name))));
    const children = (attempt(() => readdirSync(path)) ?? []).map((child) => join(name, child));
    return children.filter((each) => (!isOutput || !isSourceCode(each)) && this.isLocal(each));
  }

  #isSetting(name: string, isAmongSettings = false): boolean {
    if (this.isLocal(name)) return true;
    const [base, path] = [basename(name), join(this.#root, name)];
    if (STATE_NAME.test(base) || this.isWritten(name) || !isSmallFile(path)) return false;
    const hasName = isAmongSettings || isSettingName(base);
    if (this.#codeStems.has(stemOf(name)) && (isSourceCode(name) || !isSmallText(path))) return false;
    if (!isSmallText(path)) return hasName && !/\.(o|a|so|class|pyc|jar)$/.test(base);
    const text = textOf(path);
    if (/generated|do not edit/i.test(text.slice(0, 500)) || (!hasName && text.includes(this.#root))) return false;
    const mayBeOutput = isSourceCode(name) || text === '' || text.startsWith('#!');
    return !mayBeOutput || hasName || this.#named.has(base);
  }
}

const stemOf = (name: string): string => name.slice(0, name.length - extname(name).length);

/** A file of the clone's own commit stays, unless git overlooks its changes. Returns the settings that the clone has got. */
export function copyLocalSettings(settings: readonly LocalSetting[], trees: Trees): LocalSetting[] {
  return settings.filter(({ name, isTracked }) => {
    const to = join(trees.old, name);
    if (realPathOf(to) !== to || (statsOf(to) !== undefined && !isTracked)) return false;
    return attempt(() => {
      mkdirSync(dirname(to), { recursive: true });
      cpSync(realPathOf(join(trees.working, name)), to, { preserveTimestamps: true });
      return true;
    });
  });
}

/** Makes the settings that a rule would replace newer than its prerequisites. Call it when the clone is ready. */
export function protectLocalSettings(settings: readonly LocalSetting[], { old }: Trees): void {
  const soon = Date.now() / 1000 + 0.001;
  for (const { name } of settings.filter(({ hasRule }) => hasRule)) utimesSync(join(old, name), soon, soon);
}
