/**
 * Resolves the stacks that a program reports at its preemption points. All its processes in all runs share the results.
 */
import type { StartProgram } from '../../../sandbox/program.ts';
import { OPERATIONS, type Operation } from '../build/preemption-points.ts';
import { type Frame, type SiteCode, siteCodeOf } from './call-sites.ts';

const PC_BYTES = 8;

interface Entry {
  readonly check: number;
  readonly code: SiteCode | undefined;
  readonly next: Entry | undefined;
}

export class Stacks {
  /** By program counter. */
  readonly frames = new Map<number, Frame>();
  /**
   * By one half of a stack's hash, since V8 looks up small integers much faster than others. `check` is the other half.
   */
  readonly #entries = new Map<number, Entry>();

  siteAt(operation: number, view: DataView, stackAt: number, depth: number): SiteCode | undefined {
    let key = 0;
    let check = 0;
    for (let at = stackAt; at < stackAt + depth * PC_BYTES; at += 4) {
      const word = view.getInt32(at, true);
      key = Math.imul((key ^ (key >>> 15)) + word, 0x9e3779b1);
      check = Math.imul((check ^ (check >>> 13)) + word, 0x85ebca6b);
    }
    const first = this.#entries.get(key >> 1);
    for (let entry = first; entry !== undefined; entry = entry.next) if (entry.check === check) return entry.code;
    const pcAt = (index: number): number => Number(view.getBigUint64(stackAt + index * PC_BYTES, true));
    const stack = Array.from({ length: depth }, (_, index) => this.frames.get(pcAt(index)) as Frame);
    const code = siteCodeOf(OPERATIONS[operation] as Operation, stack);
    this.#entries.set(key >> 1, { check, code, next: first });
    return code;
  }
}

const BY_PROGRAM = new WeakMap<StartProgram, Stacks>();

export const stacksOf = (program: StartProgram): Stacks => BY_PROGRAM.getOrInsertComputed(program, () => new Stacks());
