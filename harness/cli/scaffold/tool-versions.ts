/** The versions of a project's tools: those that its files pin, or else those of this machine. */
import { join } from 'node:path';
import { execa } from 'execa';
import { environmentFor } from '../../../util/environment.ts';
import { textIn } from './command-needs.ts';

/** By file name. Group 1 is the version. */
type Patterns = Readonly<Record<string, RegExp>>;

const JAVA_PINS: Patterns = {
  '.java-version': /^(?:[a-z][\w-]*?-)?(?:1\.)?(\d+)/gm,
  '.sdkmanrc': /^java\s*=\s*(\d+)/gm,
  '.tool-versions': /^java\s+(?:[a-z][\w-]*?-)?(\d+)/gm,
  'mise.toml': /^java\s*=\s*["'](?:[a-z][\w-]*?-)?(\d+)/gm,
};
const inGradle = (pattern: RegExp): Patterns => ({ 'build.gradle': pattern, 'build.gradle.kts': pattern });
const JAVA_TOOLCHAINS = inGradle(/(?:JavaLanguageVersion\.of|jvmToolchain)\(\s*["']?(\d+)/g);
const JAVA_TARGETS: Patterns = {
  'pom.xml': /<(?:(?:maven\.compiler\.)?(?:release|target)|(?:java|jdk)\.version)>\s*(?:1\.)?(\d\d?)\s*</g,
  'build.sbt': /"--?(?:release|target)(?:",\s*"|:)(?:1\.)?(\d+)/g,
  ...inGradle(/(?:source|target)Compatibility[\s='"]+(?:JavaVersion\.VERSION_)?(?:1[._])?(\d+)/g),
};
const PYTHON_PINS: Patterns = {
  '.python-version': /^(?:cpython[-@])?(3\.\d+)/gm,
  '.tool-versions': /^python\s+(3\.\d+)/gm,
  'mise.toml': /^python\s*=\s*["'](3\.\d+)/gm,
};
const PYTHON_ENVIRONMENTS: Patterns = {
  '.venv/pyvenv.cfg': /^version(?:_info)?\s*=\s*(3\.\d+)/gm,
};

function versionsIn(directories: readonly string[], patterns: Patterns): string[] {
  return directories.flatMap((dir) =>
    Object.entries(patterns).flatMap(([file, pattern]) => {
      const text = textIn(dir, file).replace(/<!--.*?-->|^\s*\/\/[^\n]*/gms, '');
      return Array.from(text.matchAll(pattern), ([, version = '']) => version);
    }),
  );
}

export async function installedVersion(program: string, pattern = /(\d+\.\d+\.\d+)/, flag = '--version') {
  const options = { reject: false, stdin: 'ignore', timeout: 30_000, ...environmentFor('command') } as const;
  const { failed, stdout, stderr } = await execa(program, [flag], options);
  return failed ? undefined : pattern.exec(`${stdout}\n${stderr}`)?.[1];
}

/** The last is the default JDK. The others are toolchains, for which Gradle accepts no newer one. */
export async function javaVersions(directories: readonly string[]): Promise<string[]> {
  const { JAVA_HOME: home } = process.env;
  const installed = await installedVersion(
    home ? join(home, 'bin/java') : 'java',
    /version "(?:1\.)?(\d+)/,
    '-version',
  );
  const toolchains = versionsIn(directories, JAVA_TOOLCHAINS);
  // A target is only the oldest JDK that can build the project, and its plug-ins may need a newer one.
  const candidates = [installed ?? [], toolchains, versionsIn(directories, JAVA_TARGETS)].flat();
  const [main] = [...versionsIn(directories, JAVA_PINS), ...candidates.sort((a, b) => Number(b) - Number(a))];
  return main === undefined ? [] : [...new Set(toolchains.filter((version) => version !== main)), main];
}

export const pythonVersion = async (directories: readonly string[]): Promise<string | undefined> =>
  versionsIn(directories, PYTHON_PINS)[0] ??
  versionsIn(directories, PYTHON_ENVIRONMENTS)[0] ??
  (await installedVersion('python3', /(3\.\d+)/));
