/** Reads the coverage counters of a Go program from the memory of its processes, so that killed and crashed ones count too. */
import { createHash } from 'node:crypto';
import { type CodeCoverage, type CoveredFile, codeCoverageOf } from '../../../harness/model/code-coverage.ts';

const PREFIX = Buffer.from('\xf7counter', 'latin1');
const MARKER_BYTES = 16;

/** The bytes before a file's counters, of which each block has one byte. */
export function markerOf(file: CoveredFile): Buffer {
  return Buffer.concat([PREFIX, createHash('sha256').update(`${file.package}/${file.name}`).digest()], MARKER_BYTES);
}

export class CoverageCounters {
  readonly #files: readonly CoveredFile[];
  readonly #counts: readonly Uint8Array[];
  /** By file. Undefined for one that the linker left out, because nothing calls it. */
  #addresses: readonly (number | undefined)[] | undefined;

  constructor(files: readonly CoveredFile[]) {
    this.#files = files;
    this.#counts = files.map(({ blocks }) => new Uint8Array(blocks.length));
  }

  /** Adds what a process has executed. */
  add(memory: Buffer): void {
    this.#addresses ??= this.#find(memory);
    for (const [index, counts] of this.#counts.entries()) {
      const address = this.#addresses[index];
      if (address === undefined) continue;
      for (let block = 0; block < counts.length; block++) if (memory[address + block] === 1) counts[block] = 1;
    }
  }

  /** Returns the coverage since the last call, or undefined if the program has no counters. */
  take(): CodeCoverage | undefined {
    if (this.#files.length === 0) return undefined;
    const coverage = codeCoverageOf(this.#files, (file, block) => this.#counts[file]?.[block] === 1);
    for (const counts of this.#counts) counts.fill(0);
    return coverage;
  }

  #find(memory: Buffer): (number | undefined)[] {
    const found = new Map<string, number>();
    for (let at = memory.indexOf(PREFIX); at >= 0; at = memory.indexOf(PREFIX, at + 1))
      found.set(memory.toString('hex', at, at + MARKER_BYTES), at + MARKER_BYTES);
    return this.#files.map((file) => found.get(markerOf(file).toString('hex')));
  }
}
