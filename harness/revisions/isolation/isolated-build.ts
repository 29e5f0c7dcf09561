/** Prepares another revision's build so that it reads no code of the working tree, and writes few of the user's files. */
import { cpSync, existsSync, symlinkSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import type { Environment } from '../../../util/environment.ts';
import { removeFile } from '../../host/directories.ts';
import type { Scratch } from '../../host/scratch.ts';
import { editInCheckout } from '../checkout.ts';
import { isSmallText, type LocalSetting } from '../local-settings.ts';
import { oldBuildVariables } from '../old-environment.ts';
import { realPathOf, statsOf, targetOf, textOf } from '../paths.ts';
import type { Sources } from '../sources.ts';
import { inOldTree, isInside, type Trees } from '../trees.ts';
import { type BuildLine, buildLines, linesOf } from './build-lines.ts';
import { openDownloadCaches } from './download-caches.ts';
import { MavenRepository } from './maven-repository.ts';
import { isRun, type NamedPath, namedPaths, withPaths } from './named-paths.ts';
import { Overlay } from './overlay.ts';

export interface IsolatedBuild {
  readonly command: string;
  readonly lines: readonly BuildLine[];
  readonly variables: Environment;
  readonly overlay: Overlay;
  readonly maven: MavenRepository;
  /** The paths outside the checkout that the build names. */
  readonly namedPaths: readonly string[];
  /** Those, and the directories of PATH, into which installers write. */
  readonly likelyOutputs: readonly string[];
}

/** `dir` is where the command runs. `covered` fixes the directories of the overlay. */
export async function isolateBuild(
  command: string,
  dir: string,
  sources: Sources,
  scratch: Scratch,
  settings: readonly LocalSetting[],
  covered?: readonly string[],
): Promise<IsolatedBuild> {
  const { trees } = sources;
  const environment = { ...process.env, ...oldBuildVariables(trees) };
  const lines = buildLines(command, dir, sources);
  const given = namedPaths(lines, environment);
  const maven = new MavenRepository(sources, given, scratch.path);
  const named = given.map((each) => ({ ...each, path: ownPath(each, trees, maven) }));
  const moved = named.filter(({ path }, index) => path !== given[index]?.path);
  const movedIn = (file?: string): NamedPath[] => moved.filter(({ line }) => line.file === file);
  for (const file of new Set(moved.flatMap(({ line }) => line.file ?? [])))
    await editInCheckout(join(trees.old, file), (text) => withPaths(text, movedIn(file)));
  for (const { name } of settings) await redirectSetting(name, trees, maven, environment);
  redirectLinks(sources);

  const caches = openDownloadCaches(sources.names, trees);
  const outside = [...new Set(named.map(({ path }) => path))].filter(
    (path) => !isInside(homedir(), path) && ![scratch.path, ...caches].some((root) => isInside(path, root)),
  );
  const overlay = new Overlay(scratch);
  const runsAnything = command !== '' || sources.names.some((name) => name.endsWith('package.json'));
  if (runsAnything && process.env.HEARSAY_OVERLAY !== '0')
    await openOverlay(overlay, outside, caches, sources, covered);
  return {
    command: withPaths(command, movedIn(undefined)),
    lines,
    variables: toolVariables({ ...environment, ...maven.variables }, maven, overlay, scratch.path),
    overlay,
    maven,
    namedPaths: outside,
    likelyOutputs: [
      ...new Set([...outside, ...(process.env.PATH ?? '').split(delimiter).filter(isAbsolute).map(realPathOf)]),
    ],
  };
}

/** A tool that only the working tree has stays where it is, and so does what a variable names there. */
function ownPath(named: NamedPath, trees: Trees, maven: MavenRepository): string {
  const { line, word, path } = named;
  if (isAbsolute(line.file ?? '')) return path;
  const own = inOldTree(maven.redirect(path), trees);
  const isLiteral = word.startsWith('/') || (/^(~|\$\W?HOME\b)/.test(word) && !isInside(homedir(), trees.working));
  return !isInside(own, trees.old) || existsSync(own) || (isLiteral && !isRun(named)) ? own : path;
}

/** A local setting may name the working tree too. What else it names is no output, and may be a server's data. */
async function redirectSetting(
  name: string,
  trees: Trees,
  maven: MavenRepository,
  environment: Environment,
): Promise<void> {
  const path = join(trees.old, name);
  if (!isSmallText(path)) return;
  const moved = namedPaths(linesOf(name, textOf(path)), environment).flatMap((each) =>
    [{ ...each, path: ownPath(each, trees, maven) }].filter((own) => own.path !== each.path),
  );
  await editInCheckout(path, (text) => withPaths(text, moved));
}

function redirectLinks({ trees, names }: Sources): void {
  for (const link of names.map((name) => join(trees.old, name))) {
    if (!statsOf(link)?.isSymbolicLink() || realPathOf(dirname(link)) !== dirname(link)) continue;
    const target = realPathOf(targetOf(link));
    if (inOldTree(target, trees) === target) continue;
    removeFile(link);
    symlinkSync(inOldTree(target, trees), link);
  }
}

async function openOverlay(
  overlay: Overlay,
  named: readonly string[],
  caches: readonly string[],
  { trees, changed }: Sources,
  covered: readonly string[] | undefined,
): Promise<void> {
  const values = Object.values(process.env).flatMap(
    (value = '') => /^(?:unix:\/\/)?(\/[^:\n]*)$/.exec(value)?.[1] ?? [],
  );
  const places = [homedir(), tmpdir(), '/tmp', '/var/tmp', '/usr/local', trees.working, ...named, ...values].map(
    realPathOf,
  );
  const sockets = [...places, realPathOf(join(homedir(), '.docker/desktop/docker.sock'))].filter((path) =>
    statsOf(path)?.isSocket(),
  );
  // Podman has no daemon, and its files must agree with its state in /run.
  const podman = ['/var/lib', process.env.XDG_DATA_HOME || join(homedir(), '.local/share')].map((parent) =>
    join(parent, 'containers'),
  );
  await overlay.open(places, [...sockets, ...podman, ...caches], covered);
  // A setting outside the repository may lead into the working tree, where the build then reads its own revision.
  for (const name of changed) {
    const [old, working] = [join(trees.old, name), join(trees.working, name)];
    if (!overlay.covers(working) || !statsOf(old)?.isFile()) continue;
    overlay.createParents(dirname(working));
    cpSync(old, overlay.shadowOf(working));
  }
}

/** A daemon of the user's would write outside the overlay, and members need their environment after it has ended. */
function toolVariables(
  environment: Environment,
  maven: MavenRepository,
  overlay: Overlay,
  scratch: string,
): Environment {
  const directories = [
    'CARGO_TARGET_DIR',
    'CARGO_BUILD_TARGET_DIR',
    'CARGO_BUILD_BUILD_DIR',
    'UV_PROJECT_ENVIRONMENT',
  ].flatMap((name) => {
    const path = environment[name]?.startsWith('/') ? realPathOf(environment[name]) : scratch;
    return isInside(path, scratch) || overlay.covers(path) ? [] : [[name, overlay.shadowOf(path)]];
  });
  return {
    ...Object.fromEntries(directories),
    ...maven.variables,
    ...(environment.RUSTC_WRAPPER?.endsWith('sccache') && { RUSTC_WRAPPER: '' }),
    GRADLE_OPTS: `${environment.GRADLE_OPTS ?? ''} -Dorg.gradle.daemon=false`,
    POETRY_VIRTUALENVS_IN_PROJECT: 'true',
    PIPENV_VENV_IN_PROJECT: '1',
  };
}
