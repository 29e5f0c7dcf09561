/**
 * Resolves the `--config` argument to configuration texts: a file, the files of a directory, or what a server gets from
 * its command line.
 */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';
import { UserError } from '../../../../util/errors.ts';
import { fileError, isDirectory, readText } from '../../execution/files.ts';
import { isManifest } from './manifest-entries.ts';
import { sourcesInManifest } from './manifest-sources.ts';
import { filesBeside, MAX_FILE_BYTES } from './server-flags/server-files.ts';
import { invocationsInFile } from './server-flags/server-flags.ts';
import { type ConfigReader, type ConfigSources, sourcesOfStarts } from './start-sources.ts';

/** Large because a rendered Helm chart includes its custom resource definitions. */
const MAX_MANIFEST_BYTES = 16_000_000;

/** Reads `PATH` or `PATH#SELECTOR`. Returns one result for each start of the server. */
export function readConfigSources(argument: string, reader: ConfigReader): ConfigSources[] {
  const { server, takesFlags } = reader;
  const hashIndex = existsSync(argument) ? -1 : argument.lastIndexOf('#');
  const [path, selector] =
    hashIndex > 0 ? [argument.slice(0, hashIndex), argument.slice(hashIndex + 1)] : [argument, undefined];
  const sources = filesOf(path, server?.extensions).map((name) => ({
    name,
    // Tolerate the non-UTF-8 bytes that old editors wrote into comments.
    text: readText(name, 'the configuration file', { maxBytes: MAX_MANIFEST_BYTES, allowsInvalidUtf8: true }),
  }));
  const text = sources.find(({ name }) => name === path)?.text;
  const directory = text === undefined ? path : dirname(path);
  const host = filesBeside(directory, 'last', path);
  if (text !== undefined && isManifest(text)) return sourcesInManifest(text, { ...reader, path, selector }, host);
  for (const { name, text } of sources) {
    if (text.length > MAX_FILE_BYTES) {
      const what = `the configuration file is larger than ${MAX_FILE_BYTES} bytes`;
      throw new UserError(what, name, 'check that it is the right file');
    }
    if (text.trim() === '') throw new UserError('the configuration file is empty', name, reader.hint);
    if (text.includes('\u0000')) throw new UserError('the configuration file is not text', name, reader.hint);
  }
  const starts = server && text ? sourcesOfStarts(invocationsInFile(path, text, server, host), path, reader) : [];
  if (selector !== undefined) {
    const selected = starts.filter(({ name }) => name === selector);
    if (selected.length > 0) return selected;
    const names = [...new Set(starts.flatMap(({ name }) => (name ? `#${name}` : [])))];
    const hint = names.length > 0 ? `it has ${names.join(', ')}` : `leave out #${selector}`;
    throw new UserError(`the file has no such container of ${reader.system}`, argument, hint);
  }
  const startsPrograms =
    server !== undefined && /^(services:|include:|#! ?\/.*\b(ba|da)?sh\b|\[Service\]|FROM )/m.test(text ?? '');
  if (starts.length > 0 || takesFlags || startsPrograms) return starts;
  return [{ label: basename(path), sources, files: filesBeside(directory, 'first'), left: {} }];
}

/**
 * Lists a directory's files in name order, as Serf and Consul do. Returns `[path]` for a file, or if there are none:
 * that read fails.
 */
function filesOf(path: string, extensions: readonly string[] = ['.json']): string[] {
  try {
    const names = isDirectory(path) ? readdirSync(path).filter((name) => extensions.includes(extname(name))) : [];
    return names.length === 0 ? [path] : names.sort().map((name) => join(path, name));
  } catch (error) {
    throw fileError(error, path, 'the configuration directory', 'check the path');
  }
}
