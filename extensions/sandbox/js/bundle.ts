/** Bundles a JavaScript or TypeScript program and its imports into one script. */
import { existsSync, statSync } from 'node:fs';
import { extname } from 'node:path';
import { type BuildFailure, buildSync } from 'esbuild';
import { UserError } from '../../../util/errors.ts';

const SCRIPT_EXTENSIONS = ['.js', '.mjs', '.cjs', '.ts', '.mts'];

export function isScript(path: string): boolean {
  return SCRIPT_EXTENSIONS.includes(extname(path)) && existsSync(path) && statSync(path).isFile();
}

/** Returns the bundle. Throws a UserError if the program cannot be bundled. */
export function bundleScript(file: string): Uint8Array {
  const hint = '--cluster local runs any Node.js program';
  return buildScript(file, (problem) => new UserError(`the simulator cannot run this program: ${problem}`, file, hint));
}

/** Bundles any module for the prelude's runtime. `define` replaces expressions by others. */
export function buildScript(
  file: string,
  errorOf: (problem: string) => UserError,
  define: Record<string, string> = {},
): Uint8Array {
  try {
    const { outputFiles } = buildSync({
      entryPoints: [file],
      // The default is the directory in which esbuild was loaded.
      absWorkingDir: process.cwd(),
      bundle: true,
      write: false,
      platform: 'node',
      format: 'cjs',
      target: 'node26',
      logLevel: 'silent',
      define,
      // Transpile async functions, so that they create promises with the sandbox's Promise class (prelude.cjs).
      supported: { 'async-await': false, 'async-generator': false, 'for-await': false, 'dynamic-import': false },
    });
    return outputFiles[0]?.contents ?? new Uint8Array();
  } catch (error) {
    const [first] = (error as BuildFailure).errors ?? [];
    const where = first?.location == null ? '' : ` at line ${first.location.line}`;
    throw errorOf(`${first?.text ?? String(error)}${where}`);
  }
}
