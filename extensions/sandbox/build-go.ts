import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, sep } from 'node:path';
import { Scratch, withScratch } from '../../harness/host/scratch.ts';
import { UserError } from '../../util/errors.ts';
import { firstError, readBuilt, runGo, SIMULATOR_TARGET } from './go-command.ts';
import type { Language } from './language.ts';
import { isWasm } from './wasm/binary.ts';

export const go: Language = {
  isProgram: (path) => (statSync(path).isDirectory() ? readdirSync(path).some(isSource) : isSource(path)),
  buildForSimulator,
  buildNative,
  sources: /\.go$|^go\.(mod|sum)$/,
  root: 'go.mod',
};

const isSource = (name: string): boolean => extname(name) === '.go' && !name.endsWith('_test.go');

function buildForSimulator(program: string): Uint8Array {
  return withScratch(({ path: tempDir }) => {
    const module = join(tempDir, 'program.wasm');
    compile(program, ['-o', module, ...withoutSignals(program, tempDir)], SIMULATOR_TARGET);
    const built = readBuilt(module);
    if (isWasm(built)) return built;
    throw new UserError(
      'this Go package is not a main package',
      program,
      'specify the directory that contains func main',
    );
  });
}

function buildNative(program: string): string {
  const executable = join(new Scratch().removeOnExit().path, 'program');
  compile(program, ['-o', executable], {});
  return executable;
}

const WAIT_FOR_SIGNALS = /^func loop\(\) \{$/m;

/**
 * Returns build flags for an overlay that disables the standard library's signal loop. WebAssembly has no signals, and
 * Go would busy-wait for them and starve everything else.
 */
function withoutSignals(program: string, tempDir: string): readonly string[] {
  const { stdout } = runGo(['env', 'GOROOT', 'GOMODCACHE'], { given: program, cwd: process.cwd() });
  const [root = '', moduleCache] = stdout.split('\n');
  // Go refuses an overlay of a toolchain that it has downloaded. Only programs that wait for signals need one.
  if (moduleCache && root.startsWith(moduleCache + sep)) return [];
  const original = join(root, 'src', 'os', 'signal', 'signal_unix.go');
  const source = existsSync(original) ? readFileSync(original, 'utf8') : '';
  if (!WAIT_FOR_SIGNALS.test(source)) return [];
  const [changed, overlay] = [join(tempDir, 'signal.go'), join(tempDir, 'overlay.json')];
  writeFileSync(changed, source.replace(WAIT_FOR_SIGNALS, '$&\n\tif true {\n\t\treturn\n\t}'));
  writeFileSync(overlay, JSON.stringify({ Replace: { [original]: changed } }));
  return ['-overlay', overlay];
}

function compile(program: string, flags: readonly string[], target: Readonly<Record<string, string>>): void {
  const isFile = isSource(program);
  const isForSimulator = target.GOOS !== undefined;
  const call = { given: program, cwd: isFile ? dirname(program) : program, env: target };
  const build = (more: readonly string[]) =>
    runGo(['build', ...flags, ...more, isFile ? basename(program) : '.'], call);
  const { isOk, stderr } = build([]);
  // Retry with this tag: it is the only way to tell old libraries, such as logrus, that there is no terminal.
  if (isOk || (isForSimulator && build(['-tags', 'appengine']).isOk)) return;
  if (!isForSimulator)
    throw new UserError(`cannot build the program: ${firstError(stderr)}`, program, 'run go build for details');
  const hint = 'if go build succeeds, the program needs cgo or system calls, and requires --cluster local';
  throw new UserError(`cannot build the program for the simulator: ${firstError(stderr)}`, program, hint);
}
