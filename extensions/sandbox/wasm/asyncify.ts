/**
 * Makes Rust, C and Zig programs suspendable with Binaryen's Asyncify, which unwinds the stack into memory when the
 * program blocks and rewinds it on resume: https://kripken.github.io/blog/wasm/2019/07/16/asyncify.html
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkFreeSpace } from '../../../harness/clusters/common/free-space.ts';
import { hasProgram, isProgram } from '../../../harness/clusters/requirements.ts';
import { withScratch } from '../../../harness/host/scratch.ts';
import { environmentFor } from '../../../util/environment.ts';
import { excerpt, UnavailableError, UserError } from '../../../util/errors.ts';
import { cachedBuild } from '../build-cache.ts';
import { BLOCKING_CALLS } from './wasi.ts';

/** WebAssembly features that compilers emit and Node.js supports. */
const FEATURES = [
  'bulk-memory',
  'sign-ext',
  'nontrapping-float-to-int',
  'mutable-globals',
  'multivalue',
  'reference-types',
  'simd',
];
const BLOCKING_IMPORTS = BLOCKING_CALLS.map((name) => `wasi_snapshot_preview1.${name}`).join(',');
const FLAGS = [
  '--strip-dwarf',
  '--asyncify',
  `--pass-arg=asyncify-imports@${BLOCKING_IMPORTS}`,
  '--mvp-features',
  ...FEATURES.map((name) => `--enable-${name}`),
];

/**
 * Applies Asyncify to a module. The result is cached, because this takes seconds per MB. `file` names the program in
 * errors.
 */
export function asyncify(module: Uint8Array, file: string): Uint8Array {
  const hash = createHash('sha256').update(FLAGS.join()).update(module).digest('hex');
  return cachedBuild(hash, () => runWasmOpt(module, file));
}

function runWasmOpt(module: Uint8Array, file: string): Uint8Array {
  return withScratch(({ path: tempDir, marker }) => {
    const [from, to] = [join(tempDir, 'given.wasm'), join(tempDir, 'made.wasm')];
    writeFileSync(from, module);
    const { status, stderr } = spawnSync(findOptimizer(file), [from, ...FLAGS, '-o', to], {
      encoding: 'utf8',
      ...environmentFor('command', marker),
    });
    // A truncated module must not get into the cache.
    checkFreeSpace(tempDir);
    if (status === 0) return readFileSync(to);
    throw new UserError(
      `wasm-opt cannot instrument this program: ${excerpt(stderr)}`,
      file,
      'build it for WASI preview 1',
    );
  });
}

function findOptimizer(file: string): string {
  if (hasProgram(process.env, 'wasm-opt')) return 'wasm-opt';
  const localBin = join('node_modules', '.bin', 'wasm-opt');
  if (isProgram(localBin)) return localBin;
  const what =
    'wasm-opt is not installed, and the simulator needs it to suspend programs that are not in Go or JavaScript';
  const hint = 'install Binaryen: apt-get install binaryen, brew install binaryen, or npm install binaryen';
  throw new UnavailableError(what, file, hint);
}
