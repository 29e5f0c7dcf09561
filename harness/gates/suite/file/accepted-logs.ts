/** Reads `acceptLogs`: the new log messages that are no regression. */

import type { AcceptedLogs } from '../../../../domain/model/recorded/run-logs.ts';
import { UserError } from '../../../../util/errors.ts';
import { type Entry, entriesOf, isOff, textOf } from './yaml-tree.ts';

const [MAX_ENTRIES, MAX_LENGTH] = [200, 1000];

/** A scenario adds to the file's entries, or drops them with `false`. */
export function acceptedLogsOf(entry: Entry | undefined, inherited?: AcceptedLogs): AcceptedLogs | undefined {
  if (entry === undefined) return inherited;
  if (isOff(entry.value)) return undefined;
  const entries = entriesOf(entry, '{ "part of the line": "the reason" }');
  if (entries.length > MAX_ENTRIES)
    throw new UserError(
      `${entry.where}: acceptLogs has more than ${MAX_ENTRIES} entries`,
      String(entries.length),
      'remove those that the old build logs too',
    );
  const own = entries.map((each) => {
    if (each.key.length > MAX_LENGTH || !/\p{L}{2}/u.test(each.key))
      throw new UserError(
        `${each.where}: an accepted line needs a word, and at most ${MAX_LENGTH} characters`,
        each.key,
        'copy some words of the message; patterns are not supported',
      );
    return [each.key, textOf(each, '"the reason"')];
  });
  return { ...inherited, ...Object.fromEntries(own) };
}
