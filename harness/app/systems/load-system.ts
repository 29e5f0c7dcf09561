/** What the value of `--system` refers to: a built-in system, or a user's adapter. */

import type { AnySystem } from '../../../domain/model/system.ts';
import { unknownName } from '../../../util/errors.ts';
import { builtinSystems, isAdapterPath } from '../subjects/builtin-systems.ts';

/** Throws a UserError unless this is a built-in system or has the form of a path. */
export function checkSystemName(nameOrPath: string): void {
  const names = [...builtinSystems().keys()];
  if (names.includes(nameOrPath) || isAdapterPath(nameOrPath)) return;
  const builtin = names.length > 0 ? `${names.join(', ')}, or ` : '';
  const hint = `use ${builtin}the path of an adapter, such as ./my-system.mjs`;
  throw unknownName('unknown --system', nameOrPath, names, hint);
}

/** Rejects with a UserError. */
export async function loadSystem(nameOrPath: string): Promise<AnySystem> {
  checkSystemName(nameOrPath);
  return builtinSystems().get(nameOrPath) ?? (await import('../../adapters/load-adapter.ts')).loadAdapter(nameOrPath);
}
