/** A tiny project for each build system. Its build writes out/copies.mjs: how often a protocol sends each message. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface BuildSystem {
  readonly needsEngine?: true;
  /** Whether a process that the build has not started writes its output. */
  readonly escapesOverlay?: true;
  /** The one file that depends on the number. */
  source(copies: number): Record<string, string>;
  /** `shared` is a directory outside the repository, if all checkouts use one cache. */
  project(shared: string | undefined): {
    readonly files: Record<string, string>;
    /** Prints the module. */
    readonly build: string;
    readonly environment?: Record<string, string>;
    /** Runs once, before the first commit. */
    readonly setUp?: string;
    /** What the user runs after the second commit. */
    readonly update?: string;
    readonly tearDown?: string;
  };
}

export const JVM = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC';
export const moduleOf = (copies: number): string => `export default ${copies};`;
const TSC = fileURLToPath(new URL('../../../node_modules/typescript/bin/tsc', import.meta.url));
const makefile = (directory: string): string =>
  `${directory}/copies: copies.txt\n\tmkdir -p ${directory} && cat copies.txt > $@\n`;

const rustMain = (copies: number) => ({ 'src/main.rs': `fn main() { println!("${moduleOf(copies)}"); }` });
const CARGO = {
  files: { 'Cargo.toml': '[package]\nname = "service"\nversion = "0.1.0"\nedition = "2021"\n' },
  build: 'cargo run -q --offline',
  setUp: 'cargo generate-lockfile -q --offline',
};

/** Debian's pip and setuptools, so that nothing is downloaded. */
export const VENV = '/usr/bin/python3 -m venv --without-pip --system-site-packages';
export const PIP_INSTALL = '-m pip install -q --no-index --no-build-isolation';
export const PYPROJECT =
  '[build-system]\nrequires = ["setuptools"]\nbuild-backend = "setuptools.build_meta"\n[project]\nname = "service"\nversion = "1"\n';

export const BUILD_SYSTEMS: Readonly<Record<string, BuildSystem>> = {
  make: {
    source: (copies) => ({ 'copies.txt': moduleOf(copies) }),
    project: (directory = 'target') => ({
      files: { Makefile: makefile(directory) },
      build: `make -s && cat ${directory}/copies`,
    }),
  },
  'edited generated files': {
    source: (copies) => ({ 'copies.txt': moduleOf(copies) }),
    project: (directory = 'target') => ({
      files: {
        template: 'change me',
        Makefile: `all: .env ${directory}/.env\n.env ${directory}/.env: template\n\tmkdir -p $(@D) && cp template $@\n`,
      },
      update: `echo mine | tee .env > ${directory}/.env`,
      build: 'make -s && cat copies.txt',
    }),
  },
  'an ignored link': {
    source: (copies) => ({ 'copies.txt': moduleOf(copies) }),
    project: (directory = 'build') => ({
      files: { Makefile: makefile('target') },
      setUp: `mkdir ${directory} && ln -s ${directory} target`,
      build: 'make -s && cat target/copies',
    }),
  },
  'cargo with target-dir': {
    source: rustMain,
    project: (directory = 'target') => ({
      ...CARGO,
      files: { ...CARGO.files, '.cargo/config.toml': `[build]\ntarget-dir = "${directory}"\n` },
    }),
  },
  cargo: {
    source: rustMain,
    project: (directory = 'target') => ({ ...CARGO, environment: { CARGO_TARGET_DIR: directory } }),
  },
  Go: {
    source: (copies) => ({ 'main.go': `package main\nfunc main() { println("${moduleOf(copies)}") }\n` }),
    project: (shared) => ({
      files: { 'go.mod': 'module service\ngo 1.21\n' },
      build: `dir=${shared ?? '$PWD/target'}; GOBIN=$dir go install && $dir/service 2>&1`,
    }),
  },
  Maven: {
    source: (copies) => ({
      'src/main/java/Main.java': `class Main { public static void main(String[] a) { System.out.println("${moduleOf(copies)}"); } }`,
    }),
    project: (directory = 'target') => ({
      files: {
        'pom.xml': `<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>service</artifactId><version>1</version>
<properties><maven.compiler.source>11</maven.compiler.source><maven.compiler.target>11</maven.compiler.target></properties>
<build><directory>${directory}</directory></build></project>`,
      },
      build: `mvn -B -q compile >&2 && java -cp ${directory}/classes Main`,
    }),
  },
  'incremental tsc': {
    source: (copies) => ({ 'src/copies.ts': moduleOf(copies) }),
    project(outDir = 'target') {
      const state = { outDir, rootDir: 'src', incremental: true, tsBuildInfoFile: join(outDir, 'tsbuildinfo') };
      const compilerOptions = { ...state, module: 'esnext', lib: ['es5'], types: [], skipLibCheck: true };
      return {
        files: { 'tsconfig.json': JSON.stringify({ compilerOptions, include: ['src'] }) },
        build: `node ${TSC} --build >&2 && cat ${outDir}/copies.js`,
      };
    },
  },
  'editable Python': {
    source: (copies) => ({ 'src/service/__main__.py': `print("${moduleOf(copies)}")\n` }),
    project(shared) {
      const python = `${shared ?? 'target'}/bin/python`;
      const install = `[ -e ${python} ] || { ${VENV} ${shared ?? 'target'} && ${python} ${PIP_INSTALL} -e . >&2; }`;
      return {
        files: { 'pyproject.toml': PYPROJECT, 'src/service/__init__.py': '' },
        build: `${install}; ${python} -m service`,
      };
    },
  },
  Docker: {
    needsEngine: true,
    source: (copies) => ({ 'copies.txt': moduleOf(copies) }),
    project(shared) {
      const programs = ['/bin/sh', '/bin/cat', '/bin/mkdir', '/usr/bin/make'];
      const tools = new Set(execFileSync('ldd', programs, { encoding: 'utf8' }).match(/\/[^\s:]+/g));
      const mount = shared === undefined ? '' : '--mount=type=cache,target=/target';
      // The notes are a later layer than the source, whose cached layer then keeps its file times.
      const Dockerfile = `FROM scratch AS build\nCOPY tools Makefile copies.txt /\nCOPY notes /
RUN ${mount} make && cat /target/copies > /copies\nFROM scratch\nCOPY --from=build /copies /\n`;
      return {
        files: { Dockerfile, Makefile: makefile('/target') },
        setUp: `mkdir tools && cp --parents ${[...tools].join(' ')} tools`,
        // Debian's client needs no plugin for BuildKit.
        build: '/usr/bin/docker build -q --network none --output target . >&2 && cat target/copies',
        environment: { DOCKER_BUILDKIT: '1' },
      };
    },
  },
};
