/** Package managers link most packages of the same repository, but copy those of `file:` and pnpm's injected ones. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { jsonOf, lineageOf, realPathOf, textOf } from './paths.ts';
import type { Sources } from './sources.ts';
import { isInside } from './trees.ts';

interface CopiedPackage {
  /** A directory or an archive, relative to the root. */
  readonly source: string;
  /** In the working tree's node_modules. */
  readonly copy: string;
}

export function copiedPackages({ trees: { working }, names }: Sources): CopiedPackage[] {
  const manifests = names
    .filter((name) => basename(name) === 'package.json')
    .map((name) => ({ dir: dirname(name), manifest: jsonOf(join(working, name)) ?? {} }));
  return manifests.flatMap(({ dir, manifest: { dependencies, devDependencies, optionalDependencies } }) =>
    Object.entries({ ...dependencies, ...devDependencies, ...optionalDependencies }).flatMap(([name, range]) => {
      const path = /^(?:file:|(?=\.\.?\/))(.*)/.exec(String(range))?.[1];
      const member = String(range).startsWith('workspace:')
        ? manifests.find(({ manifest }) => manifest.name === name)
        : undefined;
      const source =
        path === undefined
          ? member?.dir
          : relative(working, join(path.startsWith('/') ? '' : join(working, dir), path));
      if (source === undefined || source.startsWith('..')) return [];
      const installed = lineageOf(join(working, dir))
        .map((parent) => join(parent, 'node_modules', name))
        .findLast((each) => existsSync(each));
      const copy = installed && realPathOf(installed);
      return copy === undefined || copy === join(working, source) ? [] : { source, copy };
    }),
  );
}

/** Returns a changed file of which the working tree's node_modules still has the other revision's version. */
export function outdatedCopy(sources: Sources): string | undefined {
  const packages = copiedPackages(sources);
  return sources.changed.find((name) =>
    packages.some(({ source, copy }) => {
      const text = isInside(name, source) && !name.endsWith('.md') ? textOf(join(copy, relative(source, name))) : '';
      return text !== '' && text === textOf(join(sources.trees.old, name));
    }),
  );
}
