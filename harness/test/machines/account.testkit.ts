/**
 * Accounts that exist only in the mount namespace of their commands, each with an empty home and so with empty caches.
 * Needs root.
 */
import { chownSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa, type Options } from 'execa';
import { writeFiles } from '../../app/subjects/project.testkit.ts';
import { extraCertificates } from '../extra-certificates.testkit.ts';

export const UID = 61_234;
export const DOCKER_GID = 61_235;

export interface AccountKind {
  readonly isRoot?: boolean;
  readonly hasSudo?: boolean;
  readonly isInDockerGroup?: boolean;
  /** Ubuntu 24.04 denies user namespaces to `unshare`, and allows them to rootless engines. */
  readonly hasNoNamespaces?: boolean;
}

/** What lets package managers reach their registry. */
const INHERITED = /^(\w+_proxy|npm_config_registry|SSL_CERT_\w+)$/i;
const SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin';

export class Account {
  readonly home: string;
  readonly uid: number;
  readonly environment: Record<string, string>;
  readonly #etc: string;

  /** `programs` are directories for the front of the PATH. */
  constructor(directory: string, kind: AccountKind, programs: readonly string[]) {
    this.home = join(directory, 'home');
    this.#etc = join(directory, 'etc');
    this.uid = kind.isRoot ? 0 : UID;
    const bin = join(directory, 'bin');
    const plus = (file: string, lines: string): string => `${readFileSync(`/etc/${file}`, 'utf8')}${lines}\n`;
    writeFiles(this.#etc, {
      passwd: plus('passwd', `user:x:${UID}:${UID}::${this.home}:/bin/sh`),
      group: plus('group', `user:x:${UID}:\nengine:x:${DOCKER_GID}:${kind.isInDockerGroup ? 'user' : ''}`),
      shadow: 'root:*:1::::::\nuser:*:1::::::\n',
      subuid: 'user:1000000:65536\n',
      subgid: 'user:1000000:65536\n',
      sudoers: `Defaults secure_path="${bin}:${SYSTEM_PATH}", !fqdn\n${kind.hasSudo ? 'user' : 'root'} ALL=(ALL) NOPASSWD: ALL\n`,
    });
    const denied = '[ "$(id -u)" = 0 ] || { echo "unshare: Operation not permitted" >&2; exit 1; }';
    writeFiles(bin, {
      // Checks the rights and the names of the packages, and leaves the machine as it is.
      'apt-get':
        '#!/bin/sh\n[ "$(id -u)" = 0 ] || exit 100\n[ "$1" = update ] || exec /usr/bin/apt-get --simulate -qq "$@"\n',
      ...(kind.hasNoNamespaces && { unshare: `#!/bin/sh\n${denied}\nexec /usr/bin/unshare "$@"\n` }),
    });
    for (const path of [this.home, join(this.home, 'tmp')]) {
      mkdirSync(path);
      chownSync(path, this.uid, this.uid);
    }
    const global = join(this.home, '.local');
    this.environment = {
      ...(Object.fromEntries(Object.entries(process.env).filter(([name]) => INHERITED.test(name))) as object),
      ...extraCertificates(),
      HOME: this.home,
      USER: kind.isRoot ? 'root' : 'user',
      TMPDIR: join(this.home, 'tmp'),
      PATH: [join(global, 'bin'), bin, ...programs, SYSTEM_PATH].join(':'),
      npm_config_prefix: global,
      // Yarn 1 ignores root's HOME.
      XDG_CACHE_HOME: join(this.home, '.cache'),
      ...Object.fromEntries(
        ['AUTHOR', 'COMMITTER'].flatMap((role) => [
          [`GIT_${role}_NAME`, 'user'],
          [`GIT_${role}_EMAIL`, 'user@example.org'],
        ]),
      ),
    };
  }

  /** Runs a script as GitHub runs a step. `enter` is a command that root runs it with, such as `nsenter`. */
  shell(script: string, options: Pick<Options, 'cwd' | 'env' | 'timeout'> = {}, enter: readonly string[] = []) {
    const mounts =
      'for file in $(ls "$0"); do [ ! -e "/etc/$file" ] || mount --bind "$0/$file" "/etc/$file"; done; exec "$@"';
    const become = ['setpriv', `--reuid=${this.uid}`, `--regid=${this.uid}`, '--init-groups'];
    const [program = '', ...args] = [
      ...enter,
      '/usr/bin/unshare',
      '--mount',
      'sh',
      '-ec',
      mounts,
      this.#etc,
      ...become,
      'bash',
      '-ec',
      script,
    ];
    const env = { ...this.environment, ...options.env };
    return execa(program, args, { cwd: this.home, ...options, env, extendEnv: false, all: true, reject: false });
  }
}
