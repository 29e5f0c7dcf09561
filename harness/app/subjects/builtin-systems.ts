/** The systems that hearsay has adapters for. */

import type { AnySystem } from '../../../domain/model/system.ts';
import type { AnyDeclaration } from '../../../impl/protocol.ts';
import { DECLARATIONS } from '../declaration-points.ts';

export const isAdapter = (declaration: AnyDeclaration | undefined): declaration is AnySystem =>
  declaration !== undefined && 'connect' in declaration;

/** Empty before `preloadSubjects`. */
export function builtinSystems(): ReadonlyMap<string, AnySystem> {
  return new Map(
    DECLARATIONS.loaded
      .flat()
      .filter(isAdapter)
      .map((system) => [system.name, system]),
  );
}

/** `--strict` and other flags derive an adapter from the built-in one by prototype. */
export const isBuiltIn = (system: AnySystem): boolean =>
  [...builtinSystems().values()].some((one) => one === system || Object.prototype.isPrototypeOf.call(one, system));

export const isAdapterPath = (nameOrPath: string): boolean => /[/\\]|\.m?[jt]s$/.test(nameOrPath);

/** A built-in system's name may be given in any case. */
export const canonicalSystemName = (nameOrPath: string): string =>
  isAdapterPath(nameOrPath) ? nameOrPath : nameOrPath.toLowerCase();
