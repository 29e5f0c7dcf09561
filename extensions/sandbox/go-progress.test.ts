import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';
import { expect, it } from 'vitest';
import { withScratch } from '../../harness/host/scratch.ts';

it('counts the compiled packages while the calling thread is blocked', () => {
  const printed = withScratch(({ path }) => {
    const [log, output] = [join(path, 'log'), join(path, 'output')];
    const contents = `
      import { readFileSync, writeFileSync } from 'node:fs';
      import { withProgress } from './go-progress.ts';
      writeFileSync(${JSON.stringify(log)}, 'go: downloading a v1\\nexample.org/a\\n# example.org/b\\nnet/http\\n');
      const isReported = () => readFileSync(${JSON.stringify(output)}, 'utf8') !== '';
      withProgress('./checkout', ${JSON.stringify(log)}, () => { while (!isReported()); }, 20);`;
    const resolveDir = fileURLToPath(new URL('.', import.meta.url));
    const outfile = join(path, 'main.mjs');
    buildSync({ stdin: { contents, resolveDir }, bundle: true, platform: 'node', format: 'esm', outfile });
    spawnSync('sh', ['-c', 'exec "$0" "$1" 2> "$2"', process.execPath, outfile, output], { timeout: 60_000 });
    return execFileSync('head', ['-1', output], { encoding: 'utf8' });
  });
  expect(printed).toMatch(/^ {2}\.\/checkout: \d+ s, packages compiled: 2\n$/);
});
