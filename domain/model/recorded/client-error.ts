/** How the error of a client operation is shown. Histories store the original text. */
import { shortError } from '../../../util/format.ts';
import { TIMEOUT_ERROR } from '../history.ts';

/** Rewords hearsay's part of an error. Matches only at the start, so that the system's text is kept. */
export function rewordClientError(error: string): string {
  return error
    .replace(/^it answered (\w+) with /, 'unexpected response to $1: ')
    .replace(/^(alertmanager|cassandra|consul|pekko) answered /, '$1 returned ')
    .replace(/^not sent: its client still waited for an earlier answer$/, 'not sent: an earlier request was pending');
}

export const formatClientError = (error: string): string =>
  error === TIMEOUT_ERROR ? 'timeout' : shortError(rewordClientError(error));
