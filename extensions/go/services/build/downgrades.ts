/** Go selects the newest required version of each module, with which an old version of a library may not compile. */
import type { GoPackage } from './list-packages.ts';
import type { ModuleVersion } from './module-copies.ts';

/**
 * After a failed build, returns those of the library's requirements that may be the cause: they lack a package, or a package of the library
 * that imports them has an error. The others keep their versions, since old ones often have no implementation for the simulator.
 */
export function suspectRequirements(
  library: string,
  required: readonly ModuleVersion[],
  stderr: string,
  packages: readonly GoPackage[],
): ModuleVersion[] {
  const missing = packages.filter(({ Dir }) => Dir === undefined);
  const imports = packages
    .filter(({ ImportPath, Module }) => Module?.Path === library && stderr.includes(`# ${ImportPath}\n`))
    .flatMap(({ Imports = [] }) => Imports);
  const imported = packages.filter(({ ImportPath }) => imports.includes(ImportPath));
  return required.filter(
    ({ Path, Version }) =>
      missing.some(({ ImportPath }) => `${ImportPath}/`.startsWith(`${Path}/`)) ||
      imported.some(
        ({ Module }) => Module?.Path === Path && Module.Version !== Version && Module.Replace === undefined,
      ),
  );
}
