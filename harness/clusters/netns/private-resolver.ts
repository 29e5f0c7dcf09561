/** Points the name lookups of a member's process at the hub, in a mount namespace of its own. The host's files stay as they are. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Plan } from '../../model/plan.ts';
import { resolvConf } from '../../model/resolv-conf.ts';
import { HUB } from './star-topology.ts';

const NSSWITCH = '/etc/nsswitch.conf';

/** nscd, like the name services in nsswitch.conf other than `dns`, would pass a query to the host over a Unix socket. */
const MOUNT_SCRIPT = `set -e
mount -n --bind "$0/resolv.conf" /etc/resolv.conf
[ ! -e ${NSSWITCH} ] || mount -n --bind "$0/nsswitch.conf" ${NSSWITCH}
[ ! -d /var/run/nscd ] || mount -n -t tmpfs hearsay /var/run/nscd
exec "$@"`;

/** Writes the resolver's files into `directory`, and returns a command prefix that execs a command with them in place. */
export function privateResolver(directory: string, plan: Plan): string[] {
  const otherDatabases = existsSync(NSSWITCH) ? readFileSync(NSSWITCH, 'utf8').replace(/^\s*hosts\s*:.*$/gm, '') : '';
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'resolv.conf'), resolvConf(HUB, plan));
  writeFileSync(join(directory, 'nsswitch.conf'), `${otherDatabases}\nhosts: files dns\n`);
  return ['unshare', '--mount', '--propagation', 'private', 'sh', '-c', MOUNT_SCRIPT, directory];
}
