/** Loads a user's adapter. */

import { existsSync } from 'node:fs';
import { outOfScope } from '../../domain/model/support/out-of-scope.ts';
import type { AnySystem } from '../../domain/model/system.ts';
import { UserError } from '../../util/errors.ts';
import { importAgain, importHint, importModule } from '../subjects/protocols/import-module.ts';
import { completeAdapter } from './custom-adapter.ts';

/**
 * `path` is a module whose default export is an adapter. With `isAgain`, the result shares no variables with that of
 * the first call. Rejects with a UserError.
 */
export async function loadAdapter(path: string, isAgain = false): Promise<AnySystem> {
  if (!existsSync(path)) {
    const fileHint = 'check the path, or generate an adapter with: hearsay new system my-system';
    throw new UserError('the --system file does not exist', path, fileHint);
  }
  if (!/\.[cm]?[jt]s$/.test(path)) {
    const fileHint = 'specify a .mjs or .js file, such as ./my-system.mjs';
    throw outOfScope(path) ?? new UserError('the --system file is not a JavaScript module', path, fileHint);
  }
  let loaded: { readonly default?: unknown };
  try {
    loaded = await (isAgain ? importAgain : importModule)(path);
  } catch (error) {
    const what = `cannot load the adapter (${error instanceof Error ? error.message : error})`;
    throw new UserError(what, path, importHint(error));
  }
  return completeAdapter(loaded.default, path);
}
