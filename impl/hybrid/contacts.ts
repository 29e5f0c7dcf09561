/**
 * Tracks the pushes and pulls (contacts) that a member initiated, until their usefulness is known. A contact with no
 * response is discarded, because the message may have been lost or the partner may be down.
 */
import type { Direction } from './adaptation.ts';

/** Number of local rounds for which a contact accepts responses. */
const TIMEOUT_ROUNDS = 2;

interface Contact {
  readonly direction: Direction;
  readonly partner: string;
  /** The local round in which the contact began. */
  readonly round: number;
  hasResponse: boolean;
  fresh: number;
  items: number;
}

/** The result of a push or pull: `fresh` of its `items` were new to the receiver. */
export interface ContactResult {
  readonly direction: Direction;
  readonly fresh: number;
  readonly items: number;
}

export class ContactTracker {
  readonly #open = new Map<number, Contact>();
  #next: number;
  #round = 0;

  /** `first` is the first contact number. It must be unused by earlier boots, so that stale responses match nothing. */
  constructor(first: number) {
    this.#next = first;
  }

  /** Begins a contact and returns its number. */
  begin(direction: Direction, partner: string): number {
    const number = this.#next;
    this.#next = (number + 1) % 2 ** 32;
    this.#open.set(number, { direction, partner, round: this.#round, hasResponse: false, fresh: 0, items: 0 });
    return number;
  }

  /** Adds one of the partner's response messages to a contact's counts. Returns false if the contact is unknown. */
  recordResponse(direction: Direction, number: number, partner: string, fresh: number, items: number): boolean {
    const contact = this.#open.get(number);
    if (contact === undefined || contact.direction !== direction || contact.partner !== partner) return false;
    contact.hasResponse = true;
    contact.fresh += fresh;
    contact.items += items;
    return true;
  }

  /** Starts a new round. Returns the expired contacts that got a response, oldest first. */
  nextRound(): ContactResult[] {
    this.#round++;
    const results: ContactResult[] = [];
    for (const [number, contact] of this.#open) {
      if (contact.round > this.#round - TIMEOUT_ROUNDS) break;
      this.#open.delete(number);
      if (contact.hasResponse) results.push(contact);
    }
    return results;
  }
}
