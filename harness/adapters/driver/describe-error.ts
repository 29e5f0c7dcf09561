/** Explains to the user why a member does not respond. The hint comes first, because long messages are truncated. */
import { rewordClientError } from '../../../domain/model/recorded/client-error.ts';
import type { Member } from '../../../domain/model/system.ts';
import { quoteOutput } from '../../../util/mask.ts';

/**
 * The systems' errors for missing or wrong credentials, each with what to do. Consul and Serf have tokens, but no
 * users.
 */
const ACCESS_HINTS: readonly (readonly [error: RegExp, hint: string])[] = [
  [/\bNOPERM\b|has no \w+ permission/, 'set HEARSAY_USERNAME to a user with this permission'],
  [/^(consul|serf)\b.*(\b40[13]\b|[Aa]uthentication)/, 'set HEARSAY_PASSWORD'],
  [
    /\bNOAUTH\b|\bWRONGPASS\b|(?:answered|returned) 40[13]\b|[Aa]uthentication|password are incorrect/,
    'set HEARSAY_USERNAME or HEARSAY_PASSWORD',
  ],
];

export const accessHintOf = (message: string): string | undefined =>
  ACCESS_HINTS.find(([error]) => error.test(message))?.[1];

export const errorMessageOf = (error: unknown): string => quoteOutput(unmaskedMessageOf(error));

/** Client libraries and the adapter's RPC keep only the message of a socket error, so the port is read from that. */
export const refusedPortOf = (error: unknown): number | undefined =>
  Number(/ECONNREFUSED \S+:(\d+)/.exec(unmaskedMessageOf(error))?.[1]) || undefined;

function unmaskedMessageOf(error: unknown): string {
  // The cause of a fetch error contains the real reason.
  const { cause = error } = error instanceof Error ? error : {};
  return rewordClientError(cause instanceof Error ? cause.message : String(cause));
}

/**
 * Formats an error thrown by an adapter call. `ifRefused` is the message to show instead if the connection was refused.
 */
export function describeMemberError(error: unknown, { ifRefused }: Pick<Member, 'ifRefused'> = {}): string {
  const message = describeCallError(error);
  const hint = accessHintOf(unmaskedMessageOf(error));
  if (hint !== undefined) return `${hint}: ${message}`;
  return ifRefused !== undefined && /ECONNREFUSED|no connection/.test(message) ? ifRefused : message;
}

/**
 * An error of JavaScript itself arose in the adapter's code, and not in a request. It keeps its name, which says so.
 */
export function describeCallError(error: unknown): string {
  const isOfCode = (error instanceof TypeError || error instanceof SyntaxError) && error.cause === undefined;
  return `${isOfCode ? `${error.name}: ` : ''}${errorMessageOf(error)}`;
}
