/**
 * Address book of a Maelstrom run: the names of nodes, clients and services, and the receiver of each name's messages.
 */
import type { MaelstromMessage } from './messages.ts';
import { SERVICES } from './services.ts';

export interface Receiver {
  receive(message: MaelstromMessage, bytes: number): void;
}

export class Directory {
  readonly nodes: readonly string[];
  readonly #nodes: ReadonlySet<string>;
  readonly #receivers = new Map<string, Receiver>();
  #clients = 0;
  #messages = 0;

  constructor(nodes: readonly string[]) {
    this.nodes = nodes;
    this.#nodes = new Set(nodes);
  }

  /** Sets the receiver of messages to `name`. With undefined, they are dropped. */
  connect(name: string, receiver: Receiver | undefined): void {
    if (receiver === undefined) this.#receivers.delete(name);
    else this.#receivers.set(name, receiver);
  }

  receiverOf(name: string): Receiver | undefined {
    return this.#receivers.get(name);
  }

  /** Allocates an unused client name. */
  newClient(): string {
    let name = '';
    do name = `c${this.#clients++}`;
    while (this.isNode(name));
    return name;
  }

  /** Allocates the id of a message to a program. */
  newMessage(): number {
    return this.#messages++;
  }

  isNode(name: string): boolean {
    return this.#nodes.has(name);
  }

  /** Whether `name` is a client name, even of a client that no longer exists. */
  isClient(name: string): boolean {
    return !this.isNode(name) && /^c\d+$/.test(name);
  }

  isService(name: string): boolean {
    return !this.isNode(name) && (SERVICES as readonly string[]).includes(name);
  }

  isKnown(name: string): boolean {
    return this.isNode(name) || this.isService(name) || this.isClient(name);
  }
}
