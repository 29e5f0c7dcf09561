/** A service's build must include the modules of its repository that it depends on, or it gets another revision's. */

import { dirname, join, relative, resolve } from 'node:path';
import { shellQuote } from '../../../util/shell-quote.ts';
import { tryGit } from '../../revisions/git.ts';
import { jsonOf, lineageOf, textOf } from '../../revisions/paths.ts';
import { isInside } from '../../revisions/trees.ts';
import { packageManager } from './package-manager.ts';
import { repositoryRoot } from './project.ts';

/** Returns the flags with which Maven builds the current directory as a module of its outermost project. */
export function reactorFlags(): string {
  let top = resolve();
  for (const dir of lineageOf(dirname(top))
    .filter((each) => isInside(each, repositoryRoot()))
    .reverse()) {
    const pom = textOf(join(dir, 'pom.xml')).replace(/<!--.*?-->/gs, '');
    const modules = pom.match(/(?<=<(module|subproject)>)[^<]+/g) ?? [];
    if (modules.some((name) => resolve(dir, name.trim().replace(/pom\.xml$/, '')) === top)) top = dir;
  }
  if (top === resolve()) return '';
  // The shade plug-in would keep a sibling's old classes in a jar that looks up to date. The jar plug-in 3 renamed this.
  const force = '-Djar.forceCreation -Dmaven.jar.forceCreation';
  return `${force} -f ${shellQuote(relative('.', join(top, 'pom.xml')))} -pl ${shellQuote(relative(top, '.'))} -am `;
}

/** Resolves to the commands that build the repository's packages that this one needs, each after its own. */
export async function siblingBuilds(): Promise<string[]> {
  const { stdout = '' } = await tryGit(
    { cwd: '.' },
    'ls-files',
    '-z',
    '-co',
    '--exclude-standard',
    ':(top,glob)**/package.json',
  );
  const files = stdout.split('\0').filter((file) => file.includes('/') && !file.includes('node_modules/'));
  const unvisited = new Map(files.map((file) => [jsonOf(file)?.name, file]));
  const neededBy = (file: string): string[] =>
    Object.keys({ ...jsonOf(file)?.dependencies, ...jsonOf(file)?.devDependencies }).flatMap((name) => {
      const sibling = unvisited.get(name);
      unvisited.delete(name);
      return sibling === undefined ? [] : [...neededBy(sibling), sibling];
    });
  const { program } = await packageManager();
  return neededBy('package.json')
    .filter((file) => jsonOf(file)?.scripts?.build)
    .map((file) => `(cd ${shellQuote(dirname(file))} && ${program} run build)`);
}
