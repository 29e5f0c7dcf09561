/** What `capacity` and `explore` inherit from the top of hearsay.yaml. Its other options describe the runs of scenarios. */
import { UserError } from '../../../model/errors.ts';
import type { Place } from './keys.ts';
import type { Options } from './options.ts';

const KINDS = ['system', 'protocol', 'program'];
const DETAILS = ['binary', 'image', 'config', 'set', 'strict', 'cluster', 'attach', 'dockerHost', 'context'];

/** A section that names a subject of another kind, such as a protocol that models the system, inherits nothing. */
export function inheritedSubject(shared: Options, own: readonly string[]): Options {
  if (KINDS.some((kind) => shared[kind] === undefined && own.includes(kind))) return {};
  // Only systems have a choice of backend here.
  const hasBackend = shared.system !== undefined && shared.cluster !== 'auto';
  const names = [...KINDS, ...DETAILS].filter((name) => name !== 'cluster' || hasBackend);
  return Object.fromEntries(Object.entries(shared).filter(([name]) => names.includes(name)));
}

/** Drops the inherited options that the command lacks, each with a note. Throws a UserError if no subject is left. */
export function usableOptions(all: Options, { command, options: known, label }: Place, path: string) {
  const kinds = KINDS.filter((kind) => known.has(kind));
  if (kinds.every((kind) => all[kind] === undefined)) {
    const given = KINDS.find((kind) => all[kind] !== undefined);
    throw new UserError(`${path}: ${command} needs a ${kinds.join(' or a ')}`, given, `name one ${label}`);
  }
  const isUsable = ([name, value]: [string, unknown]): boolean =>
    known.has(name) && (command !== 'capacity' || name !== 'cluster' || value === 'sim');
  const entries = Object.entries(all);
  return {
    options: Object.fromEntries(entries.filter(isUsable)),
    notes: entries
      .filter((entry) => !isUsable(entry))
      .map(([name, value]) => `${command} ignores ${name}: ${value} in ${path}`),
  };
}
