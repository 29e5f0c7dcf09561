/** Tells from the text of a build where it may write outside its checkout. It decides only where no overlay protects. */
import { accessSync, constants, existsSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { isProgram } from '../../../clusters/requirements.ts';
import { attempt } from '../../../util/attempt.ts';
import { lineageOf, realPathOf, statsOf, targetOf } from '../paths.ts';
import type { Sources } from '../sources.ts';
import { isInside } from '../trees.ts';
import type { BuildLine } from './build-lines.ts';
import { isRun, type NamedPath } from './named-paths.ts';

export interface SharedOutput {
  /** A path, a volume, or the command that installs. */
  readonly name: string;
  /** What an overlay must cover. Undefined if a container engine writes it, which is outside any. */
  readonly path: string | undefined;
  /** A line or a link to change. */
  readonly source: string;
}

/** The operating system, toolchains, logs and unique temporary files. */
const NO_OUTPUT =
  /^\/(dev(?!\/shm)|proc|sys|run|(private\/)?etc|s?bin|lib\w*|usr(?!\/local)|nix|Library|Applications|opt\/(homebrew|hostedtoolcache))(\/|$)|\.(log|sock|pem|crt)$|XXX|\/(include|\.nvm|\.ssh|\.\w+rc|settings\.xml)$/;
const CONTAINER = /\b(docker|podman)[ -](container )?(run|compose)\b/;
const VOLUME = /(?:\s-v|--volume)[ =]["']?([^\s:"']+)["']?:(\S+)|--mount[ =]\S*\b(?:source|src)=([^\s,]+)(\S*)/g;
/** A read-only mount, or a cache that goes by content. */
const HARMLESS_VOLUME = /:ro\b|readonly|\/(go|go\/pkg|pkg\/mod|go-build|registry|\.npm|\.cache|\.gradle|pip)["']?$/;
const INSTALL =
  /\b(go install(?![^;&|]*@)|cargo install(?=.*--path)(?!.*--root)|(npm|pnpm|yarn) link|npm i(nstall)? (-g|--global) \.)/;
const PIP_INSTALL = /\bpip3? (-\S+ )*install\b(?!.* (-t|--target|--prefix)\b)/;

const sourceOf = ({ file, index }: BuildLine): string =>
  file === undefined ? 'the build command' : `${file}:${index + 1}`;

export function sharedOutputs(
  lines: readonly BuildLine[],
  named: readonly NamedPath[],
  sources: Sources,
): SharedOutput[] {
  if (lines.length === 0) return [];
  const isOutside = (path: string): boolean => !isInside(path, dirname(sources.trees.old)) && isWritable(path);
  const paths = named.filter((each) => isOutside(each.path) && mayBeOutput(each));
  const inContainers = new Set<BuildLine | undefined>();
  for (const [index, line] of lines.entries())
    if (CONTAINER.test(line.text) || (inContainers.has(lines[index - 1]) && line.isContinued)) inContainers.add(line);
  const text = lines.map((line) => line.text).join('\n');
  const words = new Set([...(text.match(/[\w.-]+/g) ?? []), 'target', 'build', 'dist']);
  const ofLines = lines.flatMap((line): SharedOutput[] => {
    const [source, own] = [sourceOf(line), paths.filter((each) => each.line === line)];
    if (inContainers.has(line)) return volumesOf(line, own).map((name) => ({ name, path: undefined, source }));
    const installs = installerOf(line, text).map((name) => ({
      name,
      path: realPathOf(join(homedir(), '.cache')),
      source,
    }));
    return [...own.map(({ path }) => ({ name: path, path, source })), ...installs];
  });
  const ofLinks = sources.names.flatMap((name) => {
    const link = join(sources.trees.old, name);
    if (!words.has(basename(name)) || !statsOf(link)?.isSymbolicLink()) return [];
    const path = realPathOf(targetOf(link));
    return isOutside(path) ? { name: path, path, source: `the link ${name}` } : [];
  });
  return [...ofLines, ...ofLinks];
}

function isWritable(path: string): boolean {
  if (NO_OUTPUT.test(path) || [homedir(), tmpdir(), '/tmp', '/var/tmp', '/'].map(realPathOf).includes(path))
    return false;
  return (
    attempt(() => accessSync(lineageOf(path).findLast((each) => existsSync(each)) ?? '/', constants.W_OK) ?? true) ===
    true
  );
}

function mayBeOutput(named: NamedPath): boolean {
  const { line, column, path } = named;
  const before = line.text.slice(0, column);
  if (isRun(named) || /(PATH|JAVA_HOME|GOROOT)\s*:?=\s*\S*$|(-[IL]|--build-arg|-X) \S*$/.test(before)) return false;
  // Modules in another repository are only read.
  if (/(go\.(mod|work)|Cargo\.toml)$/.test(line.file ?? '')) return false;
  if (/\b(CC|CXX|GO|PYTHON|SHELL|\w*WRAPPER)\s*[:?]?=\s*$/.test(before) && isProgram(path)) return false;
  // Any other word that begins with a slash is a pattern, or a part of a URL.
  return (
    existsSync(lineageOf(path)[0] ?? '') ||
    /(mkdir( -p)?|(out|build|target|cache)[\w-]*["\s:?]*[=>])[\s"]*$/i.test(before)
  );
}

function volumesOf({ text }: BuildLine, paths: readonly NamedPath[]): string[] {
  return [...text.matchAll(VOLUME)].flatMap(([volume, first, , second]) => {
    const name = first ?? second ?? '';
    return !HARMLESS_VOLUME.test(volume) && (/^\w/.test(name) || paths.some(({ word }) => word === name)) ? name : [];
  });
}

/** `build` is the text of all lines, which may give the installer a directory in the checkout. */
function installerOf({ text }: BuildLine, build: string): string[] {
  if (PIP_INSTALL.test(text) && !/(-m|uv) venv\b|\bvirtualenv\b/.test(build)) return ['the environment of pip install'];
  const [command] = INSTALL.exec(text) ?? [];
  return command === undefined || /\bGOBIN\s*[:?]?=/.test(build) ? [] : [`the directory of ${command}`];
}
