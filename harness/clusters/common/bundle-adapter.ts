/** Bundles a custom adapter and its imports into one module, for backends that cannot read the local files. */
import type { BuildFailure } from 'esbuild';
import { UserError } from '../../../util/errors.ts';

/** Returns the bundle's source. Rejects with a UserError that names what cannot be bundled. */
export async function bundleAdapter(path: string): Promise<string> {
  const { build } = await import('esbuild');
  try {
    const { outputFiles } = await build({
      entryPoints: [path],
      bundle: true,
      write: false,
      logLevel: 'silent',
      format: 'esm',
      platform: 'node',
      // The adapter may run in the user's image.
      target: 'node26',
      // CommonJS packages call `require`, which an ES module does not have.
      banner: {
        js: "import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url);",
      },
    });
    return outputFiles[0]?.text ?? '';
  } catch (error) {
    const [first] = (error as Partial<BuildFailure>).errors ?? [];
    const location = first?.location ? `${first.location.file}:${first.location.line}` : path;
    const hint = 'install the missing modules, or remove imports that are not JavaScript';
    throw new UserError(`the adapter cannot run in a container: ${first?.text ?? error}`, location, hint);
  }
}
