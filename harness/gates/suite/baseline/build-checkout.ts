/** Installs the packages of a temporary checkout, runs its build, and removes what that has started. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Cleanup } from '../../../app/revisions/cleanup.ts';
import { BuildContainers } from '../../../app/revisions/containers/build-containers.ts';
import { OVERLAY_VARIABLE } from '../../../app/revisions/containers/client.ts';
import { preserveTag } from '../../../app/revisions/image-tags.ts';
import { OutsideFiles } from '../../../app/revisions/isolation/outside-files.ts';
import { retarget } from '../../../app/revisions/isolation/retarget.ts';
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

/** The build's output suggests that it would work without an overlay. */
export class OverlayError extends BuildError {}

/** An overlay is another mount, hides sockets, and without root needs a user namespace, in which setuid has no effect. */
const OVERLAY_SYMPTOM =
  /cross-device link|too large for defined data type|bad owner or permissions|^(mount|sudo): |snap-confine|snapd|newuidmap|(user|mount) namespace|re-exec|overlay|operation not permitted|\.sock\b/i;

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
  let startMs = Number.POSITIVE_INFINITY;
  try {
    for (const image of tags) await preserveTag(image, undo);
    const checkout = { ...given, containers: new BuildContainers(given.dir, scratch.path, undo) };
    await installPackages(checkout);
    startMs = await fileClockMs(scratch.path);
    if (build !== undefined) {
      log(`building ${label}: ${build.trim()}`);
      await runOwnBuild(checkout);
    }
    return await use({ ...checkout, startMs, outside: new OutsideFiles(isolated.overlay, startMs, scratch.path) });
  } finally {
    // The next build must not find a daemon that works for this checkout.
    scratch.killProcesses();
    if (build !== undefined && !isolated.overlay.isOpen) {
      const outside = new OutsideFiles(isolated.overlay, startMs, scratch.path);
      retarget(
        isolated.likelyOutputs.flatMap((path) => outside.unshadowedAt(path)),
        given.sources.trees,
      );
      python?.release(startMs);
    }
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
    const Failure = await run(command, join(sources.trees.old, dir), checkout);
    if (Failure !== undefined)
      throw new Failure(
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
    isolated: { command, maven, overlay },
  } = checkout;
  let missing: string | undefined;
  const Failure = await run(command, dir, checkout, (line) => {
    missing ??= maven.missingIn(line);
  });
  const module = Failure === undefined ? maven.downloaded() : missing;
  if (module !== undefined)
    throw new UserError(
      `its build takes the module ${module} from a Maven repository instead of building it`,
      given,
      'make build include it, as in mvn -f ../pom.xml -pl MODULE -am package, and add --allow-regression until both revisions do',
    );
  const hint = `it must work in a new clone, without your containers; choose another revision, ${overlay.isOpen ? 'set HEARSAY_OVERLAY=0, ' : ''}or add --allow-regression`;
  if (Failure !== undefined) throw new Failure('its build failed', given, hint);
}

/** Resolves to the kind of error if the command fails. */
async function run(
  command: string,
  cwd: string,
  checkout: BuildingCheckout,
  inspect?: (line: string) => void,
): Promise<typeof BuildError | undefined> {
  const { sources, scratch, isolated, python, containers, signal } = checkout;
  const own = {
    ...oldBuildVariables(sources.trees),
    ...(isolated.overlay.isOpen && { ...pnpmVariables(sources), [OVERLAY_VARIABLE]: '1' }),
    ...isolated.variables,
  };
  const [variables, { prefix }] = [containers.addTo(python?.addTo(own) ?? own), isolated.overlay];
  let hasSymptom = false;
  const onLine = (line: string): void => {
    hasSymptom ||= OVERLAY_SYMPTOM.test(line);
    inspect?.(line);
  };
  if (await runBuild(command, { cwd, variables, prefix, scratch, signal, onLine, output: 'stderr' })) return undefined;
  checkExecutable(scratch);
  return hasSymptom && isolated.overlay.isOpen ? OverlayError : BuildError;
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
