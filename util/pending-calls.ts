/** Matches the responses of another process or thread to the calls that wait for them. */
export class PendingCalls<Result> {
  readonly #calls = new Map<number, PromiseWithResolvers<Result>>();
  #lastId = 0;
  #closeError: Error | undefined;

  /** `send` must send a request with that id. It is called at once, so requests leave in the order of the calls. */
  async call(send: (id: number) => void): Promise<Result> {
    if (this.#closeError !== undefined) throw this.#closeError;
    const id = ++this.#lastId;
    const call = Promise.withResolvers<Result>();
    this.#calls.set(id, call);
    try {
      send(id);
      return await call.promise;
    } finally {
      this.#calls.delete(id);
    }
  }

  get isWaiting(): boolean {
    return this.#calls.size > 0;
  }

  resolve(id: number, result: Result): void {
    this.#calls.get(id)?.resolve(result);
  }

  reject(id: number, error: Error): void {
    this.#calls.get(id)?.reject(error);
  }

  /** Rejects the waiting calls and all later ones. The first error stays. */
  close(error: Error): void {
    this.#closeError ??= error;
    for (const { reject } of this.#calls.values()) reject(this.#closeError);
  }
}
