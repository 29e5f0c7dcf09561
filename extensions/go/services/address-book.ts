/** Which member has or had an address, for `NameOf` in go/hearsay. */
import type { ProgramRunContext } from '../../../harness/clusters/sim/program-environment.ts';
import { parseIp } from '../../../harness/clusters/sim/sim-addresses.ts';
import type { ProcessInterface, StartProgram } from '../../sandbox/program.ts';
import { FIRST_MEMBER_IP } from './network/sim-network.ts';

/** An IPv4 address, perhaps with a port. */
const ADDRESS = /^(\d{1,3}(?:\.\d{1,3}){3})(?::\d+)?$/;

export class AddressBook {
  readonly #addresses: ProgramRunContext['addresses'];
  /** The latest member that has started at each address. */
  readonly #earlier = new Map<number, string>();

  constructor(addresses: ProgramRunContext['addresses']) {
    this.#addresses = addresses;
  }

  /** Call at each start of a member. Its address changes only while it is down. */
  record(member: string): void {
    this.#earlier.set(this.#addresses.of(member), member);
  }

  nameOf(text: string): string | undefined {
    const [, ip] = ADDRESS.exec(text) ?? [];
    if (ip === undefined) return undefined;
    const address = parseIp(ip) - FIRST_MEMBER_IP;
    return this.#addresses.holderOf(address) ?? this.#earlier.get(address);
  }

  /**
   * Adds the system call behind `NameOf` to a program. Unlike a message to the glue, it changes nothing for programs
   * that do not use it.
   */
  offerTo(start: StartProgram): StartProgram {
    return (machine) => {
      const process = machine.process as ProcessInterface;
      const calls: ProcessInterface['calls'] = (memory, wasi) => ({
        ...process.calls(memory, wasi),
        member_name: (at: number, length: number, nameAt: number, capacity: number) => {
          const name = Buffer.from(this.nameOf(memory.text(at, length)) ?? '');
          name.copy(memory.bytes(nameAt, capacity));
          return name.length;
        },
      });
      return start(Object.assign(machine, { process: { ...process, calls } }));
    };
  }
}
