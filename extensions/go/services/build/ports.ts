/**
 * Ports of common dependencies that lack an implementation for the simulator; their code is in go/ports. A port is
 * applied if a package that it changes is in the build, before the declaration's own patches. It is skipped for a
 * version of the module to which one of its replacements does not apply.
 */
import { readFileSync } from 'node:fs';
import type { Patches } from './go-source.ts';
import { goPath } from './overlay.ts';

const OLD_SOCKADDR = 'package sockaddr\n\n// RouteInterface';

const read = (name: string): string => readFileSync(goPath('ports', `${name}.go.in`), 'utf8');

export function builtInPorts(): Patches {
  const bolt = read('bolt');
  const withFileMode = bolt.replace('flock(db *DB, ', '$&_ os.FileMode, ').replace('\t"io"\n', '$&\t"os"\n');
  return {
    'go.etcd.io/bbolt': {
      'bolt_unix.go': bolt,
      'mlock_unix.go': 'package bbolt\n',
      'internal/common/bolt_wasm.go': read('bolt-limits'),
    },
    'github.com/boltdb/bolt': { 'bolt_unix.go': withFileMode.replace('package bbolt', 'package bolt') },
    // The build has the tag `nacl`, with which every operation in this file fails.
    'github.com/syndtr/goleveldb': { 'leveldb/storage/file_storage_nacl.go': read('goleveldb') },
    // memberlist 0.5.3 requires 1.0.0. The replacement changes nothing: it selects the versions that lack this code.
    'github.com/hashicorp/go-sockaddr': {
      'route_info.go': [[OLD_SOCKADDR, OLD_SOCKADDR]],
      'route_info_wasip1.go': read('sockaddr'),
    },
    'github.com/go-kit/log': { 'term/terminal_wasip1.go': read('go-kit-term') },
    'golang.org/x/sys': { 'unix/syscall_wasip1.go': read('unix') },
  };
}
