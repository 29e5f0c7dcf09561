/**
 * HEARSAY_PROTOCOLS lists the files of custom protocols. Users set it for a command; hearsay sets it for the processes
 * it starts.
 */
import { delimiter } from 'node:path';

export const PROTOCOLS_VARIABLE = 'HEARSAY_PROTOCOLS';

export function protocolFilesIn(environment: Readonly<Record<string, string | undefined>>): string[] {
  return (environment[PROTOCOLS_VARIABLE] ?? '').split(delimiter).filter((file) => file !== '');
}

export function protocolsVariable(files: readonly string[]): { readonly [PROTOCOLS_VARIABLE]: string } {
  return { [PROTOCOLS_VARIABLE]: files.join(delimiter) };
}
