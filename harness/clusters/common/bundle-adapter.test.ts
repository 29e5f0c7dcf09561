import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { UserError } from '../../../util/errors.ts';
import { bundleAdapter } from './bundle-adapter.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-bundle-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

function write(name: string, text: string): string {
  const path = join(dir, name);
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, text);
  return path;
}

it("bundles an adapter's local imports and packages, and names a missing import", async () => {
  write('node_modules/old-client/index.js', "module.exports = { port: require('node:url').parse('x://a:7').port };");
  write('names.mjs', "export const name = 'mine';");
  const adapter = write(
    'adapter.mjs',
    "import { name } from './names.mjs';\nimport old from 'old-client';\nexport default { name, port: old.port };",
  );
  const bundled = write('elsewhere/adapter.mjs', await bundleAdapter(adapter));
  rmSync(join(dir, 'node_modules'), { recursive: true });
  rmSync(join(dir, 'names.mjs'));
  expect((await import(bundled)).default).toEqual({ name: 'mine', port: '7' });
  await expect(bundleAdapter(adapter)).rejects.toThrow(UserError);
  await expect(bundleAdapter(adapter)).rejects.toThrow('"./names.mjs"');
});
