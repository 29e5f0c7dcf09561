/** The addresses of simulated members. An address is a 16-bit number; a member begins with its index. */
const COUNT = 2 ** 16;

export const formatIp = (ip: number): string => [24, 16, 8, 0].map((shift) => (ip >>> shift) & 255).join('.');

export const parseIp = (text: string): number => text.split('.').reduce((ip, part) => ip * 256 + Number(part), 0);

/** The IPv4 address that stands for address 0, as in examples/libraries/sim. */
export const DEFAULT_FIRST_IP = parseIp('198.18.0.0');

export class SimAddresses {
  readonly #addresses: Map<string, number>;
  readonly #holders: Map<number, string>;
  /** By member: the address that another member took over from it. */
  readonly #lost = new Map<string, number>();
  #next: number;
  /** How often an address has changed. */
  changes = 0;

  constructor(members: readonly string[]) {
    this.#addresses = new Map(members.map((name, index) => [name, index]));
    this.#holders = new Map(members.entries());
    this.#next = members.length;
  }

  /** For a member whose address was taken over, returns that address. */
  of(member: string): number {
    return this.#addresses.get(member) as number;
  }

  holderOf(address: number): string | undefined {
    return this.#holders.get(address);
  }

  /** Returns who gets the messages for a name: its member, or whoever has the address of a member that was removed. */
  receiverOf(name: string): string {
    const lost = this.#lost.size === 0 ? undefined : this.#lost.get(name);
    return lost === undefined ? name : (this.#holders.get(lost) ?? name);
  }

  /** Gives the member an address that was never used, as long as there are any. */
  move(member: string): void {
    while (this.#holders.has(this.#next % COUNT)) this.#next++;
    this.assign(member, this.#next++ % COUNT);
  }

  assign(member: string, address: number): void {
    if (this.#holders.get(this.of(member)) === member) this.#holders.delete(this.of(member));
    const previous = this.#holders.get(address);
    if (previous !== undefined) this.#lost.set(previous, address);
    this.#lost.delete(member);
    this.#addresses.set(member, address);
    this.#holders.set(address, member);
    this.changes++;
  }
}
