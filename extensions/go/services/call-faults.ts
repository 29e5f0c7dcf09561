/** Decides which system calls of a run's members fail, and counts them. */

import type { ProgramRunContext } from '../../../harness/clusters/sim/program-environment.ts';
import type { Random } from '../../../impl/protocol.ts';
import { containsLink, linksOf } from '../../../nemesis/contract/fault.ts';
import { fullDisksOf, isFullPartition, type PlannedFault } from '../../../nemesis/registry.ts';
import type { ErrorOf, SocketCall, SystemCall } from '../../../nemesis/syscall-error.ts';
import { split } from '../../../util/rng.ts';
import type { DiskCall, DiskCode } from '../../sandbox/memory-disk.ts';
import type { SimNetwork } from './network/sim-network.ts';
import { ERRNO } from './network/socket.ts';

export class CallFaults {
  readonly #env: ProgramRunContext;
  readonly #network: SimNetwork;
  #active: readonly PlannedFault[] = [];
  /** By member: the ID of the latest fault that gave it reject routes. */
  readonly #rejecting = new Map<string, string>();
  /** One stream for each fault, member and call, so that removing one does not change the others. */
  readonly #streams = new Map<string, Random>();

  constructor(env: ProgramRunContext, network: SimNetwork) {
    this.#env = env;
    this.#network = network;
  }

  setFaults(active: readonly PlannedFault[]): void {
    this.#active = active;
    for (const fault of active)
      if (fault.type === 'reject-routes') for (const member of fault.targets) this.#rejecting.set(member, fault.id);
  }

  /** Returns an errno, or 0. Loopback, the client and the name server are spared, as by all network faults. */
  socketError(member: string, call: SocketCall, peerIp: number): number {
    if (this.#active.length + this.#rejecting.size === 0 || !this.#network.hostOf(member).isLossy(peerIp)) return 0;
    if ((call === 'sendto' || call === 'connect') && this.#rejects(member, peerIp)) return ERRNO.EHOSTUNREACH;
    const error = this.#injected(member, call);
    return error === undefined ? 0 : ERRNO[error];
  }

  diskError(member: string, call: DiskCall, needsSpace: boolean): DiskCode | undefined {
    const full = needsSpace ? fullDisksOf(this.#active, member) : [];
    for (const fault of full) this.#env.faultEffects.add({ [fault]: [1, 1, 1] });
    if (full.length > 0) return 'ENOSPC';
    return call === 'mkdir' ? undefined : this.#injected(member, call);
  }

  #rejects(member: string, peerIp: number): boolean {
    const id = this.#rejecting.get(member);
    if (id === undefined) return false;
    const peer = this.#network.holderOf(peerIp);
    const cuts = this.#active.filter(
      (fault) => peer !== undefined && isFullPartition(fault) && containsLink(linksOf(fault) ?? [], member, peer),
    );
    const isRejected = peer === undefined || cuts.length > 0 || !this.#env.isUp(peer);
    for (const fault of [{ id }, ...cuts]) this.#env.faultEffects.count(fault.id, isRejected);
    return isRejected;
  }

  #injected<Call extends SystemCall>(member: string, call: Call): ErrorOf<Call> | undefined {
    for (const fault of this.#active) {
      if (fault.type !== 'syscall-error' || fault.errors[call] === undefined || !fault.targets.includes(member))
        continue;
      const key = `${fault.id} ${member} ${call}`;
      const random = this.#streams.getOrInsertComputed(key, () => split(this.#env.plan.seed, 'system calls', key));
      const fails = random.next() < fault.probability;
      this.#env.faultEffects.count(fault.id, fails);
      if (fails) return fault.errors[call];
    }
    return undefined;
  }
}
