/**
 * AbortController in virtual time. Node's own uses real timers for `timeout`, and defers a listener's exception to the
 * outer event loop.
 */
type Listener = (event: { readonly type: 'abort'; readonly target: VirtualAbortSignal }) => void;

const errorNamed = (name: string, message: string): Error => Object.assign(new Error(message), { name });
const ABORT = Symbol('abort');

export class VirtualAbortSignal {
  aborted = false;
  reason: unknown;
  onabort: Listener | null = null;
  readonly #listeners = new Set<Listener>();

  static abort(reason?: unknown): VirtualAbortSignal {
    const signal = new VirtualAbortSignal();
    signal[ABORT](reason);
    return signal;
  }

  static timeout(ms: number): VirtualAbortSignal {
    const signal = new VirtualAbortSignal();
    setTimeout(() => signal[ABORT](errorNamed('TimeoutError', 'The operation was aborted due to timeout')), ms);
    return signal;
  }

  static any(signals: readonly VirtualAbortSignal[]): VirtualAbortSignal {
    const signal = new VirtualAbortSignal();
    for (const source of signals) {
      if (source.aborted) signal[ABORT](source.reason);
      else source.addEventListener('abort', () => signal[ABORT](source.reason));
    }
    return signal;
  }

  addEventListener(type: string, listener: Listener): void {
    if (type === 'abort') this.#listeners.add(listener);
  }

  removeEventListener(_type: string, listener: Listener): void {
    this.#listeners.delete(listener);
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }

  [ABORT](reason: unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason ?? errorNamed('AbortError', 'This operation was aborted');
    for (const listener of [this.onabort, ...this.#listeners]) listener?.({ type: 'abort', target: this });
    this.#listeners.clear();
  }
}

export class VirtualAbortController {
  readonly signal = new VirtualAbortSignal();

  abort(reason?: unknown): void {
    this.signal[ABORT](reason);
  }
}
