/** Resolves the two ways in which a client reports an observation: as the result of `view()`, and as properties. */
import type { MemberObservation, MemberReader, ViewResult } from '../../domain/model/system.ts';

export const OBSERVATION_DETAILS = ['entries', 'owners', 'incarnations', 'roles', 'serves', 'isReady'] as const;

/** A member may be named `members`, but its status is a string. */
const isObservation = (result: ViewResult): result is MemberObservation =>
  Object.hasOwn(result, 'members') && typeof result.members === 'object' && result.members !== null;

/** The client's properties take precedence, so that a wrapper can override what the client inside it returns. */
export function observationOf(client: MemberReader<ViewResult>, result: ViewResult): MemberObservation {
  const properties = OBSERVATION_DETAILS.map((key) => [key, client[key]]).filter(([, value]) => value !== undefined);
  return { ...(isObservation(result) ? result : { members: result }), ...Object.fromEntries(properties) };
}
