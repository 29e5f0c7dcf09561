/** Installs the packages of a temporary checkout, runs its build, and removes what that has started. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cleanup } from '../../../app/revisions/cleanup.ts';
import { BuildContainers } from '../../../app/revisions/containers/build-containers.ts';
import { preserveTag } from '../../../app/revisions/image-tags.ts';
import { OutsideFiles } from '../../../app/revisions/isolation/outside-files.ts';
import { fileClockMs } from '../../../app/revisions/keep-build.ts';
import { neededInstall, pnpmVariables } from '../../../app/revisions/node-modules.ts';
import { oldBuildVariables } from '../../../app/revisions/old-environment.ts';
import { runBuild } from '../../../app/revisions/run-build.ts';
import type { Image } from '../../../clusters/docker/image/image-ids.ts';
import { isProgram } from '../../../clusters/requirements.ts';
import type { Scratch } from '../../../host/scratch.ts';
import { UserError } from '../../../model/errors.ts';
import type { Checkout } from './prepare-checkout.ts';

export class BuildError extends UserError {}

interface BuildingCheckout extends Checkout {
  readonly containers: BuildContainers;
}

export interface BuiltCheckout extends BuildingCheckout {
  /** The file time at which its build began. */
  readonly startMs: number;
  readonly outside: OutsideFiles;
}

/**
 * After `use`, the build's processes and containers are gone, and `tags` name what they named before. Rejects with a
 * UserError.
 */
export async function withBuiltCheckout<T>(
  given: Checkout,
  tags: readonly Image[],
  use: (built: BuiltCheckout) => Promise<T>,
): Promise<T> {
  const { build, label, scratch, isolated, python, log } = given;
  const undo = new Cleanup();
  try {
    for (const image of tags) await preserveTag(image, undo);
    const checkout = { ...given, containers: new BuildContainers(scratch.path, undo) };
    await installPackages(checkout);
    const startMs = await fileClockMs(scratch.path);
    if (build !== undefined) {
      log(`building ${label}: ${build.trim()}`);
      await runOwnBuild(checkout);
    }
    return await use({ ...checkout, startMs, outside: new OutsideFiles(isolated.overlay, startMs, scratch.path) });
  } finally {
    // The next build must not find a daemon that works for this checkout.
    scratch.killProcesses();
    python?.releaseEditableInstalls();
    for (const name of await undo.run()) log(`warning: could not remove ${name}`);
  }
}

async function installPackages(checkout: BuildingCheckout): Promise<void> {
  const { sources, isolated, withPackages, log } = checkout;
  if (/\b(npm|pnpm|yarn|bun) (ci|i|install)\b/.test(isolated.command)) return;
  for (const dir of withPackages) {
    const { what, command } = neededInstall(dir, sources) ?? {};
    if (command === undefined) continue;
    log(`the other revision needs another ${what}: ${command}`);
    if (!(await run(command, join(sources.trees.old, dir), checkout)))
      throw new BuildError(
        'its packages could not be installed',
        command,
        'install them in build, or add --allow-regression',
      );
  }
}

async function runOwnBuild(checkout: BuildingCheckout): Promise<void> {
  const {
    build: given,
    dir,
    isolated: { command, maven },
  } = checkout;
  let missing: string | undefined;
  const isBuilt = await run(command, dir, checkout, (line) => {
    missing ??= maven.missingIn(line);
  });
  const module = isBuilt ? maven.downloaded() : missing;
  if (module !== undefined)
    throw new UserError(
      `its build takes the module ${module} from a Maven repository instead of building it`,
      given,
      'make build include it, as in mvn -f ../pom.xml -pl MODULE -am package, and add --allow-regression until both revisions do',
    );
  if (!isBuilt) throw new BuildError('its build failed', given, 'choose another revision, or add --allow-regression');
}

async function run(
  command: string,
  cwd: string,
  checkout: BuildingCheckout,
  onLine?: (line: string) => void,
): Promise<boolean> {
  const { sources, scratch, isolated, python, containers, signal } = checkout;
  const own = {
    ...oldBuildVariables(sources.trees),
    ...(isolated.overlay.isOpen && pnpmVariables(sources)),
    ...isolated.variables,
  };
  const [variables, { prefix }] = [containers.addTo(python?.addTo(own) ?? own), isolated.overlay];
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
