/** Makes the lab resemble users' machines until the test ends. Results are command prefixes for hearsay. */
import { chownSync, existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';

const ROOT = '/sys/fs/cgroup';
const SESSION = join(ROOT, 'session');
/** Where hearsay advises a user to move a container's processes. */
const USERS_CHILD = join(SESSION, 'init');
const CONTROLLERS = ['cpu', 'memory', 'pids'];

function setControllers(sign: '+' | '-'): void {
  writeFileSync(join(ROOT, 'cgroup.subtree_control'), CONTROLLERS.map((name) => sign + name).join(' '));
}

/** As root under systemd. The test fails unless hearsay leaves the cgroups as they were. */
export function inSession(): string[] {
  setControllers('+');
  mkdirSync(SESSION);
  const read = (file: string) => readFileSync(join(SESSION, file), 'utf8');
  const state = () => [readdirSync(ROOT), readdirSync(SESSION), read('cgroup.type'), read('cgroup.subtree_control')];
  const before = state();
  onTestFinished(async () => {
    await vi.waitUntil(() => read('cgroup.events').includes('populated 0'), { timeout: 60_000 });
    if (existsSync(USERS_CHILD)) rmdirSync(USERS_CHILD);
    expect(state()).toEqual(before);
    rmdirSync(SESSION);
    setControllers('-');
  });
  return ['sh', '-c', `echo $$ > ${SESSION}/cgroup.procs && exec "$@"`, 'sh'];
}

const UID = 1234;

function dropPrivileges(): string[] {
  const path = process.env.PATH?.split(':').filter((directory) => !directory.endsWith('sbin'));
  return ['setpriv', `--reuid=${UID}`, `--regid=${UID}`, '--clear-groups', 'env', `PATH=${path?.join(':')}`];
}

/** Without capabilities, a writable cgroup, or sbin on the PATH. */
export const asOrdinaryAccount = (): string[] => [...inSession(), ...dropPrivileges()];

/** As after `systemd-run --user --scope`: an ordinary account, in a scope of the subtree that is delegated to it. */
export function inDelegatedSubtree(): string[] {
  setControllers('+');
  const [service, slice, scope] = ['', 'app.slice', 'app.slice/run.scope'].map((path) =>
    join(ROOT, 'user.service', path),
  ) as [string, string, string];
  for (const cgroup of [service, slice, scope]) {
    mkdirSync(cgroup);
    for (const file of ['', 'cgroup.procs', 'cgroup.threads', 'cgroup.subtree_control'])
      chownSync(join(cgroup, file), UID, UID);
  }
  const state = () =>
    [service, slice].map((cgroup) => [readdirSync(cgroup), readFileSync(join(cgroup, 'cgroup.subtree_control'))]);
  const before = state();
  onTestFinished(async () => {
    const events = join(service, 'cgroup.events');
    await vi.waitUntil(() => readFileSync(events, 'utf8').includes('populated 0'), { timeout: 60_000 });
    expect(state()).toEqual(before);
    for (const cgroup of [scope, slice, service]) rmdirSync(cgroup);
    setControllers('-');
  });
  return ['sh', '-c', `echo $$ > ${scope}/cgroup.procs && exec "$@"`, 'sh', ...dropPrivileges()];
}

/** As in a privileged container: what appears as the root cgroup is an ordinary one, and has processes. */
export function inCgroupNamespace(): string[] {
  const remount = `umount ${ROOT} && mount -t cgroup2 cgroup ${ROOT} && exec "$@"`;
  return [...inSession(), 'unshare', '--cgroup', '--mount', '--net', 'sh', '-c', remount, 'sh'];
}
