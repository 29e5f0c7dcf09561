import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { load, resolve } from './typescript-hook.ts';

const dir = mkdtempSync(join(tmpdir(), 'hearsay-import-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));
const writeModule = (name: string, text: string): string => {
  writeFileSync(join(dir, name), text);
  return pathToFileURL(join(dir, name)).href;
};

it('the hooks resolve ./x.js and ./x to a .ts file, and return synchronously', () => {
  const parentURL = writeModule('parent.ts', '');
  for (const name of ['kinds.ts', 'there.js']) writeModule(name, 'export enum Kind { News }');
  const context = { parentURL, conditions: [], importAttributes: {} };
  const found = ['./kinds.js', './kinds', './there.js', './none.js', 'node:fs'].map((name) =>
    resolve(name, context, (specifier) => specifier),
  );
  expect(found).toEqual(['./kinds.ts', './kinds.ts', './there.js', './none.js', 'node:fs']);
  const url = new URL('./kinds.ts', parentURL).href;
  const loaded = load(url, { conditions: [], format: undefined, importAttributes: {} }, () => undefined);
  expect(loaded).toMatchObject({ format: 'module', source: expect.stringContaining('var Kind') });
});
