/** Tracks which rumors were sent in each numbered message (contact), until its feedback arrives. */
export class PendingFeedback {
  /** The ids of the rumors sent, by contact number. */
  readonly #pending = new Map<number, readonly string[]>();
  #next: number;

  /**
   * `first` is the first contact number. It is random, so that feedback addressed to an earlier boot matches nothing.
   */
  constructor(first: number) {
    this.#next = first;
  }

  /** Returns a new contact number, without tracking it. */
  next(): number {
    const contact = this.#next;
    this.#next = (contact + 1) % 2 ** 32;
    return contact;
  }

  /** Tracks a new contact and returns its number. Evicts the oldest if more than `maxPending` await feedback. */
  awaitFeedback(rumorIds: readonly string[], maxPending: number): number {
    const contact = this.next();
    this.#pending.set(contact, rumorIds);
    if (this.#pending.size > maxPending) {
      const [oldest = contact] = this.#pending.keys();
      this.#pending.delete(oldest);
    }
    return contact;
  }

  /** Returns the ids of the rumors sent in a contact; undefined if it is not awaiting feedback. */
  rumorIdsOf(contact: number): readonly string[] | undefined {
    return this.#pending.get(contact);
  }

  end(contact: number): void {
    this.#pending.delete(contact);
  }
}
