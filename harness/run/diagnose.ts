/** Decides whose stacks and sockets are taken once a run has its verdict. */
import type { CheckContext } from '../../domain/facts/checker.ts';
import { fieldsOf } from '../../domain/facts/data-fields.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';

const MAX_MEMBERS = 6;

/**
 * Those that do not respond come first, then those that a witness names. A member that fails may be only the victim of
 * another, so an invalid run fills the remaining places with the others.
 */
export function membersConcerned(
  running: readonly string[],
  { verdict, properties }: Pick<RunVerdict, 'verdict' | 'properties'>,
  { timeline }: Pick<CheckContext, 'timeline'>,
): string[] {
  const silent = [...timeline.silences.keys()];
  const named = properties
    .flatMap((property) => (property.verdict === 'invalid' && property.witness?.lines) || [])
    .flatMap((line) => [fieldsOf(line).member, fieldsOf(line).subject].map(String));
  const candidates = verdict === 'invalid' ? [...silent, ...named, ...running] : silent;
  return [...new Set(candidates)].filter((name) => running.includes(name)).slice(0, MAX_MEMBERS);
}
