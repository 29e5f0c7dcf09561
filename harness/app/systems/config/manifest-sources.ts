/**
 * Finds a system's configuration in a Kubernetes manifest: what its container gets, or else the entries of a ConfigMap.
 */

import { basename } from 'node:path';
import { NOT_FOUND, type ServerFiles } from '../../../../domain/model/systems/command-line.ts';
import { UserError } from '../../../../util/errors.ts';
import { singleQuote } from '../../../../util/shell-quote.ts';
import { chooseEntries, type EntrySearch, entryName, hasSettings } from './choose-manifest-entries.ts';
import { isScript, parseManifest } from './manifest-entries.ts';
import { invocationsInManifest, type ManifestEntry } from './server-flags/kubernetes.ts';
import { filesOfImage, NO_FILES } from './server-flags/server-files.ts';
import { invocationsInFile } from './server-flags/server-flags.ts';
import { type ConfigSources, sourcesOfStarts } from './start-sources.ts';

export function sourcesInManifest(text: string, search: EntrySearch, host: ServerFiles): ConfigSources[] {
  const { path, selector, server, takesFlags } = search;
  const manifest = parseManifest(text, path);
  const { entries } = manifest;
  const files: ServerFiles = {
    ...NO_FILES,
    read(file) {
      const named = entries.filter(({ key }) => key === basename(file));
      return named.length === 1 ? named[0]?.text : filesOfImage(host).read(file);
    },
  };
  const ofEntries = (chosen: readonly ManifestEntry[]): ConfigSources => ({
    label: `${basename(path)}#${chosen.map(entryName).join(',')}`,
    sources: chosen.map((entry) => ({ name: `${basename(path)}#${entryName(entry)}`, text: entry.text })),
    files,
    left: {},
  });
  const containers = server ? sourcesOfStarts(invocationsInManifest(manifest, server, files), path, search) : [];
  const scripts = entries.flatMap((entry) => startsInEntry(entry, search, files));
  const select = (term: string | undefined): ConfigSources[] => {
    const matches = ({ name = '' }: ConfigSources) => term === undefined || [name, ...name.split('/')].includes(term);
    return (containers.some(matches) ? containers : scripts).filter(matches);
  };

  /** Adds the ConfigMap's configuration to a start that seems to get it in a way that cannot be followed. */
  const complete = (start: ConfigSources, chosen?: readonly ManifestEntry[]): ConfigSources => {
    if (!lacksFile(start, entries) || !(chosen || entries.some((entry) => hasSettings(entry, search)))) return start;
    const base = ofEntries(chosen ?? chooseEntries(entries, { ...search, selector: undefined }));
    start.left[start.name ?? ''] = 'assumed to get the ConfigMap unchanged';
    return { ...start, label: base.label, sources: [...base.sources, ...start.sources] };
  };

  const unknown = takesFlags ? selector?.split(/,\s*#?/).find((term) => select(term).length === 0) : undefined;
  if (unknown !== undefined && select(undefined).length > 0) {
    const names = [...containers, ...scripts].map(({ name }) => name).join(', ');
    throw new UserError('the manifest has no such entry', `#${unknown}`, `for ${search.system} it has ${names}`);
  }
  if (takesFlags) return selector?.includes(',') ? merged(selector.split(/,\s*#?/).map(select)) : select(selector);
  if (select(selector).length > 0) return select(selector).map((start) => complete(start));
  const chosen = chooseEntries(entries, search);
  const readers = containers.filter((start) => chosen.every((entry) => reads(start, entry)));
  if (readers.length > 0) return readers;
  const [only, ...others] = containers;
  if (only !== undefined && others.length === 0 && lacksFile(only, entries)) return [complete(only, chosen)];
  const left = Object.fromEntries(containers.map(({ name }) => [name, 'a container that is not selected']));
  return [{ ...ofEntries(chosen), left }];
}

const reads = ({ sources }: ConfigSources, entry: ManifestEntry): boolean =>
  /\S\s|\{/.test(entry.text.trim()) && sources.some(({ text }) => text.startsWith(entry.text));

const lacksFile = (start: ConfigSources, entries: readonly ManifestEntry[]): boolean =>
  (start.sources.length === 0 || Object.values(start.left).includes(NOT_FOUND)) &&
  !entries.some((entry) => reads(start, entry));

/** Merges the starts that several terms select, if each selects one. */
function merged(selected: readonly ConfigSources[][]): ConfigSources[] {
  const starts = selected.flat();
  if (starts[0] === undefined || selected.some(({ length }) => length !== 1)) return [];
  return [
    {
      ...starts[0],
      sources: starts.flatMap(({ sources }) => sources),
      left: Object.assign({}, ...starts.map(({ left }) => left)),
    },
  ];
}

function startsInEntry(entry: ManifestEntry, search: EntrySearch, files: ServerFiles): ConfigSources[] {
  const { server, takesFlags, path } = search;
  const { key, text } = entry;
  if (server === undefined || !(isScript(entry) || (takesFlags && /--\w/.test(text)))) return [];
  // The name of a variable shows whose flags these are.
  const source = /^[A-Z_]+$/.test(key) && text.startsWith('--') ? `${key}=${singleQuote(text)}` : text;
  const starts = invocationsInFile(key, source, server, files).map((start) => ({ ...start, name: entryName(entry) }));
  return sourcesOfStarts(starts, path, search);
}
