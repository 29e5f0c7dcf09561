/** Test support: builds a mutant from mutants.testkit.ts in memory. */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { compileFunction } from 'node:vm';
import { build, type Plugin } from 'esbuild';
import type { AnyProtocol } from '../../../impl/protocol.ts';
import { LATE_MUTANTS } from './late-mutants.testkit.ts';
import { MUTANTS, type Mutant, RARE_MUTANTS, type SourceEdit } from './mutants.testkit.ts';
import { SLOW_MUTANTS } from './slow-mutants.testkit.ts';

const IMPL = fileURLToPath(new URL('../../../impl/', import.meta.url));

/**
 * Returns an esbuild plugin that patches sources as they load. Each edit that matches exactly once is added to
 * `applied`.
 */
function patchPlugin(edits: readonly SourceEdit[], applied: Set<SourceEdit>): Plugin {
  const patchedSource = (path: string): string => {
    let text = readFileSync(path, 'utf8');
    for (const edit of edits) {
      const [file, find, replace] = edit;
      if (!path.endsWith(`/impl/${file}`)) continue;
      if (text.split(find).length === 2) applied.add(edit);
      text = text.replace(find, replace);
    }
    return text;
  };
  return {
    name: 'mutation',
    setup: (hooks) =>
      hooks.onLoad({ filter: /\.ts$/ }, ({ path }) => ({ contents: patchedSource(path), loader: 'ts' })),
  };
}

export function mutantNamed(name: string): Mutant {
  const mutant = [...MUTANTS, ...RARE_MUTANTS, ...SLOW_MUTANTS, ...LATE_MUTANTS].find((each) => each.name === name);
  if (mutant === undefined) throw new Error(`no mutant is called ${name}`);
  return mutant;
}

/**
 * Bundles the mutant into a script that assigns the exports of the protocol's module to the variable `mutant`. `a+b`
 * has both bugs.
 */
export async function mutantScript(name: string): Promise<string> {
  const [first = '', ...others] = name.split('+');
  const mutant = { ...mutantNamed(first), edits: [first, ...others].flatMap((each) => mutantNamed(each).edits) };
  const applied = new Set<SourceEdit>();
  const { outputFiles } = await build({
    entryPoints: [`${IMPL}${mutant.of}/${mutant.of}.ts`],
    bundle: true,
    write: false,
    platform: 'node',
    format: 'iife',
    globalName: 'mutant',
    logLevel: 'silent',
    plugins: [patchPlugin(mutant.edits, applied)],
  });
  const stale = mutant.edits.find((edit) => !applied.has(edit));
  if (stale !== undefined) throw new Error(`${name}: impl/${stale[0]} does not have this exactly once: ${stale[1]}`);
  return outputFiles.map(({ text }) => text).join('');
}

async function load(name: string): Promise<AnyProtocol> {
  const script = await mutantScript(name);
  // The protocol is the module's only export.
  return compileFunction(`${script}; return Object.values(mutant)[0];`, [], { filename: `${name}.js` })();
}

const loaded = new Map<string, Promise<AnyProtocol>>();

/** Returns the mutant as a protocol, under the original protocol's name. Each mutant is built once per process. */
export function mutantProtocol(name: string): Promise<AnyProtocol> {
  const protocol = loaded.get(name) ?? load(name);
  loaded.set(name, protocol);
  return protocol;
}
