import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { rejectionOf } from '../cli/wording.testkit.ts';
import { ROOT } from '../clusters/common/context.testkit.ts';
import { loadProtocols } from './load-custom-protocols.ts';
import { builtinProtocols } from './protocol-registry.ts';
import { withNewModule } from './subjects/new-build.ts';

const directory = mkdtempSync(join(tmpdir(), 'hearsay-load-'));
afterAll(() => rmSync(directory, { recursive: true }));
const example = join(ROOT, 'examples/my-protocol.mjs');

it('returns a new set and changes neither the built-in one, the environment nor the console', async () => {
  const before = { environment: { ...process.env }, log: console.log };
  const { protocols, names } = await loadProtocols(['swim', example], {});
  expect(names).toEqual(['swim', 'my-protocol']);
  expect(protocols.byName.has('my-protocol')).toBe(true);
  expect(builtinProtocols().byName.has('my-protocol')).toBe(false);
  expect({ environment: { ...process.env }, log: console.log }).toEqual(before);
});

it('loads a file once if both the command line and HEARSAY_PROTOCOLS name it', async () => {
  const listed = relative('.', example);
  const { protocols, names } = await loadProtocols([example], { HEARSAY_PROTOCOLS: listed });
  expect([names, protocols.sources.files]).toEqual([['my-protocol'], [listed]]);
});

it('refuses two files with the same protocol name in one call', async () => {
  const copy = join(directory, 'copy.mjs');
  copyFileSync(example, copy);
  expect(await rejectionOf(loadProtocols([example, copy], {}))).toMatchInlineSnapshot(
    `"UserError: two files define the protocol my-protocol (given: <path>); rename or remove one"`,
  );
});

function renamedExample(name: string, file: string): string {
  const source = `import mine from '${pathToFileURL(example)}';\nexport default { ...mine, name: '${name}' };`;
  writeFileSync(join(directory, file), source);
  return join(directory, file);
}

it('prefers a custom protocol to a shipped library of its name, also in an upgrade', async () => {
  const [old, next] = [renamedExample('dskit', 'old.mjs'), renamedExample('dskit', 'next.mjs')];
  const { protocols, names } = await loadProtocols([example, old], {});
  expect(names).toEqual(['my-protocol', 'dskit']);
  expect(protocols.byName.get('dskit')).not.toBe(builtinProtocols().byName.get('dskit'));
  expect((await withNewModule(protocols, next)).sources.newFiles).toEqual([example, next]);
  await expect(loadProtocols([old, next], {})).rejects.toThrow('two files define the protocol dskit');
});

it("refuses the name of one of hearsay's own protocols", async () => {
  await expect(loadProtocols([renamedExample('swim', 'swim.mjs')], {})).rejects.toThrow('a built-in protocol has');
});
