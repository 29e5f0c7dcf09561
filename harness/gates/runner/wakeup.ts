/** Lets a scheduler sleep until a run has ended, or the host may have room again. */

const POLL_MS = 100;

export class Wakeup {
  #wake = (): void => undefined;

  notify(): void {
    this.#wake();
  }

  next(): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, POLL_MS);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}
