/**
 * Both revisions may use one Python environment, whose editable installs lead to the working tree. The other revision's
 * processes get a `sitecustomize` module that imports from its checkout instead, whichever interpreter they use.
 */

import { cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { attempt } from '../../util/attempt.ts';
import { type Environment, environmentFor } from '../../util/environment.ts';
import type { LocatedBuild } from '../app/subjects/build-identity.ts';
import { formatOf } from '../app/subjects/identity/dependencies.ts';
import { createNewDirectory, removeEmptyDirectories, removeFile } from '../host/directories.ts';
import type { Overlay } from './isolation/overlay.ts';
import { retarget } from './isolation/retarget.ts';
import { entriesBelow, jsonOf, lineageOf, statsOf, textOf } from './paths.ts';
import SITE_CUSTOMIZE from './sitecustomize.py?raw' with { type: 'text' };
import type { Sources } from './sources.ts';
import { isInside } from './trees.ts';

/** Each interpreter appends its directories of installed packages to this file. */
const SITES_FILE = 'sites.txt';
const EDITABLE_INSTALL = /(\.pth|\.egg-link|editable[^/]*\.py)$/;

export class OldPython {
  readonly #sources: Sources;
  readonly #overlay: Overlay;
  readonly #directory: string;
  /** The metadata of packages that the old side takes from a shared environment. */
  readonly #borrowed = new Set<string>();

  constructor(sources: Sources, scratch: string, overlay: Overlay) {
    this.#sources = sources;
    this.#overlay = overlay;
    this.#directory = createNewDirectory(join(scratch, 'python-path'));
    writeFileSync(join(this.#directory, 'sitecustomize.py'), SITE_CUSTOMIZE);
    const { working, old } = sources.trees;
    const tracked = new Set(sources.names.map((name) => name.split('/')[0]));
    writeFileSync(join(this.#directory, 'trees.txt'), [`${working}/`, `${old}/`, ...tracked].join('\0'));
    writeFileSync(join(this.#directory, SITES_FILE), '');
  }

  addTo(variables: Environment): Environment {
    const rest = variables.PYTHONPATH ?? process.env.PYTHONPATH;
    return { ...variables, PYTHONPATH: [this.#directory, rest || []].flat().join(delimiter) };
  }

  #installed(locate = (site: string): string => site): string[] {
    const sites = new Set(readFileSync(join(this.#directory, SITES_FILE), 'utf8').split('\n'));
    return [...sites]
      .filter(Boolean)
      .map(locate)
      .filter((site) => existsSync(site))
      .flatMap((site) => readdirSync(site).map((name) => join(site, name)))
      .filter((path) => existsSync(path) && basename(path) !== '__pycache__');
  }

  /** Copies the packages that the build has installed in a shared environment since `startMs`. Returns whether it has. */
  keepPackages(startMs: number): boolean {
    const shared = this.#installed().filter((path) => !isInside(path, this.#sources.trees.old));
    const isMetadata = (path: string): boolean => /\.(dist-info|egg-info|egg-link)$/.test(path);
    const isNew = (path: string): boolean => statSync(path).ctimeMs >= startMs;
    for (const path of shared.filter(isMetadata))
      if (!isNew(path) && statsOf(this.#overlay.shadowOf(path)) === undefined) this.#borrowed.add(path);
    // The shadow of a removed file is a device, and a package that was only imported has a shadow for its bytecode.
    const isWritten = (path: string): boolean =>
      statSync(path).isFile() ||
      entriesBelow(path, (entry) => entry.isFile() && !entry.name.endsWith('.pyc')).length > 0;
    const written = [
      ...this.#installed((site) => this.#overlay.shadowOf(site)).filter(isWritten),
      ...shared.filter(isNew),
    ];
    if (!written.some(isMetadata)) return false;
    const filter = (path: string): boolean => !statsOf(path)?.isCharacterDevice();
    for (const path of written)
      if (!existsSync(join(this.#directory, basename(path))))
        cpSync(path, join(this.#directory, basename(path)), { recursive: true, preserveTimestamps: true, filter });
    return true;
  }

  /** Undoes what the build has done to a shared environment since `startMs`, and the next build would not. */
  release(startMs: number): void {
    const { trees } = this.#sources;
    const written = this.#installed().filter(
      (path) => !isInside(path, dirname(trees.old)) && statSync(path).ctimeMs >= startMs,
    );
    retarget(
      written.filter((path) => EDITABLE_INSTALL.test(path)),
      trees,
    );
    // pip keeps any version that satisfies a requirement, so after a loosened pin it would keep the old one.
    const affected = changedRequirements(this.#sources);
    for (const path of written) {
      const name = /^(?!(?:pip|setuptools|wheel)-)([^-]+)-.*\.dist-info$/.exec(basename(path))?.[1];
      if (name !== undefined && affected.has(normalized(name)) && !existsSync(join(path, 'direct_url.json')))
        uninstall(path);
    }
  }

  /** Returns a changed file that the old side has only as a copy, which was installed from the working tree. */
  copiedSource(): string | undefined {
    const { trees, changed } = this.#sources;
    const copies = [...this.#borrowed]
      .filter((path) => isInside(String(jsonOf(join(path, 'direct_url.json'))?.url), pathToFileURL(trees.working).href))
      .flatMap(recordedFiles);
    return changed.find((name) => copies.some((copy) => `/${name}`.endsWith(`/${copy}`)));
  }

  /** Returns a package of the old side that the working tree's build has removed, or replaced by another version. */
  lostPackage(): string | undefined {
    return [...this.#borrowed].find((path) => !existsSync(path));
  }

  /** Resolves to whether members may run Python, with packages that depend on the revision. */
  async isNeededBy({ parts }: LocatedBuild, startMs: number): Promise<boolean> {
    const interpreters = new Set(parts.flatMap(({ path, name }) => interpreterOf(path ?? name) ?? []));
    if (interpreters.size === 0) return false;
    for (const program of interpreters)
      await execa(program, ['-c', ''], {
        reject: false,
        stdin: 'ignore',
        ...environmentFor('command', this.addTo({})),
      });
    const { working, old } = this.#sources.trees;
    const leadsToTree = (path: string): boolean =>
      EDITABLE_INSTALL.test(path) && readFileSync(path, 'utf8').includes(working);
    return this.keepPackages(startMs) || this.#installed().some((path) => isInside(path, old) || leadsToTree(path));
  }
}

const normalized = (name: string): string => name.toLowerCase().replace(/[-_.]+/g, '_');

/** Returns the words in those lines of the old revision's requirements that the working tree lacks. */
function changedRequirements({ trees, changed }: Sources): Set<string> {
  const lines = changed
    .filter((name) => /(requirements|constraints).*\.txt$|(pyproject\.toml|setup\.(py|cfg))$/.test(name))
    .flatMap((name) => {
      const current = new Set(textOf(join(trees.working, name)).split('\n'));
      return textOf(join(trees.old, name))
        .split('\n')
        .filter((line) => !current.has(line));
    });
  return new Set(
    lines
      .join()
      .match(/[\w.-]+/g)
      ?.map(normalized),
  );
}

/** The files that an installer has written for a package, relative to its site. */
const recordedFiles = (metadata: string): string[] => textOf(join(metadata, 'RECORD')).match(/^[^,\r\n]+/gm) ?? [];

function uninstall(metadata: string): void {
  const site = dirname(metadata);
  for (const file of recordedFiles(metadata).map((name) => join(site, name))) {
    attempt(() => removeFile(file));
    removeEmptyDirectories(lineageOf(dirname(file)).filter((each) => isInside(dirname(each), site)));
  }
}

/** `program` is a path or a command. A script in any language may start Python. */
function interpreterOf(program: string): string | undefined {
  const namedIn = (text: string) => /(?<=^|[\s"'!])([\w./@+-]*\/)?(python|pypy)[\d.]*(?=$|[\s"'])/.exec(text)?.[0];
  if (!existsSync(program)) return namedIn(program);
  if (namedIn(basename(program)) !== undefined) return program;
  return formatOf(program) === 'script' ? (namedIn(readFileSync(program, 'utf8')) ?? 'python3') : undefined;
}
