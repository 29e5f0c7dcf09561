/**
 * A WASI preview 1 program, whose clocks, randomness and files all come from its Machine. `run` returns as soon as the
 * program blocks. It then has no frames on any stack, so it can be discarded or resumed at any time.
 */
import { excerpt } from '../../../util/errors.ts';
import { ByteQueue } from '../byte-queue.ts';
import type { Machine, SandboxedProgram } from '../program.ts';
import { GuestMemory } from './memory.ts';
import type { PreparedModule } from './prepare.ts';
import { asyncifySuspension, goSuspension, type Suspension } from './suspension.ts';
import { BLOCKING_CALLS, type Wait, WasiExit, wasiFunctions } from './wasi.ts';
import type { WasmExports } from './web-assembly.ts';

const ENOSYS = 52;

export interface WatchedGuest {
  readonly memory: Buffer;
  /** How often the program has been started or resumed. */
  readonly wakeUps: number;
}

/** Gets each new instance. Its result is called when that ends, while its memory is still its own. */
export type GuestWatcher = (guest: WatchedGuest) => () => void;

export class Guest implements SandboxedProgram, WatchedGuest {
  exitReason: string | undefined;
  wakeUps = 0;
  readonly #machine: Machine;
  readonly #exports: WasmExports;
  readonly #suspension: Suspension;
  readonly #input = new ByteQueue();
  /** What the program is blocked on. Undefined before it starts and while it runs. */
  #wait: Wait | undefined;
  #hasStarted = false;
  /** True inside `run`, and permanently after the watchdog has terminated `run`. */
  #isOnStack = false;
  readonly #release: (() => void) | undefined;
  #onEnd: (() => void) | undefined;

  constructor({ isGo, acquire }: PreparedModule, machine: Machine, watch?: GuestWatcher) {
    this.#machine = machine;
    const exported = (): WasmExports => this.#exports;
    const memory = new GuestMemory(() => this.#exports.memory.buffer);
    const suspension = isGo ? goSuspension(exported) : asyncifySuspension(exported, memory);
    this.#suspension = suspension;
    const wait = (wait: Wait): void => {
      this.#wait = wait;
      suspension.pause();
    };
    const syscalls = wasiFunctions({ machine, input: this.#input, memory, blocks: !isGo, wait });
    const instance = acquire((name) => {
      const syscall = syscalls[name] ?? (() => ENOSYS);
      return BLOCKING_CALLS.includes(name) ? suspension.wrap(syscall) : syscall;
    });
    this.#exports = instance.exports;
    this.#release = instance.release;
    this.#onEnd = watch?.(this);
  }

  get memory(): Buffer {
    return Buffer.from(this.#exports.memory.buffer);
  }

  get wakeAt(): number {
    return this.#wait?.untilNs ?? Number.POSITIVE_INFINITY;
  }

  get isDue(): boolean {
    if (this.exitReason !== undefined) return false;
    if (this.#wait === undefined) return true;
    return this.#wait.isReady() || this.#wait.untilNs <= this.#machine.monotonicNs();
  }

  dispose(): void {
    this.exitReason ??= 'disposed';
    this.#onEnd?.();
    this.#onEnd = undefined;
    // An instance with live frames would write to its next owner's memory. It is left to the garbage collector.
    if (!this.#isOnStack) this.#release?.();
  }

  push(bytes: Uint8Array): void {
    this.#input.push(bytes);
  }

  run(): void {
    // After `dispose` the instance may belong to another program.
    if (this.exitReason !== undefined) return;
    const waited = this.#wait;
    this.#wait = undefined;
    this.#isOnStack = true;
    this.wakeUps++;
    try {
      if (this.#hasStarted) this.#suspension.resume(() => waited?.complete());
      else {
        this.#hasStarted = true;
        this.#suspension.start();
      }
      if (this.#wait === undefined) this.exitReason = 'exit code 0';
    } catch (error) {
      this.exitReason = error instanceof WasiExit ? error.message : excerpt(String(error));
    }
    this.#isOnStack = false;
  }
}
