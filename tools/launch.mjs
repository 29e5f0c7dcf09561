// Bundles and runs a development program: npm run tool -- NAME [ARGUMENT...]. tools/README.md says what each does.
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, transform } from 'esbuild';

const root = dirname(import.meta.dirname);
const EXIT_USAGE = 64;
const [name = ''] = process.argv.splice(2, 1);
const names = readdirSync(join(root, 'tools')).flatMap((file) => file.match(/^.+(?=\.testkit\.ts$)/) ?? []);
if (!names.includes(name)) {
  console.error(`unknown development program: ${JSON.stringify(name)}; use one of ${names.join(', ')}`);
  process.exit(EXIT_USAGE);
}
const outfile = join(root, `node_modules/.cache/tools/${name}.mjs`);

/** Each module finds the files beside its source. */
const sourceLocations = {
  name: 'source-locations',
  setup: ({ onLoad }) =>
    onLoad({ filter: /\.ts$/ }, async ({ path }) => {
      const define = {
        'import.meta.url': JSON.stringify(pathToFileURL(path)),
        'import.meta.dirname': JSON.stringify(dirname(path)),
      };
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
await import(pathToFileURL(outfile).href).catch((error) => {
  if (!error.code?.startsWith('ERR_PARSE_ARGS')) throw error;
  console.error(`${error.message.split('. ')[0]}; tools/README.md has the arguments of ${name}`);
  process.exit(EXIT_USAGE);
});
