/** A helper container for each member whose directory is copied. It mounts the volumes of the member and its copies. */

import type { Plan } from '../../../domain/model/plan.ts';
import { nonMembersOf } from '../../../domain/model/plans/non-members.ts';
import { runsCopies } from '../../../nemesis/copies.ts';
import { probeTwinRules } from '../../../nemesis/linux/twin-rules.ts';
import type { DirectoryMethods } from '../common/directory-copy.ts';
import { copiedMembersOf } from '../common/member-copies.ts';
import { ExecShell } from './engine/exec-shell.ts';
import { startHelper } from './engine/sidecar.ts';
import { hostOf, type RunHost } from './hosts/run-hosts.ts';
import { stateVolume } from './system-container.ts';

const VOLUMES = '/volumes';
export const SAVED_DIRECTORY = `${VOLUMES}/.saved`;
const COPY_TIMEOUT_MS = 120_000;

/** Returns where the helper sees the volume of a member or a copy. */
export const copierPathOf = (name: string): string => `${VOLUMES}/${name}`;

/** Returns the helpers' operations, by member. On failure, objects created so far carry the run's label. */
export async function startCopiers(plan: Plan, hosts: readonly RunHost[], run: string) {
  const copiers = new Map<string, DirectoryMethods>();
  for (const [index, { name: member }] of plan.members.entries()) {
    if (!copiedMembersOf(plan).includes(member)) continue;
    const { engine, image } = hostOf(hosts, index);
    const copies = nonMembersOf(plan).flatMap(({ name, original }) => (original === member ? name : []));
    const { agent, container } = await startHelper(engine, {
      image,
      run,
      name: `hearsay-${run}-${member}-copier`,
      network: 'none',
      mounts: [
        ...[member, ...copies].map((name) => stateVolume(run, name, copierPathOf(name))),
        stateVolume(run, `${member}.saved`, SAVED_DIRECTORY),
      ],
      // The files may belong to any user. NET_ADMIN is for the probe.
      capabilities: ['DAC_OVERRIDE', 'CHOWN', 'FOWNER', 'FSETID', 'NET_ADMIN'],
    });
    if (plan.faults.some(runsCopies))
      await probeTwinRules((batch) => new ExecShell(engine, container).run(['nft', '-f', '-'], batch), true);
    await agent.call('adoptDirectory', VOLUMES);
    copiers.set(member, {
      measureDirectory: (path) => agent.call('measureDirectory', path),
      compareDirectories: (pair) => agent.call('compareDirectories', pair),
      copyDirectory: (pair) => agent.call('copyDirectory', pair, COPY_TIMEOUT_MS),
      clearDirectory: (path) => agent.call('clearDirectory', path),
    });
  }
  return copiers;
}
