/**
 * The addresses of a real system's members. A member that moves alternates between the two addresses that are routed to
 * it from the start. Once it has lost one to another member, it gets unused ones.
 */
import { addressOf, extraAddressOf, moveTo, routeBatch, spareAddressOf } from './star-topology.ts';

export class MemberAddresses {
  /** By member: the addresses whose packets are its own, for the rules of faults. */
  readonly owned = new Map<string, readonly string[]>();
  readonly #names: readonly string[];
  /** Each member's current address, or the one that it will have after its restart. */
  readonly #current = new Map<string, string>();
  /** By member that has moved: every address that its namespace may have. */
  readonly #configured = new Map<string, Set<string>>();
  /** By address: the member that the hub routes it to. */
  readonly #routes = new Map<string, string>();
  #extras = 0;

  constructor(names: readonly string[], { haveSpares }: { readonly haveSpares: boolean }) {
    this.#names = names;
    for (const [index, name] of names.entries()) {
      const own = haveSpares ? [addressOf(index), spareAddressOf(index)] : [addressOf(index)];
      this.owned.set(name, own);
      this.#current.set(name, addressOf(index));
      for (const address of own) this.#routes.set(address, name);
    }
  }

  of(member: string): string {
    return this.#current.get(member) ?? '';
  }

  move(member: string): void {
    const index = this.#names.indexOf(member);
    const isUsable = (address: string): boolean =>
      address !== this.of(member) && this.owned.get(member)?.includes(address) === true;
    this.take(member, [spareAddressOf(index), addressOf(index)].find(isUsable) ?? extraAddressOf(this.#extras++));
  }

  /** Gives the member this address. If a member that is down still has it, that one moves. */
  take(member: string, address: string): void {
    for (const [name, addresses] of this.owned) {
      const kept = addresses.filter((other) => other !== address);
      this.owned.set(name, name === member ? [...kept, address] : kept);
      if (name !== member && this.of(name) === address) this.move(name);
    }
    const index = this.#names.indexOf(member);
    const configured = this.#configured.get(member) ?? new Set([addressOf(index), spareAddressOf(index)]);
    this.#configured.set(member, configured.add(address));
    this.#current.set(member, address);
  }

  /** Returns the command prefix that gives the member's namespace its current address, or a twin's `shared`. */
  prefixOf(member: string, shared?: string): string[] {
    if (shared !== undefined) return moveTo(shared, this.owned.get(member) ?? []);
    const configured = this.#configured.get(member);
    return configured === undefined ? [] : moveTo(this.of(member), [...configured]);
  }

  /**
   * Returns the `ip -batch` input that routes the member's address to it, or undefined if it is routed there already.
   * Call once a start.
   */
  reroute(member: string): string | undefined {
    const address = this.of(member);
    const previous = this.#routes.get(address);
    if (previous === member) return undefined;
    this.#routes.set(address, member);
    return routeBatch(address, this.#names.indexOf(member));
  }
}
