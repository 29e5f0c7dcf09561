/** Finds the command that builds the project in the current directory, and what it builds. */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { shellQuote } from '../../../util/shell-quote.ts';
import { readText } from '../../app/execution/files.ts';
import { reactorFlags, siblingBuilds } from './find-build-siblings.ts';
import { packageManager } from './package-manager.ts';
import { directoryWith, explicitPath, manifestIn } from './project.ts';

const first = (...files: string[]): string | undefined => files.find((file) => existsSync(file));
const textOf = (file: string): string => (existsSync(file) ? readText(file, file) : '');

/** `script` is what Node runs. */
export async function nodeBuild(script: string): Promise<string | undefined> {
  const { scripts } = manifestIn('.');
  const { program } = await packageManager();
  const name = (['build', 'compile'] as const).find((each) => scripts?.[each]);
  if (name !== undefined) return `${program} run ${name}`;
  const emits =
    existsSync('tsconfig.json') &&
    !/^(?!\s*\/\/).*"(noEmit|emitDeclarationOnly)":\s*true/m.test(textOf('tsconfig.json'));
  return emits && script.endsWith('js') ? `${program === 'npm' ? 'npx --no --' : program} tsc --build` : undefined;
}

export function jvmBuild(): string | undefined {
  const wrapped = (program: string): string => {
    const directory = directoryWith(`${program}w`);
    return directory === undefined ? program : explicitPath('.', join(directory, `${program}w`));
  };
  if (existsSync('pom.xml')) return `${wrapped('mvn')} --batch-mode --quiet -DskipTests ${reactorFlags()}package`;
  const gradle = first('build.gradle', 'build.gradle.kts', 'settings.gradle', 'settings.gradle.kts');
  if (gradle === undefined) return existsSync('build.sbt') ? 'sbt assembly' : undefined;
  return `${wrapped('gradle')} ${/[\w.]+\.shadow\b/.test(textOf(gradle)) ? 'shadowJar' : 'assemble'}`;
}

export const VENV_PYTHON = '.venv/bin/python';

/** Each checkout gets an environment of its own. */
export function pythonBuild(): string | undefined {
  if (existsSync('uv.lock')) return 'uv sync --locked --inexact';
  const venv = 'test -d .venv || python3 -m venv .venv';
  if (existsSync('poetry.lock')) return `${venv} && poetry install`;
  // A pyproject.toml may have only the settings of tools.
  const isPackage = existsSync('setup.py') || /^\[(project|build-system)\]/m.test(textOf('pyproject.toml'));
  const wanted = [existsSync('requirements.txt') && '-r requirements.txt', isPackage && '-e .'].filter(Boolean);
  return wanted.length === 0 ? undefined : `${venv} && ${VENV_PYTHON} -m pip install --quiet ${wanted.join(' ')}`;
}

/** Returns the largest jar that has been built, since that has the dependencies, or the script of a Python service. */
export function otherEntry(): string | undefined {
  if (jvmBuild() !== undefined)
    return ['target', 'build/libs']
      .flatMap((dir) => (existsSync(dir) ? readdirSync(dir).map((name) => join(dir, name)) : []))
      .filter((file) => /(?<!-(sources|javadoc|tests|plain))\.jar$/.test(file))
      .sort((a, b) => statSync(b).size - statSync(a).size)[0];
  const script = /^\[(?:project|tool\.poetry)\.scripts\]\s*(?:#.*\s*)*"?([\w.-]+)"?\s*=/m.exec(
    textOf('pyproject.toml'),
  )?.[1];
  return script === undefined ? first('server.py', 'service.py', 'main.py', 'app.py') : `.venv/bin/${script}`;
}

/** Resolves to the command that builds `file`, which need not exist yet. */
export async function buildOf(file: string): Promise<string | undefined> {
  const path = relative('.', file);
  if (path.startsWith('..') || !(/[./]/.test(file) || existsSync(file))) return undefined;
  if (/\.[cm]?[jt]s$/.test(path))
    return [...(await siblingBuilds()), (await nodeBuild(path)) ?? []].flat().join(' && ') || undefined;
  if (/\.py$|^\.venv\//.test(path)) return pythonBuild();
  if (/\.jar$|^target\/classes/.test(path) && jvmBuild() !== undefined) return jvmBuild();
  if (/(^|\/)build\/install\//.test(path)) return jvmBuild()?.replace(/(assemble|shadowJar)$/, 'installDist');
  const profile = /^target\/(debug|release)\/[^/]+$/.exec(path)?.[1];
  if (profile !== undefined && existsSync('Cargo.toml'))
    return `cargo build${profile === 'release' ? ' --release' : ''} --target-dir target --bin ${shellQuote(basename(path))}`;
  const main = existsSync('go.mod') && (first(`./cmd/${basename(path)}`) ?? (existsSync('main.go') && '.'));
  if (main && !path.endsWith('.sh')) return `go build -o ${shellQuote(path)} ${shellQuote(main)}`;
  // The default target could do anything.
  const target = [path, 'build'].find((name) => `\n${textOf('Makefile')}`.includes(`\n${name}:`));
  return target && `make ${shellQuote(target)}`;
}
