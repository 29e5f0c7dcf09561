/**
 * Reads the coverage counters of a Go program from the memory of its processes, so that killed and crashed ones count
 * too.
 */
import { createHash } from 'node:crypto';
import type { CoveredFile } from '../../../domain/model/systems/code-coverage.ts';
import type { WatchedGuest } from '../../sandbox/wasm/guest.ts';

const PREFIX = Buffer.from('\xf7counter', 'latin1');
const MARKER_BYTES = 16;

/** The bytes before a file's counters, of which each block has one byte. */
export function markerOf(file: CoveredFile): Buffer {
  return Buffer.concat([PREFIX, createHash('sha256').update(`${file.package}/${file.name}`).digest()], MARKER_BYTES);
}

/** What the processes of a program have done. */
export interface Execution {
  /** 1 for each block that ran. Blocks are numbered through all files. */
  readonly blocks: Uint8Array;
  /** How often a process was resumed. Their CPU time is roughly proportional to it. */
  readonly wakeUps: number;
}

export class CoverageCounters {
  readonly #files: readonly CoveredFile[];
  readonly #running = new Set<WatchedGuest>();
  #blocks: Uint8Array;
  #wakeUps = 0;
  /** By block. 0 for those of a file that the linker left out, because nothing calls it. */
  #addresses: Uint32Array | undefined;

  constructor(files: readonly CoveredFile[]) {
    this.#files = files;
    this.#blocks = new Uint8Array(files.reduce((sum, { blocks }) => sum + blocks.length, 0));
  }

  /** Call when a process starts, and call the result when it has ended. */
  watch(guest: WatchedGuest): () => void {
    this.#running.add(guest);
    return () => {
      this.#running.delete(guest);
      this.#wakeUps += guest.wakeUps;
      this.#read(guest, this.#blocks.keys());
    };
  }

  /** Returns those of these blocks that have run since the last `take`, also in processes that are still running. */
  thatRan(blocks: readonly number[]): number[] {
    for (const guest of this.#running) this.#read(guest, blocks);
    return blocks.filter((block) => this.#blocks[block] === 1);
  }

  /** Returns what the processes that have ended since the last call did. Call it between runs. */
  take(): Execution {
    const execution = { blocks: this.#blocks, wakeUps: this.#wakeUps };
    this.#blocks = new Uint8Array(this.#blocks.length);
    this.#wakeUps = 0;
    // A run that stalled has left its processes behind.
    this.#running.clear();
    return execution;
  }

  #read({ memory }: WatchedGuest, blocks: Iterable<number>): void {
    this.#addresses ??= this.#find(memory);
    for (const block of blocks) {
      const address = this.#addresses[block] ?? 0;
      if (address > 0 && memory[address] === 1) this.#blocks[block] = 1;
    }
  }

  #find(memory: Buffer): Uint32Array {
    const found = new Map<string, number>();
    for (let at = memory.indexOf(PREFIX); at >= 0; at = memory.indexOf(PREFIX, at + 1))
      found.set(memory.toString('hex', at, at + MARKER_BYTES), at + MARKER_BYTES);
    return Uint32Array.from(
      this.#files.flatMap((file) => {
        const first = found.get(markerOf(file).toString('hex'));
        return file.blocks.map((_, block) => (first === undefined ? 0 : first + block));
      }),
    );
  }
}
