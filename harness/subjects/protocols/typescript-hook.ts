/** Module loader hooks for a user's TypeScript (dist/typescript.js). */
import { readFileSync, statSync } from 'node:fs';
import type { LoadHookContext, ResolveHookContext } from 'node:module';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';

const TYPESCRIPT = /\.m?ts(\?again)?$/;

type NextHook<Context, T> = (target: string, context: Context) => T;

/**
 * Resolves `./x.js` and `./x` to x.ts, as TypeScript does, if the named file does not exist. Passes the query of
 * `importAgain` on to relative imports.
 */
export function resolve<T>(specifier: string, context: ResolveHookContext, next: NextHook<ResolveHookContext, T>): T {
  const { parentURL = '' } = context;
  const isFile = (name: string): boolean =>
    statSync(new URL(name, parentURL), { throwIfNoEntry: false })?.isFile() === true;
  const isUnresolved = specifier.startsWith('.') && TYPESCRIPT.test(parentURL) && !isFile(specifier);
  const tsSpecifier = /\.m?js$/.test(specifier) ? specifier.replace(/js$/, 'ts') : `${specifier}.ts`;
  const query = specifier.startsWith('.') && parentURL.endsWith('?again') ? '?again' : '';
  return next((isUnresolved && isFile(tsSpecifier) ? tsSpecifier : specifier) + query, context);
}

export function load<T>(url: string, context: LoadHookContext, next: NextHook<LoadHookContext, T>) {
  if (!TYPESCRIPT.test(url)) return next(url, context);
  const sourcefile = fileURLToPath(url);
  const target = `node${process.versions.node}`;
  const options = { loader: 'ts', format: 'esm', target, sourcemap: 'inline', sourcefile } as const;
  const { code } = transformSync(readFileSync(sourcefile, 'utf8'), options);
  return { format: 'module', source: code, shortCircuit: true };
}
