/** Passes configuration texts through the system's adapter, and merges the results. */

import type { ConfigTaken } from '../../../../domain/model/system.ts';
import { NOT_FOUND, unresolvedIn, withVariableNames } from '../../../../domain/model/systems/command-line.ts';
import { HARMLESS } from '../../../../domain/model/systems/omitted-keys.ts';
import { excerpt, UserError } from '../../../../util/errors.ts';
import { hasCredential, SECRET } from '../../../adapters/config-rules.ts';
import { withoutTemplates } from './server-flags/variables.ts';
import type { ConfigReader, ConfigSources } from './start-sources.ts';

type Imported = Required<ConfigTaken>;

export function importSources({ label, sources, files, left }: ConfigSources, reader: ConfigReader): Imported {
  const parse = (text: string, name: string): ConfigTaken =>
    readOrReject(name, reader, () => {
      const parsed = reader.read(text, files);
      if (!Array.isArray(parsed?.lines)) throw new Error('the adapter returned no lines');
      return parsed;
    });
  const joined = sources.length > 1 ? reader.server?.join?.(sources.map(({ text }) => text)) : undefined;
  const configs = joined === undefined ? sources.map(({ text, name }) => parse(text, name)) : [parse(joined, label)];
  const lines = configs.flatMap((config) => config.lines);
  // Reparse multiple sources as one file: the later one wins if two set the same key, and keys may depend on each
  // other.
  const whole = configs.length > 1 && lines.length > 0 ? parse(lines.join('\n'), label) : { lines };
  const all: ConfigTaken[] = [...configs, whole];
  const imported = {
    settings: Object.assign({}, ...all.map(({ settings }) => settings)),
    lines: whole.lines,
    left: mergeOmitted([...all, { left }]),
  };
  if (reader.server === undefined) return imported;
  return withoutUnresolved(reader.takesFlags ? withoutCredentials(imported) : imported);
}

/** A harmless reason never hides a caveat. */
export function mergeOmitted(configs: readonly Pick<ConfigTaken, 'left'>[]): Imported['left'] {
  const merged = new Map<string, string>();
  for (const [name, reason] of configs.flatMap(({ left = {} }) => Object.entries(left))) {
    // A misquoted command line makes its flags, and so its passwords, part of a path.
    const key = withVariableNames(reason === NOT_FOUND ? name.replace(/\s+-.*/s, ' ...') : name);
    if (!merged.has(key) || !HARMLESS.includes(reason)) merged.set(key, reason);
  }
  return Object.fromEntries(merged);
}

/** Turns a parser's error into a UserError. */
export function readOrReject<T>(file: string, { hint }: ConfigReader, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof UserError) throw error;
    const message = withVariableNames(error instanceof Error ? error.message : String(error));
    // JSON.parse quotes the text, which may contain a password.
    const why = message.replace(/, (\.{3})?".*"(\.{3})? is not valid JSON$/s, ' is not valid JSON');
    throw new UserError(`the configuration file cannot be read: ${excerpt(why)}`, file, hint);
  }
}

const keyOf = (line: string): string => /\w[\w.-]*/.exec(line)?.[0] ?? '';

/** Adapters pass on the flags that they do not know. */
function withoutCredentials({ settings, lines, left }: Imported): Imported {
  const secrets = Object.fromEntries(lines.filter(hasCredential).map((line) => [keyOf(line), SECRET]));
  return { settings, lines: lines.filter((line) => !hasCredential(line)), left: { ...left, ...secrets } };
}

/** Names the keys whose value is unknown instead of applying them. A native file may be a template too. */
function withoutUnresolved({ settings, lines, left }: Imported): Imported {
  const omitted = { ...left };
  const isResolved = (key: string, value: string): boolean => {
    const references = [...value.matchAll(/\$[{(](\w+)|(?<=^|[\s"=])\$([A-Z_]\w+)/g)].map(
      ([, braced, bare]) => `$${braced ?? bare}`,
    );
    const [name] = [...unresolvedIn(withoutTemplates(value)), ...references];
    if (name !== undefined) omitted[withVariableNames(key)] = `${name} is not resolved`;
    return name === undefined;
  };
  return {
    settings: Object.fromEntries(Object.entries(settings).filter(([key, value]) => isResolved(key, String(value)))),
    lines: lines.filter((line) => isResolved(keyOf(line), line)),
    left: omitted,
  };
}
