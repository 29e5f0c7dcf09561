/** The Go that builds a module: the installed one, or the one that it switches to by GOTOOLCHAIN. */
import { existsSync } from 'node:fs';
import { join, sep } from 'node:path';
import { UnavailableError } from '../../../../util/errors.ts';
import { type GoCall, runGo } from '../../../sandbox/go-command.ts';
import { copyModule } from './module-copies.ts';
import { moduleRefusal } from './module-refusals.ts';
import { GO_VERSIONS, OLDEST_GO } from './overlay.ts';

export interface Toolchain {
  /** Such as `go1.26.8`. */
  readonly version: string;
  readonly root: string;
  /** The go.mod and go.work that govern the directory. */
  readonly goMod: string | undefined;
  readonly goWork: string | undefined;
  /** Makes `runGo` use exactly this Go. */
  readonly call: Omit<GoCall, 'cwd'>;
}

type GoEnv = Readonly<Record<'GOVERSION' | 'GOROOT' | 'GOMODCACHE' | 'GOMOD' | 'GOWORK', string>>;

/** Returns 26 for `go1.26.8`. */
export const minorOf = (version: string): number => Number(/1\.(\d+)/.exec(version)?.[1]);

/** `given` names the program in errors. */
export function toolchainIn(directory: string, given: string | undefined, env: GoCall['env'] = {}): Toolchain {
  const args = ['env', '-json', 'GOVERSION', 'GOROOT', 'GOMODCACHE', 'GOMOD', 'GOWORK'];
  const { isOk, stdout, stderr } = runGo(args, { given, cwd: directory, env });
  if (!isOk) throw moduleRefusal(stderr, given);
  const { GOVERSION, GOROOT, GOMODCACHE, GOMOD, GOWORK } = JSON.parse(stdout) as GoEnv;
  if (minorOf(GOVERSION) < OLDEST_GO)
    throw new UnavailableError(`the simulator does not support ${GOVERSION}`, undefined, `use Go ${GO_VERSIONS}`);
  const isDownloaded = GOROOT.startsWith(`${GOMODCACHE}${sep}`);
  const platform = `${GOVERSION}.${process.platform}-${process.arch}`;
  const root = isDownloaded ? copyModule({ Path: 'golang.org/toolchain', Version: platform }, GOROOT) : GOROOT;
  const go = join(root, 'bin', 'go');
  return {
    version: GOVERSION,
    root,
    goMod: GOMOD.endsWith('go.mod') ? GOMOD : undefined,
    goWork: GOWORK === '' || GOWORK === 'off' ? undefined : GOWORK,
    call: { given, env: { GOROOT: root, GOTOOLCHAIN: 'local' }, ...(existsSync(go) && { go }) },
  };
}
