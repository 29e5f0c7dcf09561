/**
 * Both revisions may use one Python environment, whose editable installs lead to the working tree. The other revision's
 * processes get a `sitecustomize` module that imports from its checkout instead, whichever interpreter they use.
 */

import { cpSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { execa } from 'execa';
import { createNewDirectory } from '../../host/directories.ts';
import { type Environment, environmentFor } from '../../host/environment.ts';
import type { LocatedBuild } from '../subjects/build-identity.ts';
import { formatOf } from '../subjects/identity/dependencies.ts';
import type { Overlay } from './isolation/overlay.ts';
import { entriesBelow, jsonOf, statsOf, textOf } from './paths.ts';
import type { Sources } from './sources.ts';
import { isInside } from './trees.ts';

/** Each interpreter appends its directories of installed packages to this file. */
const SITES_FILE = 'sites.txt';

const siteCustomize = ({ trees: { working, old }, names }: Sources): string => `import os, sys
from functools import lru_cache
from importlib.machinery import PathFinder
from importlib.util import module_from_spec, spec_from_file_location

WORKING, OLD, HERE = ${JSON.stringify(`${working}/`)}, ${JSON.stringify(`${old}/`)}, os.path.dirname(__file__)
TRACKED = ${JSON.stringify([...new Set(names.map((name) => name.split('/')[0]))])}
SITES = [path for path in sys.path if path.endswith('-packages')]
NOT_SOURCES = tuple(os.path.realpath(path) + '/' for path in SITES + [OLD, HERE, os.path.dirname(os.__file__)])

@lru_cache(None)
def moved(path):
    real = os.path.realpath(path) + '/'
    if not real.startswith(WORKING) or real.startswith(NOT_SOURCES):
        return path
    name = real[len(WORKING):-1]
    return OLD + name if name.split('/')[0] in TRACKED or os.path.exists(OLD + name) else path

class OldRevision:
    @staticmethod
    def find_spec(name, path=None, target=None):
        for finder in sys.meta_path[sys.meta_path.index(OldRevision) + 1:]:
            spec = finder is PathFinder and finder.find_spec(name, [moved(each) for each in path or sys.path])
            spec = spec or hasattr(finder, 'find_spec') and finder.find_spec(name, path, target)
            if not spec:
                continue
            if not spec.has_location or moved(spec.origin) == spec.origin:
                return spec
            if not os.path.exists(moved(spec.origin)):
                raise ModuleNotFoundError('only the working tree has ' + spec.origin, name=name)
            return spec_from_file_location(name, moved(spec.origin))

sys.meta_path.insert(0, OldRevision)
with open(os.path.join(HERE, '${SITES_FILE}'), 'a') as file:
    file.write(''.join(os.path.realpath(path) + '\\n' for path in SITES))
hidden = PathFinder.find_spec('sitecustomize', [path for path in sys.path if path != HERE])
if hidden:
    hidden.loader.exec_module(module_from_spec(hidden))
`;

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
    writeFileSync(join(this.#directory, 'sitecustomize.py'), siteCustomize(sources));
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

  /** Returns a changed file that the old side has only as a copy, which was installed from the working tree. */
  copiedSource(): string | undefined {
    const { trees, changed } = this.#sources;
    const copies = [...this.#borrowed]
      .filter((path) => isInside(String(jsonOf(join(path, 'direct_url.json'))?.url), pathToFileURL(trees.working).href))
      .flatMap((path) => textOf(join(path, 'RECORD')).match(/^[^,\n]+/gm) ?? []);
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
      /(\.pth|editable[^/]*\.py)$/.test(path) && readFileSync(path, 'utf8').includes(working);
    return this.keepPackages(startMs) || this.#installed().some((path) => isInside(path, old) || leadsToTree(path));
  }
}

/** `program` is a path or a command. A script in any language may start Python. */
function interpreterOf(program: string): string | undefined {
  const namedIn = (text: string) => /(?<=^|[\s"'!])([\w./@+-]*\/)?(python|pypy)[\d.]*(?=$|[\s"'])/.exec(text)?.[0];
  if (!existsSync(program)) return namedIn(program);
  if (namedIn(basename(program)) !== undefined) return program;
  return formatOf(program) === 'script' ? (namedIn(readFileSync(program, 'utf8')) ?? 'python3') : undefined;
}
