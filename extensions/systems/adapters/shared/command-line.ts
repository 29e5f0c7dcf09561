/** Parses the command line, as `ps` shows it, of a process that hearsay did not start. */

import type { Endpoint } from '../../../../domain/model/system.ts';
import { goDurationMs } from '../../../../harness/adapters/config-rules.ts';

/**
 * Returns the value of `--name=value` or `--name value` (one hyphen also works), or undefined if the flag is missing.
 */
export function flagValue(command: string, name: string): string | undefined {
  const escaped = name.replaceAll('.', '\\.');
  return new RegExp(`\\s--?${escaped}(?:=|\\s+)["']?([^\\s"']+)`).exec(command)?.[1];
}

/**
 * Returns the settings whose flags are on the command line. `names` maps flags to settings; durations are converted to
 * ms.
 */
export function flagSettings(command: string, names: Readonly<Record<string, string>>): Endpoint['settings'] {
  const values = Object.entries(names).map(([flag, name]) => [name, goDurationMs(flagValue(command, flag))] as const);
  return Object.fromEntries(values.filter(([, value]) => value !== undefined));
}

/** Parses a listen address, such as `:9093`, `0.0.0.0:9093`, `*:6379` or `[::]:9093`. */
export function parseEndpoint(text: string | undefined): Endpoint {
  const [, host = '', port] = /^(.*?):(\d+)$/.exec(text ?? '') ?? [];
  return { port: port === undefined ? undefined : Number(port), address: specificAddress(host) };
}

/** Returns `text` if it is a specific IPv4 address, and undefined for a wildcard or anything else. */
export function specificAddress(text: string | undefined): string | undefined {
  return /^\d+(\.\d+){3}$/.test(text ?? '') && text !== '0.0.0.0' ? text : undefined;
}
