/**
 * Makes a clone that borrows the objects of the user's repository, and writes nothing into that. `git clone --shared`
 * would do so only for a complete repository, and without its remotes, credentials and filters.
 */
import { appendFileSync, cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type GitPlace, git, type Repository } from './git.ts';

/** Files of the git directory that say which commits there are, and how a checkout looks or is decrypted. */
const COPIED_FILES = ['shallow', 'info/attributes', 'info/exclude', 'info/sparse-checkout', 'git-crypt', 'crypt'];
const COPIED_REFS = ['heads', 'tags', 'remotes', 'notes', 'replace'].map((name) => `refs/${name}`);

/** Settings that describe the original's files, or would run or write something there. */
const OWN_SETTINGS =
  /^((core|extensions|include|includeif|index|hook|gc|maintenance)\.|lfs\.storage$|submodule\.recurse$)/;
const SHARED_CORE_SETTINGS =
  /^core\.(autocrlf|eol|abbrev|sshcommand|askpass|gitproxy|attributesfile|excludesfile|sparsecheckout(cone)?)$/;

/** `clone.cwd` must be missing or empty. The clone has no HEAD yet. */
export async function cloneShared(source: Repository, clone: GitPlace): Promise<void> {
  const gitDir = join(clone.cwd, '.git');
  const paths = ['objects', ...COPIED_FILES].flatMap((name) => ['--git-path', name]);
  const [format = '', common = '', ...found] = (
    await git(source, 'rev-parse', '--show-object-format', '--git-common-dir', ...paths)
  ).split('\n');
  const [objects = '', ...files] = found.map((path) => resolve(source.cwd, path));
  mkdirSync(clone.cwd, { recursive: true });
  const formats = { GIT_DEFAULT_HASH: format, GIT_DEFAULT_REF_FORMAT: 'files' };
  await git({ ...clone, variables: { ...clone.variables, ...formats } }, 'init', '--quiet', '--template=');
  for (const name of ['info', 'hooks', 'objects/info']) mkdirSync(join(gitDir, name), { recursive: true });
  for (const [index, file] of files.entries())
    if (existsSync(file)) cpSync(file, join(gitDir, COPIED_FILES[index] ?? ''), { recursive: true, dereference: true });
  const settings = await settingsOf(source);
  const lfs = lfsAlternate(settings, resolve(source.cwd, common), gitDir);
  writeFileSync(join(gitDir, 'objects/info/alternates'), `${[objects, ...source.alternates, ...lfs].join('\n')}\n`);
  const refs = await git(source, 'for-each-ref', '--format=%(objectname) %(refname)', ...COPIED_REFS);
  if (refs !== '') writeFileSync(join(gitDir, 'packed-refs'), `${refs}\n`);
  const known = new Set(await settingsOf(clone));
  const missing = settings.filter((entry) => !known.has(entry)).flatMap((entry) => forClone(entry, source.cwd));
  // The build may run git too.
  if (settingIn('core.hookspath', [...known]) !== undefined) missing.push(`core.hookspath\n${join(gitDir, 'hooks')}`);
  appendFileSync(join(gitDir, 'config'), missing.map(configText).join(''));
}

/** Resolves to entries of the form `KEY\nVALUE`, from all scopes and includes. */
async function settingsOf(place: GitPlace): Promise<string[]> {
  return (await git(place, 'config', '--list', '-z')).split('\0').filter(Boolean);
}

const settingIn = (key: string, entries: readonly string[]): string | undefined =>
  entries.findLast((entry) => entry.startsWith(`${key}\n`))?.slice(key.length + 1);

function split(entry: string): [key: string, value: string] {
  const [key = '', ...lines] = entry.split('\n');
  return [key, lines.length === 0 ? 'true' : lines.join('\n')];
}

function forClone(entry: string, root: string): string[] {
  const [key, value] = split(entry);
  if (key === 'extensions.partialclone') return [`remote.${value}.promisor\ntrue`];
  if (OWN_SETTINGS.test(key) && !SHARED_CORE_SETTINGS.test(key)) return [];
  const isRelativeUrl = /^remote\..*\.(push)?url$/.test(key) && /^\.\.?(\/|$)/.test(value);
  return [isRelativeUrl ? `${key}\n${resolve(root, value)}` : entry];
}

/** git-config(1), "Syntax". */
function configText(entry: string): string {
  const quote = (text: string): string => `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;
  const [key, value] = split(entry);
  const [section, ...middle] = key.split('.');
  const name = middle.pop();
  return `[${section}${middle.length > 0 ? ` ${quote(middle.join('.'))}` : ''}]\n\t${name} = ${quote(value)}\n`;
}

/**
 * Git LFS looks for its files in `lfs` beside each alternate. If the user keeps them elsewhere, returns an empty
 * alternate with a link there.
 */
function lfsAlternate(settings: readonly string[], commonDir: string, gitDir: string): string[] {
  const storage = settingIn('lfs.storage', settings);
  if (storage === undefined) return [];
  const alternate = join(gitDir, 'lfs-source', 'objects');
  mkdirSync(alternate, { recursive: true });
  symlinkSync(resolve(commonDir, storage), join(dirname(alternate), 'lfs'));
  return [alternate];
}
