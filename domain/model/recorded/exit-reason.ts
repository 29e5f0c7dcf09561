/**
 * Why a member's process ended. Histories store it as text (`MemberLine.reason`); only this module knows that encoding.
 */

export interface ExitReason {
  /** The cluster had not told the process to end. */
  readonly isUnexpected?: boolean;
  /**
   * `timeout`: hearsay ended it for missing a deadline; `deadlock`: for a cycle of lock waits; `busy-loop`: for
   * retrying a failing system call without back-off. `downed`: its own system ended it, as a split brain resolver does.
   * `disk`: it exited on purpose after a fault had made a file operation fail.
   */
  readonly cause?: 'timeout' | 'deadlock' | 'busy-loop' | 'downed' | 'disk' | undefined;
  /** For `timeout`, the request that timed out; for `downed`, the line of the member's log. */
  readonly detail: string;
}

// Part of the history format: rewording these changes the verdicts of stored runs.
const UNEXPECTED = 'unexpected: ';
const PREFIXES = {
  timeout: 'it did not answer ',
  deadlock: 'deadlock: ',
  downed: 'ended by its own cluster: ',
  'busy-loop': 'busy loop: ',
  disk: 'exited after a disk error: ',
};

export function formatExitReason({ isUnexpected, cause, detail }: ExitReason): string {
  return `${isUnexpected ? UNEXPECTED : ''}${cause === undefined ? '' : PREFIXES[cause]}${detail}`;
}

export function parseExitReason(text = ''): ExitReason {
  const isUnexpected = text.startsWith(UNEXPECTED);
  const rest = isUnexpected ? text.slice(UNEXPECTED.length) : text;
  const cause = (['timeout', 'deadlock', 'busy-loop', 'downed', 'disk'] as const).find((each) =>
    rest.startsWith(PREFIXES[each]),
  );
  return { isUnexpected, cause, detail: cause === undefined ? rest : rest.slice(PREFIXES[cause].length) };
}

/**
 * Display forms of stored details. Each matches only at the start, so that a member's quoted output is never rewritten.
 */
const DISPLAY_FORMS: readonly (readonly [stored: RegExp, shown: string])[] = [
  [/^it answered read with (.*), for (\d+ s)/s, 'invalid responses to read for $2: $1'],
  [/^it must answer (\w+) with (\w+), and answered /, 'expected $2 in response to $1, but got '],
  [
    /^it computed for more than (\d+ s) without a wait, as in an endless loop/,
    'it ran for more than $1 without yielding, probably in an infinite loop',
  ],
  [/^([^;]*); on stderr it said: (.*?) \(all of it: /s, '$1; stderr: $2 (full log: '],
  [/^([^;]*); on stderr it said: /, '$1; stderr: '],
  [/^([^;]*); its log says: /, '$1; log: '],
];

/** Formats a stored reason for the user. */
export function describeExitReason(text: string): string {
  const { isUnexpected, cause, detail } = parseExitReason(text);
  const prefix = isUnexpected ? UNEXPECTED : '';
  if (cause === 'timeout') return `${prefix}it did not respond to ${detail}`;
  if (cause === 'deadlock') return `deadlock: ${detail}`;
  if (cause === 'downed') return `${prefix}shut down by its cluster: ${detail}`;
  if (cause === 'disk' || cause === 'busy-loop') return `${PREFIXES[cause]}${describeExitReason(detail)}`;
  const form = DISPLAY_FORMS.find(([stored]) => stored.test(detail));
  return `${prefix}${form === undefined ? detail : detail.replace(...form)}`;
}

export function isCleanExit(text: string): boolean {
  const { cause, detail } = parseExitReason(text);
  return cause === undefined && /^exit code 0(;|$)/.test(detail);
}

/**
 * For an exit that nobody asked for. Success is what a start script reports once it has put its server in the
 * background.
 */
export function foregroundHint(text: string): string | undefined {
  if (!isCleanExit(text)) return undefined;
  return 'if it only started the server, it must stay in the foreground: use exec, without & or a daemon option';
}
