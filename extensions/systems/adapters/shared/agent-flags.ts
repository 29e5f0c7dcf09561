/** Helpers that translate a server's flags into its configuration file. */
import { posix } from 'node:path';
import {
  ENTRY_POINT,
  type NativeConfig,
  NOT_FOUND,
  type ServerFiles,
  type ServerStart,
  strayArguments,
} from '../../../../domain/model/systems/command-line.ts';
import { exactNumber, stringifyExact } from '../../../../util/exact-json.ts';

type Kind = 'text' | 'number' | 'boolean' | 'list' | 'map';

/**
 * The flags of each type, separated by spaces, as `FLAG` or `FLAG:KEY`. The default key is the flag with underscores.
 */
export type FlagTable = Readonly<Record<Kind, string>>;

/** Parses as Go's `flag` package does. Returns the values by dotted key. `separator` splits the entries of maps. */
export function parseGoFlags(args: readonly string[], table: FlagTable, separator: string) {
  const known = Object.entries(table).flatMap(([kind, flags]) =>
    flags.split(/\s+/).map((entry) => {
      const [flag = '', key = flag.replaceAll('-', '_')] = entry.split(':');
      return { flag, key, kind };
    }),
  );
  const values: Record<string, unknown> = {};
  const left: Record<string, string> = {};
  const rest = [...args];
  for (let arg = rest.shift(); arg !== undefined; arg = rest.shift()) {
    const [, name, attached] = /^--?([\w-]+)(?:=(.*))?$/s.exec(arg) ?? [];
    const { key, kind } = known.find(({ flag }) => flag === name) ?? {};
    if (key === undefined) {
      Object.assign(left, name === undefined ? strayArguments([arg]) : { [`-${name}`]: 'unknown flag' });
      continue;
    }
    const value = attached ?? (kind === 'boolean' ? 'true' : (rest.shift() ?? ''));
    const [entry, ...parts] = value.split(separator);
    if (kind === 'list') values[key] = [values[key] ?? [], value].flat();
    else if (kind === 'map') values[`${key}.${entry}`] = parts.join(separator);
    else if (kind === 'number' && /^-?(0|[1-9]\d*)$/.test(value)) values[key] = exactNumber(value);
    else if (kind === 'boolean' && /^([01tf]|true|false)$/i.test(value)) values[key] = /^[1t]/i.test(value);
    else values[key] = value;
  }
  return { values, left };
}

/** Returns the JSON file with these dotted keys, or nothing if there are none. */
export function jsonFileOf(values: Readonly<Record<string, unknown>>): string[] {
  const file: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(values)) {
    const [block = '', name] = key.split(/\.(.*)/s);
    file[block] = name === undefined ? value : { ...(file[block] as object), [name]: value };
  }
  return Object.keys(file).length === 0 ? [] : [stringifyExact(file)];
}

/** Reads files, and in name order those of directories. */
export function readPaths(paths: readonly string[], files: ServerFiles, extensions: readonly string[]): NativeConfig {
  const isRead = (name: string): boolean => name === '*' || extensions.includes(posix.extname(name));
  const found = paths
    .flatMap((path) => {
      const names = files.read(path) === undefined ? files.list(path) : undefined;
      return (
        names
          ?.filter(isRead)
          .sort()
          .map((name) => posix.join(path, name)) ?? path
      );
    })
    .map((path) => ({ path, text: files.read(path) }));
  return {
    texts: found.flatMap(({ text }) => (text?.trim() ? text : [])),
    left: Object.fromEntries(found.flatMap(({ path, text }) => (text === undefined ? [[path, NOT_FOUND]] : []))),
  };
}

/**
 * Names the variables from which an image other than the `official` one may make configuration. Bitnami's also have
 * their own defaults.
 */
export function entryPointInputs(
  { image, variables }: ServerStart,
  prefix: RegExp,
  official?: RegExp,
): Record<string, string> {
  if (image === undefined || official?.test(image)) return {};
  const names = [...variables.keys()].filter((name) => prefix.test(name));
  if (image.includes('bitnami')) names.push("Bitnami's defaults and mounted files");
  return Object.fromEntries(names.map((name) => [name, ENTRY_POINT]));
}
