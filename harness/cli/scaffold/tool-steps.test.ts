import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { commit, enterProject } from '../../app/subjects/project.testkit.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { workflowFor } from './workflow.ts';

const INSTALLED = {
  java: 'openjdk version "17.0.9"',
  python3: 'Python 3.10.4',
  uv: 'uv 0.9.1',
  poetry: 'Poetry (version 2.1.3)',
  gradle: 'Gradle 8.10',
  go: 'go1.26.8',
};

/** Returns the versions and commands of the added steps, and the unknown programs, for a project in `server/`. */
async function toolsFor(build: string | undefined, files: Record<string, string>, program = 'node'): Promise<string> {
  const root = enterProject({
    ...Object.fromEntries(
      Object.entries(INSTALLED).map(([name, text]) => [`bin/${name}`, `#!/bin/sh\necho '${text}'`]),
    ),
    'package.json': '{"devDependencies": {"hearsay": "1"}}',
    'server/README': '',
    ...files,
  });
  commit(root);
  process.chdir('server');
  vi.stubEnv('PATH', `${root}/bin:${process.env.PATH}`).stubEnv('JAVA_HOME', root);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { subject } = await resolveOptions({ system: 'serf' });
  const only = { ...subject.only, program: program.replace('ROOT', root), install: undefined };
  const { text, gaps } = await workflowFor({ ...subject, only } as typeof subject, {}, build);
  const steps: { uses?: string; run?: string; with?: object }[] = parse(text).jobs.scenario.steps.slice(2, -4);
  const shown = steps.map(
    (step) =>
      Object.entries(step.with ?? {})
        .find(([key]) => key.endsWith('-version'))
        ?.join(' ')
        .replace('-version', '') ??
      step.uses ??
      step.run,
  );
  return [...shown, ...gaps.map((gap) => `${gap.split(':')[0]}?`)].join(', ');
}

const UV = 'python 3.10, pipx install uv==0.9.1';

test.each<[string, Record<string, string>, string]>([
  ['uv sync --locked --inexact', {}, UV],
  [
    'test -d .venv || python3 -m venv .venv && poetry install',
    { '.python-version': '\ufeff3.13.1\r\n', 'server/.venv/pyvenv.cfg': 'version = 3.11.2' },
    'python 3.13, pipx install poetry==2.1.3',
  ],
  ['.venv/bin/pip install .', { 'server/.venv/pyvenv.cfg': 'version_info = 3.12.1' }, 'python 3.12'],
  ['python3.9 -m venv .venv', {}, 'python 3.9'],
  [
    'mvn -f ../pom.xml -pl server -am package',
    { 'pom.xml': '<maven.compiler.release>21</maven.compiler.release>' },
    'java 21',
  ],
  ['../mvnw package', { 'pom.xml': '<target>1.8</target><!-- <release>25</release> -->' }, 'java 17'],
  ['sbt assembly', { '.sdkmanrc': '# JDK\r\njava=11.0.2-tem\r\n' }, 'java 11, sbt/setup-sbt@v1'],
  ['gradle assemble', { '.tool-versions': 'java temurin-21.0.1+12' }, 'java 21, gradle 8.10'],
  ['../gradlew assemble', { gradlew: '#!/bin/sh\ngradle', 'build.gradle.kts': 'jvmToolchain(11)' }, 'java 11\n17'],
  ['(cd ../api && CI=1 timeout 5m mvn package 2>&1)', { 'api/.java-version': '1.8' }, 'java 8'],
  ['go build -C ../api', { 'api/go.mod': '' }, 'go 1.26.8'],
  ['make -C .. build', { Makefile: '# Not poetry.\r\nUV ?= uv\r\nbuild:\r\n\t$(UV) sync' }, UV],
  ['./build.sh', { 'server/build.sh': 'uv sync; ls src/main/java/' }, UV],
  ['bash -ec "uvx ruff && just build"', {}, `${UV}, just?`],
  [
    'npm run build',
    {
      'server/package.json':
        '{"dependencies": {"hearsay": "1"}, "scripts": {"build": "npm run a", "a": "uv sync", "b": "sbt"}}',
    },
    UV,
  ],
  ['if [ -f a ]; then mix release; fi; /opt/zig build', {}, 'mix?, /opt/zig?'],
  ['docker build --label "a; mvn" -t a:$(date +%s) java > log # uv', { 'pom.xml': '', 'uv.lock': '' }, ''],
])('installs what %s needs', async (build, files, expected) => {
  expect(await toolsFor(build, files)).toBe(expected);
});

test.each([
  ['java', undefined, 'java 17'],
  ['ROOT/server/.venv/bin/python', 'true', 'python 3.10'],
  ['ROOT/server/.venv/bin/python', undefined, 'python 3.10, ./.venv/bin/python?'],
  ['ROOT/target/my shop', 'cargo build', ''],
  ['elixir', 'true', 'elixir?'],
])("installs or names the adapter's program %s, with the build %s", async (program, build, expected) => {
  expect(await toolsFor(build, {}, program)).toBe(expected);
});
