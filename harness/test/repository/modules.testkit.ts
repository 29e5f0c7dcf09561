/** Projects whose number is in a sibling module, which their tool links, copies or installs. */
import { findProgram } from '../../clusters/requirements.ts';
import { type BuildSystem, JVM, moduleOf, PIP_INSTALL, PYPROJECT, VENV } from './build-systems.testkit.ts';

const idOf = (name: string): string =>
  `<groupId>invalid.example</groupId><artifactId>${name}</artifactId><version>1-SNAPSHOT</version>`;
const pomOf = (name: string, rest = ''): string => `<project><modelVersion>4.0.0</modelVersion>${idOf(name)}${rest}
<properties><maven.compiler.source>11</maven.compiler.source><maven.compiler.target>11</maven.compiler.target></properties></project>`;

export const POMS = {
  'pom.xml': pomOf('all', '<packaging>pom</packaging><modules><module>lib</module><module>server</module></modules>'),
  'lib/pom.xml': pomOf('lib'),
  'server/pom.xml': pomOf('server', `<dependencies><dependency>${idOf('lib')}</dependency></dependencies>`),
};

/** The compiler copies the constant into Main. */
const javaLibrary = (copies: number) => ({
  'lib/src/main/java/Lib.java': `public class Lib { public static final String TEXT = "${moduleOf(copies)}"; }`,
});
const JAVA_MAIN = {
  'server/src/main/java/Main.java':
    'class Main { public static void main(String[] a) { System.out.println(Lib.TEXT); } }',
};

interface Workspace {
  readonly install: string;
  readonly range: string;
  readonly members?: readonly string[];
  readonly files?: Record<string, string>;
  readonly node?: string;
}

/** With a shared cache, the build installs the packages. Without one, the user has. */
const workspace = ({ install, range, members = ['lib', 'server'], files, node = 'node' }: Workspace): BuildSystem => ({
  source: (copies) => ({ 'lib/index.js': `console.log("${moduleOf(copies)}");` }),
  project(shared) {
    const cache = shared ?? 'target';
    return {
      files: {
        'package.json': JSON.stringify({ name: 'all', private: true, workspaces: members }),
        'lib/package.json': JSON.stringify({ name: 'sibling', version: '1.0.0' }),
        'server/package.json': JSON.stringify({ name: 'server', version: '1.0.0', dependencies: { sibling: range } }),
        'server/main.js': "require('sibling');",
        ...files,
      },
      setUp: install,
      update: `rm -rf node_modules server/node_modules && ${install}`,
      build: `${shared === undefined ? 'true' : install} >&2 && ${node} server/main.js`,
      environment: {
        npm_config_cache: `${cache}/npm`,
        npm_config_logs_max: '0',
        npm_config_offline: 'true',
        ...(shared === undefined ? { npm_config_store_dir: 'target/pnpm' } : { XDG_DATA_HOME: shared }),
        YARN_CACHE_FOLDER: `${cache}/yarn`,
        YARN_ENABLE_GLOBAL_CACHE: String(shared !== undefined),
        YARN_ENABLE_IMMUTABLE_INSTALLS: 'false',
        YARN_ENABLE_TELEMETRY: '0',
      },
    };
  },
});

const pnpm = (setting: string): BuildSystem =>
  workspace({
    install: 'pnpm install',
    range: 'workspace:*',
    files: { 'pnpm-workspace.yaml': `packages: [lib, server]\n${setting}` },
  });

export const MODULES: Readonly<Record<string, BuildSystem>> = {
  'Maven modules': {
    source: javaLibrary,
    project: (shared) => ({
      files: { ...POMS, ...JAVA_MAIN },
      build: `rm -rf server/target; { ${
        shared === undefined
          ? 'mvn -B -q -pl server -am compile'
          : 'mvn -B -q -pl lib install && mvn -B -q -pl server compile'
      }; } >&2 && java -cp server/target/classes Main`,
      environment: shared === undefined ? {} : { MAVEN_OPTS: `${JVM} -Dmaven.repo.local=${shared}` },
    }),
  },
  'Gradle projects': {
    source: javaLibrary,
    project: (shared) => ({
      files: {
        ...JAVA_MAIN,
        'settings.gradle': "include 'lib', 'server'",
        'gradle.properties': `group=invalid.example\nversion=1-SNAPSHOT\norg.gradle.daemon=false\norg.gradle.jvmargs=${JVM}`,
        'lib/build.gradle': `plugins { id 'java'; id 'maven-publish' }
publishing { publications { lib(MavenPublication) { from components.java } } }`,
        'server/build.gradle': `plugins { id 'java' }\nrepositories { mavenLocal() }
dependencies { implementation ${shared === undefined ? "project(':lib')" : "'invalid.example:lib:1-SNAPSHOT'"} }`,
      },
      build: `${shared === undefined ? 'true' : 'gradle -q publishToMavenLocal'} >&2 && gradle -q classes >&2 && java -cp server/build/classes/java/main Main`,
      environment: shared === undefined ? {} : { MAVEN_OPTS: '', GRADLE_OPTS: `${JVM} -Dmaven.repo.local=${shared}` },
    }),
  },
  'npm workspaces': workspace({ install: 'npm install', range: '*' }),
  'pnpm workspaces': pnpm(''),
  'pnpm injected packages': pnpm('injectWorkspacePackages: true\ndedupeInjectedDeps: false'),
  'Yarn 1 workspaces': workspace({ install: 'yarn install --offline', range: '*' }),
  'Yarn 1 file copies': workspace({ install: 'yarn install --offline', range: 'file:../lib', members: ['server'] }),
  'Yarn 4 workspaces': workspace({
    install: 'yarn install',
    range: 'workspace:*',
    node: 'yarn node',
    files: { '.yarnrc.yml': `yarnPath: ${findProgram(process.env, 'yarn-berry.js')}` },
  }),
  'a Python sibling': {
    source: (copies) => ({ 'lib/src/service/__main__.py': `print("${moduleOf(copies)}")\n` }),
    project: (directory = 'target') => ({
      files: { 'lib/pyproject.toml': PYPROJECT, 'lib/src/service/__init__.py': '' },
      build: `rm -rf lib/build; ${VENV} ${directory} && ${directory}/bin/python ${PIP_INSTALL} ./lib >&2 && ${directory}/bin/python -m service`,
    }),
  },
  'an ignored go.work': {
    source: (copies) => ({ 'lib/lib.go': `package lib\nconst Text = "${moduleOf(copies)}"\n` }),
    project: (shared) => ({
      files: {
        'lib/go.mod': 'module lib\ngo 1.21\n',
        'server/go.mod': 'module server\ngo 1.21\n',
        'server/main.go': 'package main\nimport "lib"\nfunc main() { println(lib.Text) }\n',
      },
      setUp: `go work init ./server ${shared === undefined ? '.' : '$PWD'}/lib`,
      build: 'go run ./server 2>&1',
    }),
  },
};
