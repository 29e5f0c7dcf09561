/** How a blocked program unwinds the WebAssembly stack, and later resumes. */
import type { GuestMemory } from './memory.ts';
import type { WasmExports, WasmFunction } from './web-assembly.ts';

export interface Suspension {
  /** Runs the program until it exits or blocks. */
  start(): void;
  /** Makes the program unwind from its current system call. */
  pause(): void;
  /** Resumes the program. `complete` writes the result of the system call that blocked. */
  resume(complete: () => void): void;
  /** Wraps a system call that may block. */
  wrap(call: WasmFunction): WasmFunction;
}

interface GoExports extends WasmExports {
  readonly _start: () => void;
  readonly go_loop: () => void;
  readonly go_pause: { value: number };
}

/** Suspends through Go's own goroutine switching (prepare-go.ts). */
export function goSuspension(exported: () => WasmExports): Suspension {
  const wasm = exported as () => GoExports;
  return {
    start: () => wasm()._start(),
    pause() {
      wasm().go_pause.value = 1;
    },
    resume(complete) {
      complete();
      wasm().go_loop();
    },
    wrap: (call) => call,
  };
}

interface AsyncifyExports extends WasmExports {
  readonly _start: () => void;
  readonly asyncify_start_unwind: (at: number) => void;
  readonly asyncify_stop_unwind: () => void;
  readonly asyncify_start_rewind: (at: number) => void;
  readonly asyncify_stop_rewind: () => void;
}

/**
 * Address of the region that Asyncify unwinds the stack into. It is borrowed from the program, and restored
 * immediately.
 */
const SCRATCH = 1024;
const SCRATCH_BYTES = 65_536;
const HEADER_BYTES = 8;

/**
 * Suspends through Asyncify (asyncify.ts): on resume the program re-enters `_start` and rewinds to the call that
 * blocked.
 */
export function asyncifySuspension(exported: () => WasmExports, memory: GuestMemory): Suspension {
  const wasm = exported as () => AsyncifyExports;
  const scratch = (length = SCRATCH_BYTES): Uint8Array => memory.bytes(SCRATCH, length);
  /** Backup of the program's data in the scratch region, while the stack is being unwound. */
  let backup: Uint8Array | undefined;
  let stack = new Uint8Array();
  let finishRewind: (() => void) | undefined;
  const run = (): void => {
    wasm()._start();
    if (backup === undefined) return;
    wasm().asyncify_stop_unwind();
    stack = scratch(memory.view.getUint32(SCRATCH, true) - SCRATCH).slice();
    scratch().set(backup);
    backup = undefined;
  };
  return {
    start: run,
    pause() {
      backup = scratch().slice();
      memory.setU32(SCRATCH, SCRATCH + HEADER_BYTES);
      memory.setU32(SCRATCH + 4, SCRATCH + SCRATCH_BYTES);
      wasm().asyncify_start_unwind(SCRATCH);
    },
    resume(complete) {
      const overwritten = scratch(stack.length).slice();
      scratch(stack.length).set(stack);
      finishRewind = () => {
        wasm().asyncify_stop_rewind();
        scratch(overwritten.length).set(overwritten);
        complete();
      };
      wasm().asyncify_start_rewind(SCRATCH);
      run();
    },
    wrap:
      (call) =>
      (...args) => {
        const finish = finishRewind;
        if (finish === undefined) return call(...args);
        finishRewind = undefined;
        finish();
        return 0;
      },
  };
}
