/** The workflow's steps that install the programs which the build and the members run. */
import { basename } from 'node:path';
import type { CommandNeeds } from './command-needs.ts';
import { repositoryRoot } from './project.ts';
import { installedVersion, javaVersions, pythonVersion } from './tool-versions.ts';

const JAVA = /^(javac?|jar|jlink|mvnw?|gradlew?|sbt|ant|kotlinc)$/;
const PYTHON = /^(python|pip)(3(\.\d+)?)?$/;
const FROM_PYPI = ['uv', 'poetry', 'pdm', 'pipenv', 'hatch'];
const FROM_NPM = ['pnpm', 'bun'];
/** The shell's own commands, and what a build is likely to use of GitHub's image ubuntu-24.04. */
const ON_RUNNER = `. : [ [[ cd echo eval exit export false for printf pwd set source test trap true umask unset wait
  apt-get awk bash cat chmod cp curl date find git grep gzip head install jq ln ls mkdir mv rm rsync sed sh sleep sort
  tail tar tee touch tr unzip wget xargs zip bazel c++ cargo cc clang cmake docker g++ gcc go make ninja node npm npx
  perl pipx rustc rustup yarn`.split(/\s+/);

const action = (name: string, inputs: Readonly<Record<string, string>>): string[] => [
  `- uses: ${name}`,
  '  with:',
  // Without quotes, YAML would read the version 3.10 as 3.1.
  ...Object.entries(inputs).map(([key, value]) => `    ${key}: ${JSON.stringify(value)}`),
];

/** `packageManager` is installed by another step. `gaps` says what the runner will lack. */
export async function toolSteps({ programs, scriptWords, directories }: CommandNeeds, packageManager: string) {
  const nameOf = (word: string): string => basename(word).replace(/^(uv|bun)x$/, '$1');
  const names = [...programs, ...scriptWords].map(nameOf);
  const needs = (name: string): boolean => name !== packageManager && names.includes(name);
  const steps: string[] = [];
  const gaps: string[] = [];

  if (names.some((name) => JAVA.test(name))) {
    const versions = (await javaVersions(directories)).join('\n');
    if (versions === '') gaps.push("the project's JDK: its version is unknown, so add actions/setup-java");
    else steps.push(...action('actions/setup-java@v6', { distribution: 'temurin', 'java-version': versions }));
  }
  if (needs('sbt')) steps.push('- uses: sbt/setup-sbt@v1');
  // The runner has only the newest Gradle, which rejects many older builds.
  const gradle = needs('gradle') && (await installedVersion('gradle', /^Gradle (\d[\w.-]+)/m));
  if (gradle)
    steps.push(...action('gradle/actions/setup-gradle@v6', { 'gradle-version': gradle, 'cache-disabled': 'true' }));

  if (names.some((name) => PYTHON.test(name) || FROM_PYPI.includes(name))) {
    const [named] = programs.flatMap((program) => /python(3\.\d+)$/.exec(program)?.[1] ?? []);
    const version = named ?? (await pythonVersion(directories));
    if (version !== undefined) steps.push(...action('actions/setup-python@v7', { 'python-version': version }));
  }
  for (const name of [...FROM_PYPI, ...FROM_NPM].filter(needs)) {
    const [install, separator] = FROM_PYPI.includes(name) ? ['pipx install', '=='] : ['npm install --global', '@'];
    steps.push(`- run: ${install} ${[name, (await installedVersion(name)) ?? []].flat().join(separator)}`);
  }

  const known = [...ON_RUNNER, ...FROM_PYPI, ...FROM_NPM];
  for (const program of new Set(programs)) {
    const name = nameOf(program);
    const isOfProject =
      /^[^/~$].*\//.test(program) || program.startsWith(`${repositoryRoot()}/`) || /\.(wasm|[cm]?js)$/.test(name);
    if (!isOfProject && !known.includes(name) && !JAVA.test(name) && !PYTHON.test(name))
      gaps.push(`${program}: add a step that installs it, unless the runner has it`);
  }
  return { steps, gaps };
}
