/** An error in an adapter, worded for its author: what went wrong, and where to fix it. */
import { basename } from 'node:path';
import { excerpt, UserError } from '../../util/errors.ts';
import { quoteOutput } from '../../util/mask.ts';

export interface AdapterProblem {
  readonly what: string;
  readonly hint: string;
}

/** Describes an exception from an adapter. `method` is the adapter function that threw, such as `command()`. */
export function adapterProblemOf(method: string, error: unknown, owner = 'adapter'): AdapterProblem {
  const message = excerpt(quoteOutput(error instanceof Error ? error.message : String(error)));
  return { what: `the ${owner}'s ${method} failed: ${message}`, hint: `fix it${sourceLocationOf(error)}` };
}

export function toUserError(system: string, { what, hint }: AdapterProblem, given?: string): UserError {
  return new UserError(`${system}: ${what}`, given, hint);
}

/** Formats the first file and line of the error's stack trace, which is in the adapter or in one of its imports. */
function sourceLocationOf(error: unknown): string {
  const [, file, line] = /(\/[^\s:]+):(\d+):\d+/.exec((error as Error | undefined)?.stack ?? '') ?? [];
  return file === undefined ? '' : ` in ${decodeURIComponent(basename(file))}, line ${line}`;
}
