/**
 * Maven and Gradle take a module that they do not build from the local repository, which has the revision that was
 * installed last. The old build gets a repository of its own, with the user's artifacts but without the project's.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { attempt } from '../../../util/attempt.ts';
import type { Environment } from '../../../util/environment.ts';
import { entriesBelow, realPathOf, textOf } from '../paths.ts';
import type { Sources } from '../sources.ts';
import { inOldTree, isInside } from '../trees.ts';
import type { NamedPath } from './named-paths.ts';

/** Lists the versions of an artifact that were installed rather than downloaded. */
const INSTALLED = 'maven-metadata-local.xml';

export class MavenRepository {
  /** As GROUP:ARTIFACT, by directory in a repository. */
  readonly #modules: ReadonlyMap<string, string>;
  readonly #shared: string;
  readonly #own: string;
  readonly variables: Environment = {};

  constructor(sources: Sources, named: readonly NamedPath[], scratch: string) {
    this.#modules = new Map(
      modulesOf(sources).map(([group, name]) => [join(...group.split('.'), name), `${group}:${name}`]),
    );
    this.#shared = sharedRepository(named);
    this.#own = join(scratch, '.m2');
    if (this.#modules.size === 0) return;
    this.#fill('');
    const option = `-Dmaven.repo.local=${this.#own}`;
    const names = ['MAVEN_OPTS', 'GRADLE_OPTS', ...(process.env.MAVEN_ARGS ? ['MAVEN_ARGS'] : [])];
    this.variables = Object.fromEntries(names.map((name) => [name, `${process.env[name] ?? ''} ${option}`]));
  }

  /** Returns the counterpart of a path in the user's repository, and any other path as it is. */
  redirect(path: string): string {
    return this.#modules.size === 0 ? path : inOldTree(path, { working: this.#shared, old: this.#own });
  }

  /** Whether the file is the user's installed copy of one of the project's modules. */
  isInstalledModule(file: string): boolean {
    const version = dirname(relative(this.#shared, file));
    return isInside(file, this.#shared) && this.#modules.has(dirname(version)) && this.#mayChange(version);
  }

  /** Returns a module of the project that a line of the build's output reports as missing. */
  missingIn(line: string): string | undefined {
    const rest = /(?:could not find|failure to find|be resolved:|descriptor for)(.*)/i.exec(line)?.[1];
    return rest && [...this.#modules.values()].find((name) => rest.includes(` ${name}:`));
  }

  /** Returns a module of the project whose snapshot the build has downloaded. */
  downloaded(): string | undefined {
    const isDeployed = ({ name }: { name: string }): boolean => /-\d{8}\.\d{6}-\d+\.jar$/.test(name);
    return [...this.#modules].find(([path]) => entriesBelow(join(this.#own, path), isDeployed).length > 0)?.[1];
  }

  #mayChange(version: string): boolean {
    const installed = textOf(join(this.#shared, dirname(version), INSTALLED));
    return version.endsWith('-SNAPSHOT') || installed.includes(`<version>${basename(version)}<`);
  }

  /** Links the files that no build replaces, and copies the rest. */
  #fill(directory: string): void {
    const [mayChange, isModule] = [this.#mayChange(directory), this.#modules.has(dirname(directory))];
    if (isModule && mayChange) return;
    mkdirSync(join(this.#own, directory), { recursive: true });
    for (const entry of attempt(() => readdirSync(join(this.#shared, directory), { withFileTypes: true })) ?? []) {
      const [from, to] = [join(this.#shared, directory, entry.name), join(this.#own, directory, entry.name)];
      if (entry.isDirectory()) this.#fill(join(directory, entry.name));
      else if (!isModule && !mayChange && !/^(_|maven-metadata|resolver-)|\.(lastUpdated|lock|txt)$/.test(entry.name))
        symlinkSync(from, to);
      else attempt(() => cpSync(from, to, { preserveTimestamps: true, dereference: true }));
    }
  }
}

function sharedRepository(named: readonly NamedPath[]): string {
  const { MAVEN_ARGS, MAVEN_OPTS, GRADLE_OPTS } = process.env;
  const settings = textOf(join(homedir(), '.m2/settings.xml')).replace(/<!--.*?-->/gs, '');
  const path =
    named.find(({ line, column }) => /maven\.repo\.local=["']?$/.test(line.text.slice(0, column)))?.path ??
    /maven\.repo\.local=(\S+)/.exec(`${MAVEN_ARGS} ${MAVEN_OPTS} ${GRADLE_OPTS}`)?.[1] ??
    /<localRepository>\s*(.*?)\s*</.exec(settings)?.[1]?.replace(/\$\{(user\.home|env\.HOME)\}/, homedir());
  return realPathOf(resolve(path ?? join(homedir(), '.m2/repository')));
}

/** Gradle's scripts are programs, so every group in them is paired with every name. */
function modulesOf({ trees, names }: Sources): [group: string, name: string][] {
  const filesOf = (pattern: RegExp): string[] =>
    names
      .filter((name) => pattern.test(basename(name)))
      .map((name) => join(trees.old, name))
      .filter((file) => existsSync(file));
  const maven = filesOf(/^pom\.xml$/).map((file): [string, string] => {
    const pom = textOf(file).replace(/<!--.*?-->|<(dependencies|build|profiles|reporting)>.*?<\/\1>/gs, '');
    const ownFirst = pom.replace(/<parent>.*<\/parent>/s, '') + pom;
    return [/<groupId>\s*([^<\s]+)/.exec(ownFirst)?.[1] ?? '', /<artifactId>\s*([^<\s]+)/.exec(ownFirst)?.[1] ?? ''];
  });
  const scripts = filesOf(/\.gradle(\.kts)?$|^gradle\.properties$/);
  const valuesOf = (pattern: RegExp): string[] => [
    ...new Set(scripts.flatMap((file) => textOf(file).match(pattern) ?? [])),
  ];
  const projects = [
    ...scripts.map((file) => basename(dirname(file))),
    ...valuesOf(/(?<=(\.name|artifactId)[ =]+["'])[\w.-]+/g),
  ];
  const groups = valuesOf(/(?<=(?:^|[{;])\s*group(Id)?[ =]+["']?)[\w.-]+/gim);
  return [...maven, ...groups.flatMap((group) => projects.map((name): [string, string] => [group, name]))];
}
