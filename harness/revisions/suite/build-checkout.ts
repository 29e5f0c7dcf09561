/** Installs the packages of a temporary checkout, runs its build, and removes what that has started. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { UserError } from '../../../util/errors.ts';
import { names } from '../../../util/format.ts';
import type { Image } from '../../clusters/docker/image/image-ids.ts';
import { isProgram } from '../../clusters/requirements.ts';
import type { Scratch } from '../../host/scratch.ts';
import { Cleanup } from '../cleanup.ts';
import { BuildContainers } from '../containers/build-containers.ts';
import { preserveTag, tagImage } from '../image-tags.ts';
import { OutsideFiles } from '../isolation/outside-files.ts';
import { retarget } from '../isolation/retarget.ts';
import { fileClockMs } from '../keep-build.ts';
import { neededInstall, pnpmVariables } from '../node-modules.ts';
import { oldBuildVariables } from '../old-environment.ts';
import { runBuild } from '../run-build.ts';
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

export interface BuiltCheckout extends Checkout {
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
    const containers = await startContainers(given, undo);
    const checkout = { ...given, containers };
    await installPackages(checkout);
    startMs = await fileClockMs(scratch.path);
    if (build !== undefined) {
      log(`building ${label}: ${build.trim()}`);
      await runOwnBuild(checkout);
    }
    await containers.stop();
    // Their tags are removed, and each later build would download them again.
    for (const image of containers.pulled) await tagImage(image, given.cleanup);
    return await use({ ...given, startMs, outside: new OutsideFiles(isolated.overlay, startMs, scratch.path) });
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

function startContainers({ sources, scratch, isolated, settings, version, readScenarios }: Checkout, undo: Cleanup) {
  const all = readScenarios().map(({ options }) => options);
  const hosts = all.flatMap(({ dockerHost }) => dockerHost ?? []);
  const pushable = all.flatMap(({ cluster, image }) => (cluster === 'kubernetes' && image) || []);
  const { lines, overlay } = isolated;
  return BuildContainers.start(
    { trees: sources.trees, scratch: scratch.path, lines, overlay, settings, version, hosts, pushable },
    undo,
  );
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
  const { withheld } = checkout.containers;
  const hint =
    withheld.length > 0
      ? `a clone does not get ${names(withheld)}; make build start what it needs, or give --against an old binary or image that is already built`
      : `it must work in a new clone; choose another revision, ${overlay.isOpen ? 'set HEARSAY_OVERLAY=0, ' : ''}or add --allow-regression`;
  if (Failure !== undefined) throw new Failure('its build failed', given, hint);
}

/** Resolves to the kind of error if the command fails. Rejects with a RefusalError. */
async function run(
  command: string,
  cwd: string,
  checkout: BuildingCheckout,
  inspect?: (line: string) => void,
): Promise<typeof BuildError | undefined> {
  const { sources, scratch, isolated, python, containers, signal } = checkout;
  const own = {
    ...oldBuildVariables(sources.trees),
    ...(isolated.overlay.isOpen && pnpmVariables(sources)),
    ...isolated.variables,
  };
  const [variables, { prefix }] = [containers.addTo(python?.addTo(own) ?? own), containers];
  let hasSymptom = false;
  const onLine = (line: string): void => {
    hasSymptom ||= OVERLAY_SYMPTOM.test(line);
    inspect?.(line);
  };
  const isBuilt = await runBuild(command, { cwd, variables, prefix, scratch, signal, onLine, output: 'stderr' });
  // A build that goes on without what was refused is not the user's build.
  if (containers.refusal !== undefined) throw containers.refusal;
  if (isBuilt) return undefined;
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
