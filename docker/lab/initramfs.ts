/** Builds the lab's initramfs: BusyBox, the modules that mount the host's files, and the scripts that run the tests. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** It must be linked statically. */
export const BUSYBOX = '/bin/busybox';
export const MODPROBE = '/sbin/modprobe';
const ROOT_MODULES = ['virtio_pci', '9pnet_virtio', '9p', 'overlay'];

/** Returns the files of the modules and of their dependencies, in the order of loading. */
function moduleFiles(kernel: string): string[] {
  const [version = ''] = readdirSync(join(kernel, 'lib/modules'));
  const args = ['--dirname', kernel, '--set-version', version, '--show-depends', '--all', ...ROOT_MODULES];
  return [...new Set(execFileSync(MODPROBE, args, { encoding: 'utf8' }).match(/(?<=^insmod ).*\.ko\S*/gm))];
}

interface Contents {
  /** The directory of the unpacked kernel. */
  readonly kernel: string;
  /** The directory with initramfs.sh and init.sh. */
  readonly scripts: string;
  /** The shell commands that init.sh reads first. */
  readonly job: string;
}

/** Writes the archive into `directory`, and returns its path. */
export function writeInitramfs(directory: string, { kernel, scripts, job }: Contents): string {
  const root = join(directory, 'initramfs');
  mkdirSync(join(root, 'modules'), { recursive: true });
  for (const [index, file] of moduleFiles(kernel).entries())
    copyFileSync(file, join(root, 'modules', `${String(index).padStart(2, '0')}-${basename(file)}`));
  copyFileSync(BUSYBOX, join(root, 'busybox'));
  writeFileSync(join(root, 'init'), readFileSync(join(scripts, 'initramfs.sh')), { mode: 0o755 });
  copyFileSync(join(scripts, 'init.sh'), join(root, 'init.sh'));
  writeFileSync(join(root, 'job'), job);
  const archive = `${root}.cpio`;
  const input = readdirSync(root, { recursive: true }).join('\n');
  execFileSync(BUSYBOX, ['cpio', '-o', '-H', 'newc', '-F', archive], { cwd: root, input, stdio: 'pipe' });
  return archive;
}
