/**
 * Selects the entries of a Kubernetes manifest that configure the system under test. An ambiguous choice is an error,
 * never a guess.
 */
import { extname } from 'node:path';
import { excerpt, UserError } from '../../../../util/errors.ts';
import { isScript } from './manifest-entries.ts';
import type { ManifestEntry } from './server-flags/kubernetes.ts';
import type { ConfigReader } from './start-sources.ts';

export interface EntrySearch extends ConfigReader {
  /** Path of the manifest. */
  readonly path: string;
  /** The text after `#` in `--config`: a comma-separated list of `KEY`, `NAME/KEY` or `NAME`. */
  readonly selector: string | undefined;
}

/** Matches a typical environment variable value, such as `6379` or `yes`. */
const SINGLE_WORD = /^[\w.:/-]*$/;
const MAX_LISTED = 12;

/** Returns the selected entries in merge order. Throws a UserError if none matches or the choice is ambiguous. */
export function chooseEntries(entries: readonly ManifestEntry[], search: EntrySearch): ManifestEntry[] {
  const { path, selector, system } = search;
  if (entries.length === 0) {
    throw new UserError(
      'the manifest has no ConfigMap with keys under data',
      path,
      'pass a manifest with such a ConfigMap',
    );
  }
  if (selector === undefined) return detect(entries, search);
  return selector.split(/,\s*#?/).flatMap((term) => {
    const keys = entries.filter((entry) => term === entry.key || term === entryName(entry));
    if (keys.length > 1) throw ambiguous(keys, path, `several entries of the manifest are named ${term}`);
    if (keys.length === 1) return keys;
    const owned = entries.filter(({ owner }) => owner === term);
    if (owned.length > 0) return detect(owned, search);
    const usable = entries.filter((entry) => relevanceOf(entry, search) !== 'none');
    const known = usable.length > 0 ? `for ${system} it has ${list(usable)}` : `it has ${list(entries)}`;
    throw new UserError('the manifest has no such entry', `#${term}`, known);
  });
}

export const entryName = ({ owner, key }: ManifestEntry): string => `${owner}/${key}`;

function detect(entries: readonly ManifestEntry[], search: EntrySearch): ManifestEntry[] {
  const { path, system } = search;
  const rated = entries.map((entry) => ({ entry, relevance: relevanceOf(entry, search) }));
  const having = (wanted: Relevance) => rated.filter(({ relevance }) => relevance === wanted).map(({ entry }) => entry);
  const found = having('settings').length > 0 ? having('settings') : having('readable');
  const [first] = found;
  if (first === undefined) {
    const hint = `it has ${list(entries)}; add #NAME/KEY to the path to see why one of them is not read`;
    throw new UserError(`the manifest has no configuration of ${system}`, path, hint);
  }
  const merged = search.server?.extensions ?? ['.json'];
  const extensions = merged.includes(extname(first.key)) ? merged : [extname(first.key)];
  const isSibling = (entry: ManifestEntry): boolean =>
    entry.owner === first.owner &&
    extensions.includes(extname(entry.key)) &&
    !isScript(entry) &&
    entry.text.trim() !== '';
  // A mounted ConfigMap is a directory, whose files are merged in name order.
  if (extensions === merged && found.every(isSibling)) {
    return entries.filter(isSibling).sort((a, b) => (a.key < b.key ? -1 : 1));
  }
  // An unparsable file with the same extension may be the intended one with a typo, so it makes the choice ambiguous.
  const unreadable = extname(first.key) === '' ? [] : having('none').filter(isSibling);
  if (found.length + unreadable.length === 1) return found;
  throw ambiguous([...found, ...unreadable], path, `the manifest has several configurations of ${system}`);
}

/**
 * How well an entry fits. `settings`: it configures members. `readable`: the adapter parses it, but it yields no
 * configuration for members.
 */
type Relevance = 'settings' | 'readable' | 'none';

function relevanceOf(entry: ManifestEntry, { read }: EntrySearch): Relevance {
  if (isScript(entry) || SINGLE_WORD.test(entry.text.trim())) return 'none';
  try {
    const { settings = {}, lines } = read(entry.text);
    return Object.keys(settings).length + lines.length > 0 ? 'settings' : 'readable';
  } catch {
    return 'none';
  }
}

export const hasSettings = (entry: ManifestEntry, search: EntrySearch): boolean =>
  relevanceOf(entry, search) === 'settings';

function ambiguous(entries: readonly ManifestEntry[], path: string, what: string): UserError {
  const choices = list(entries, '#');
  return new UserError(what, path, `add one to the path, or several with commas to merge them: ${choices}`);
}

function list(entries: readonly ManifestEntry[], prefix = ''): string {
  const names = entries.slice(0, MAX_LISTED).map((entry) => `${prefix}${excerpt(entryName(entry))}`);
  return entries.length > MAX_LISTED ? `${names.join(', ')} and ${entries.length - MAX_LISTED} more` : names.join(', ');
}
