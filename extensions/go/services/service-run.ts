/** What the services of one simulated run share: the network, its names, and each member's disk and latest process. */

import type { ProgramRunContext } from '../../../harness/clusters/sim/program-environment.ts';
import { split } from '../../../util/rng.ts';
import type { DrivenRun } from '../../maelstrom/drive.ts';
import { MemoryDisk } from '../../sandbox/memory-disk.ts';
import { PageCache } from '../../sandbox/page-cache.ts';
import { AddressBook } from './address-book.ts';
import { CallFaults } from './call-faults.ts';
import { MemberNames } from './member-names.ts';
import { type NetworkOptions, SimNetwork } from './network/sim-network.ts';
import { PreemptedRun } from './preemption/preempted-run.ts';

interface Storage {
  readonly life: number;
  readonly disk: MemoryDisk;
  readonly cache: PageCache;
}

export class ServiceRun implements DrivenRun {
  readonly env: ProgramRunContext;
  running: string | undefined;
  readonly network: SimNetwork;
  readonly preemption: PreemptedRun;
  readonly callFaults: CallFaults;
  readonly names: MemberNames;
  readonly addressBook: AddressBook;
  readonly #disks = new Map<string, Storage>();

  constructor(env: ProgramRunContext, kindOf?: NetworkOptions['kindOf']) {
    this.env = env;
    this.preemption = new PreemptedRun(env);
    this.addressBook = new AddressBook(env.addresses);
    const resolve = (name: string, member: string) => this.names.resolve(name, member, env.discovery);
    this.network = new SimNetwork(env, { resolve, kindOf });
    this.callFaults = new CallFaults(env, this.network);
    this.names = new MemberNames(env.plan, (member) => this.network.addressOf(member));
  }

  /** Loses what the member's host has not written to its disk. */
  losePower(member: string): void {
    this.#disks.get(member)?.cache.losePower(split(this.env.plan.seed, 'power loss', member, this.env.now()));
  }

  /** Returns the disk of a member's life. */
  storageOf(member: string, life: number): Storage {
    const known = this.#disks.get(member);
    if (known?.life === life) return known;
    const storage = { life, disk: new MemoryDisk(), cache: new PageCache(() => this.env.now() / 1e6) };
    this.#disks.set(member, storage);
    return storage;
  }
}
