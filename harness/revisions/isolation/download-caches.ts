/**
 * What both builds share on purpose: caches that go by content or version, and so cannot mix revisions. They spare a
 * second download, and the old side's members may load files from them.
 */
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import { makeDirectories } from '../../host/directories.ts';
import { realPathOf } from '../paths.ts';
import { isInside, type Trees } from '../trees.ts';

/** Returns their paths. Creates those that members need and the build is about to create. */
export function openDownloadCaches(names: readonly string[], { working }: Trees): string[] {
  const { GOPATH, GOMODCACHE, GOCACHE, XDG_CACHE_HOME, XDG_DATA_HOME, YARN_GLOBAL_FOLDER, UV_PYTHON_INSTALL_DIR } =
    process.env;
  const caches: readonly (readonly [path: string, neededWith?: string])[] = [
    [GOMODCACHE || join(GOPATH || 'go', 'pkg/mod')],
    [GOCACHE || join(XDG_CACHE_HOME || '.cache', 'go-build')],
    [
      join(YARN_GLOBAL_FOLDER || (XDG_DATA_HOME ? join(XDG_DATA_HOME, 'yarn/berry') : '.yarn/berry'), 'cache'),
      '.yarnrc.yml',
    ],
    [UV_PYTHON_INSTALL_DIR || join(XDG_DATA_HOME || '.local/share', 'uv/python'), 'uv.lock'],
  ];
  return caches.flatMap(([given, neededWith]) => {
    const path = realPathOf(resolve(homedir(), given));
    if (isInside(path, working)) return [];
    if (names.some((name) => basename(name) === neededWith)) attempt(() => makeDirectories(path));
    return path;
  });
}
