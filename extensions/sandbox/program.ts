/** A user's program that runs in this thread, in virtual time. It executes only during calls of `run`. */
import type { MemoryDisk } from './memory-disk.ts';
import type { GuestMemory } from './wasm/memory.ts';
import type { WasmFunction } from './wasm/web-assembly.ts';

/** What a service has beyond stdin, stdout and files: a command line, and descriptors that it can poll. */
export interface ProcessInterface {
  readonly args: readonly string[];
  /** Entries of the form `NAME=VALUE`. */
  readonly environment: readonly string[];
  /** Whether a read, or a write, of a descriptor other than stdin would not block. */
  isReady(fd: number, isWrite: boolean): boolean;
  /** Returns the system calls that add to WASI's, or replace them. */
  calls(memory: GuestMemory, wasi: Readonly<Record<string, WasmFunction>>): Readonly<Record<string, WasmFunction>>;
}

/** The program's entire environment: clocks, randomness, output and disk. */
export interface Machine {
  monotonicNs(): number;
  /** Wall-clock time since the Unix epoch. */
  wallNs(): number;
  /** Fills the buffer with random bytes. */
  random(buffer: Uint8Array): void;
  /** Receives the program's output; `file` is 1 for stdout and 2 for stderr. */
  write(file: number, bytes: Uint8Array): void;
  readonly disk: MemoryDisk;
  readonly process?: ProcessInterface | undefined;
}

export interface SandboxedProgram {
  /** Why the program ended, such as `exit code 1` or an error. Undefined while it is running. */
  readonly exitReason: string | undefined;
  /** When the program next wakes up without input, in ns on its monotonic clock; Infinity if never. */
  readonly wakeAt: number;
  /** Whether the program is runnable now. */
  readonly isDue: boolean;
  /** Appends to the program's stdin. */
  push(bytes: Uint8Array): void;
  /** Runs until the program blocks or exits. */
  run(): void;
  /** Ends the program and frees its resources for reuse. Idempotent. */
  dispose?(): void;
}

export type StartProgram = (machine: Machine) => SandboxedProgram;
