/**
 * The options `username` and `password` reach a call through its environment, so that no command, plan or report can
 * repeat them.
 */
import { UserError } from '../../util/errors.ts';
import type { RunOptions } from './types.ts';

export function splitCredentials({ username, password, ...options }: RunOptions) {
  const variables: Record<string, string> = {};
  for (const [name, value] of Object.entries({ username, password })) {
    if (value === undefined) continue;
    if (options.attach === undefined)
      throw new UserError('this option has no effect without attach', name, 'add attach, or omit it');
    if (typeof value !== 'string')
      throw new UserError(`the option ${name} is not a string`, typeof value, 'pass a string, or omit it');
    variables[`HEARSAY_${name.toUpperCase()}`] = value;
  }
  return { options, variables };
}
