/** Installs the packages of another revision's checkout, and runs its build. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { IsolatedBuild } from '../../../app/revisions/isolation/isolated-build.ts';
import { neededInstall, pnpmVariables } from '../../../app/revisions/node-modules.ts';
import { oldBuildVariables } from '../../../app/revisions/old-environment.ts';
import type { OldPython } from '../../../app/revisions/python.ts';
import { runBuild } from '../../../app/revisions/run-build.ts';
import type { Sources } from '../../../app/revisions/sources.ts';
import { isProgram } from '../../../clusters/requirements.ts';
import type { Scratch } from '../../../host/scratch.ts';
import { UserError } from '../../../model/errors.ts';

export interface OldCheckout {
  readonly sources: Sources;
  readonly scratch: Scratch;
  readonly isolated: IsolatedBuild;
  /** Undefined if the repository has no Python code. */
  readonly python: OldPython | undefined;
  readonly signal: AbortSignal;
  log(line: string): void;
}

/** `directories` have packages in the working tree. Rejects with a UserError. */
export async function installPackages(directories: readonly string[], checkout: OldCheckout): Promise<void> {
  const { sources, isolated, log } = checkout;
  if (/\b(npm|pnpm|yarn|bun) (ci|i|install)\b/.test(isolated.command)) return;
  for (const dir of directories) {
    const { what, command } = neededInstall(dir, sources) ?? {};
    if (command === undefined) continue;
    log(`the other revision needs another ${what}: ${command}`);
    if (!(await run(command, join(sources.trees.old, dir), checkout)))
      throw new UserError(
        'its packages could not be installed',
        command,
        'install them in build, or add --allow-regression',
      );
  }
}

/** An overlay is another mount, and a user namespace hides the owners of other users' files. */
const OVERLAY_ERROR = /cross-device link|too large for defined data type|bad owner or permissions|^mount: /i;

/** `given` is the command as the user wrote it. Rejects with a UserError. */
export async function runOldBuild(given: string, dir: string, checkout: OldCheckout): Promise<void> {
  const { command, maven, overlay } = checkout.isolated;
  let missing: string | undefined;
  let hint = 'choose another revision, or add --allow-regression';
  const isBuilt = await run(command, dir, checkout, (line) => {
    missing ??= maven.missingIn(line);
    if (overlay.isOpen && OVERLAY_ERROR.test(line)) hint = 'set HEARSAY_OVERLAY=0 to build it without an overlay';
  });
  const module = isBuilt ? maven.downloaded() : missing;
  if (module !== undefined)
    throw new UserError(
      `its build takes the module ${module} from a Maven repository instead of building it`,
      given,
      'make build include it, as in mvn -f ../pom.xml -pl MODULE -am package, and add --allow-regression until both revisions do',
    );
  if (!isBuilt) throw new UserError('its build failed', given, hint);
}

async function run(
  command: string,
  cwd: string,
  checkout: OldCheckout,
  onLine?: (line: string) => void,
): Promise<boolean> {
  const { sources, scratch, isolated, python, signal } = checkout;
  const own = {
    ...oldBuildVariables(sources.trees),
    ...(isolated.overlay.isOpen && pnpmVariables(sources)),
    ...isolated.variables,
  };
  const [variables, { prefix }] = [python?.addTo(own) ?? own, isolated.overlay];
  const isDone = await runBuild(command, { cwd, variables, prefix, scratch, signal, onLine, output: 'stderr' });
  if (!isDone) checkExecutable(scratch);
  return isDone;
}

/** Throws a UserError if no program can run from the directory. */
export function checkExecutable({ path }: Scratch): void {
  writeFileSync(join(path, '.program'), '', { mode: 0o700 });
  if (!isProgram(join(path, '.program')))
    throw new UserError(
      'the temporary directory is mounted noexec',
      dirname(path),
      'set TMPDIR to a directory where programs can run',
    );
}
