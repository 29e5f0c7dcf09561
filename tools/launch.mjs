// Bundles and runs a development program: node tools/launch.mjs NAME [ARGUMENT...]. CONTRIBUTING.md says what each does.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, transform } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const [name] = process.argv.splice(2, 1);
const outfile = join(root, `node_modules/.cache/tools/${name}.mjs`);

/** Each module finds the files beside its source. */
const sourceLocations = {
  name: 'source-locations',
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const define = { 'import.meta.url': JSON.stringify(pathToFileURL(path)) };
      return { contents: (await transform(readFileSync(path, 'utf8'), { loader: 'ts', define })).code };
    }),
};

await build({
  stdin: {
    contents: `import './harness/test/install-extensions.testkit.ts'; import './tools/${name}.testkit.ts';`,
    resolveDir: root,
  },
  bundle: true,
  platform: 'node',
  format: 'esm',
  packages: 'external',
  logLevel: 'error',
  plugins: [sourceLocations],
  outfile,
});
await import(pathToFileURL(outfile).href);
