/** What the services of one simulated run share: the network, its names, and each member's disk and latest process. */
import type { ProgramRunContext } from '../../clusters/sim/program-environment.ts';
import type { DrivenRun } from '../maelstrom/drive.ts';
import { MemoryDisk } from '../sandbox/memory-disk.ts';
import { AddressBook } from './address-book.ts';
import { MemberNames } from './member-names.ts';
import { type NetworkOptions, SimNetwork } from './network/sim-network.ts';

export class ServiceRun implements DrivenRun {
  readonly env: ProgramRunContext;
  running: string | undefined;
  readonly network: SimNetwork;
  readonly names: MemberNames;
  readonly addressBook: AddressBook;
  readonly #disks = new Map<string, { readonly life: number; readonly disk: MemoryDisk }>();

  constructor(env: ProgramRunContext, kindOf?: NetworkOptions['kindOf']) {
    this.env = env;
    this.addressBook = new AddressBook(env.addresses);
    const resolve = (name: string, member: string) => this.names.resolve(name, member, env.discovery);
    this.network = new SimNetwork(env, { resolve, kindOf });
    this.names = new MemberNames(env.plan, (member) => this.network.addressOf(member));
  }

  /** Returns the disk of a member's life. */
  diskOf(member: string, life: number): MemoryDisk {
    const known = this.#disks.get(member);
    const disk = known?.life === life ? known.disk : new MemoryDisk();
    this.#disks.set(member, { life, disk });
    return disk;
  }
}
