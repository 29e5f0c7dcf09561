/** What users ask for by name, and hearsay does not do. */
import { UserError } from '../../../util/errors.ts';

const COMPOSE = [
  'hearsay does not start a cluster from a Compose file',
  'start it yourself, and pass --attach PROJECT',
] as const;
const IPV6 = ['hearsay does not support IPv6', 'configure the members for IPv4'] as const;

/** Returns the refusal for an unknown flag, key, backend or file that stands for one of these. `where` is a file's line. */
export function outOfScope(given: string, where?: string): UserError | undefined {
  const isCompose = /^(--)?((docker-?)?compose(-?file)?|services)$|compose[^/]*\.ya?ml$/i.test(given);
  const [what, hint] = isCompose ? COMPOSE : /^(--)?(ipv?6(-?only)?|dual-?stack)$/i.test(given) ? IPV6 : [];
  return what && hint && new UserError(where === undefined ? what : `${where}: ${what}`, given, hint);
}
