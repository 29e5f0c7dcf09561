/** The core stands alone, and a run loads no extension that it does not need. */
// @module-tag slow
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { execaNode } from 'execa';
import { afterAll, expect, test } from 'vitest';
import { EXIT } from '../util/exit-codes.ts';
import { programPath } from './host/program-path.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const work = mkdtempSync(join(tmpdir(), 'hearsay-core-'));
afterAll(() => rmSync(work, { recursive: true, force: true }));
// The bundles find their dependencies, and the programs beside them, as dist/ does.
for (const name of ['node_modules', 'dist']) symlinkSync(join(root, name), join(work, name));

const MAIN_RUN = ['nemesis', '--partition', '--loss', '0.1', '--seed', '1', '--json'];

const ENTRY = `import { writeFileSync } from 'node:fs';
process.on('exit', () => writeFileSync('loaded.json', JSON.stringify(globalThis.loaded)));
const { runCli } = await import('./programs/commands.ts');
process.exit(await runCli(process.argv.slice(2), { stdout: process.stdout, stderr: process.stderr, environment: {} }));`;

/** Bundles the CLI so that each source file notes when it is evaluated. `list` replaces the source of builtins.ts. */
async function bundle(name: string, list?: string) {
  const cwd = join(work, name);
  mkdirSync(cwd);
  const { metafile } = await build({
    stdin: { contents: ENTRY, resolveDir: root },
    absWorkingDir: root,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    metafile: true,
    outfile: join(cwd, 'cli.mjs'),
    plugins: [
      {
        name: 'note-loading',
        setup: ({ onLoad }) =>
          onLoad({ filter: /\.ts$/ }, ({ path }) => {
            const file = relative(root, path);
            const source = (file === 'extensions/builtins.ts' && list) || readFileSync(path, 'utf8');
            return { loader: 'ts', contents: `${source}\n(globalThis.loaded ??= []).push(${JSON.stringify(file)});` };
          }),
      },
    ],
  });
  const run = async (...args: string[]) => {
    const result = await execaNode(join(cwd, 'cli.mjs'), args, { cwd, reject: false });
    const loaded: string[] = JSON.parse(readFileSync(join(cwd, 'loaded.json'), 'utf8'));
    return { ...result, loaded };
  };
  return { run, bundled: Object.keys(metafile.inputs) };
}

test('without any extension, the main run has the same history, and an adapter loads', async () => {
  const { run, bundled } = await bundle('core', 'export const EXTENSIONS = [];');
  expect(bundled.filter((file) => file.startsWith('extensions/'))).toEqual(['extensions/builtins.ts']);
  const args = [...MAIN_RUN, '--cluster', 'sim'];
  const [alone, whole] = [await run(...args), await execaNode(programPath('cli.js'), args, { cwd: work })];
  const { historyHash, properties } = JSON.parse(whole.stdout);
  expect(JSON.parse(alone.stdout)).toMatchObject({ verdict: 'valid', historyHash, properties });
  const refused = await run('nemesis', '--system', 'serf');
  expect(refused).toMatchObject({
    exitCode: EXIT.usage,
    stderr: expect.stringContaining('use the path of an adapter'),
  });
  const planned = await run('nemesis', '--system', join(root, 'examples/my-system.mjs'), '--kill', '--plan-only');
  expect(planned).toMatchObject({ exitCode: EXIT.ok });
});

test('a command loads only the extensions that it uses', async () => {
  const { run } = await bundle('whole');
  const extensionsIn = (files: readonly string[]): string[] => [
    ...new Set(files.flatMap((file) => /^extensions\/(\w+)\/(?!index\.ts|extension-points\.ts)/.exec(file)?.[1] ?? [])),
  ];
  const help = await run('--help');
  expect([help.exitCode, extensionsIn(help.loaded)]).toEqual([EXIT.ok, []]);
  for (const flags of [
    ['--cluster', 'sim'],
    ['--cluster', 'local', '--members', '3', '--time', '2s'],
  ]) {
    const { stdout, loaded } = await run(...MAIN_RUN, ...flags);
    expect(JSON.parse(stdout).historyHash).toBeTruthy();
    // It writes play.html.
    expect(extensionsIn(loaded)).toEqual(['playground']);
  }
});
