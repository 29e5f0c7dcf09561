/**
 * Reuses the instances of one WebAssembly module. Instantiating a Go program is slow: V8 fills its table and memory,
 * and the kernel zeroes every page. Resetting an instance is equivalent, provided that all its mutable state is in its
 * memory and exported globals.
 */
import { InvariantError } from '../../../util/errors.ts';
import { type ImportResolver, instantiate, type WasmExports, type WasmFunction } from './web-assembly.ts';

/** Memory is compared and restored in chunks of this size. It divides WebAssembly's page size. */
const CHUNK_BYTES = 32_768;
/**
 * Enough for the default cluster sizes of generated plans. Each idle instance holds several MB while the program is
 * loaded.
 */
const MAX_IDLE = 16;
/** A larger instance is not kept. */
const MAX_IDLE_BYTES = 256 * 2 ** 20;
const PAGE_BYTES = 65_536;
const ZEROS = Buffer.alloc(CHUNK_BYTES);

/** Where the instances of a module keep their state. */
export interface StateLayout {
  /** The export names of all its globals. */
  readonly globals: readonly string[];
  /** The global that holds the memory size in pages as the program sees it. The program touches nothing beyond. */
  readonly pages: string;
  /** Returns the address below which the program never writes, given its initial memory. */
  writableFrom(memory: Buffer): number;
}

interface Global {
  value: number | bigint;
}

interface Snapshot {
  /** The address at which `memory` starts. */
  readonly from: number;
  readonly memory: Buffer;
  readonly globals: readonly Global['value'][];
}

export interface Lease {
  readonly exports: WasmExports;
  /**
   * Returns the instance to the pool. None of its functions may be on the stack, or be called afterwards. Idempotent.
   */
  release(): void;
}

const unbound: WasmFunction = () => {
  throw new InvariantError('a released WebAssembly instance called the host');
};

/** An instance whose imports can be rebound for each owner. */
class PooledInstance {
  readonly exports: WasmExports;
  readonly #layout: StateLayout;
  readonly #globals: readonly Global[];
  readonly #imports: { readonly name: string; target: WasmFunction }[] = [];

  constructor(module: object, layout: StateLayout) {
    this.#layout = layout;
    this.exports = instantiate(module, (name) => {
      const slot = { name, target: unbound };
      this.#imports.push(slot);
      // No system call has more arguments, and spreading them would be slower.
      return (a, b, c, d, e, f, g, h, i) => slot.target(a, b, c, d, e, f, g, h, i);
    });
    this.#globals = layout.globals.map((name) => this.exports[name] as Global);
  }

  bind(resolve: ImportResolver): void {
    for (const slot of this.#imports) slot.target = resolve(slot.name);
  }

  snapshot(): Snapshot {
    const { buffer } = this.exports.memory;
    const address = this.#layout.writableFrom(Buffer.from(buffer));
    const from = address - (address % CHUNK_BYTES);
    return { from, memory: Buffer.from(buffer.slice(from)), globals: this.#globals.map(({ value }) => value) };
  }

  /** Writes only the chunks that differ, so that the kernel need not allocate pages that the program never touched. */
  restore({ from, memory, globals }: Snapshot): void {
    const usedBytes = Number((this.exports[this.#layout.pages] as Global).value) * PAGE_BYTES;
    const current = Buffer.from(this.exports.memory.buffer, from, usedBytes - from);
    for (let at = 0; at < current.length; at += CHUNK_BYTES) {
      const initial = at < memory.length ? memory.subarray(at, at + CHUNK_BYTES) : ZEROS;
      if (initial.compare(current, at, at + CHUNK_BYTES) === 0) continue;
      if (initial === ZEROS) current.fill(0, at, at + CHUNK_BYTES);
      else current.set(initial, at);
    }
    for (const [index, global] of this.#globals.entries()) global.value = globals[index] as Global['value'];
  }
}

export class InstancePool {
  readonly #module: object;
  readonly #layout: StateLayout;
  readonly #idle: PooledInstance[] = [];
  /** The state of a new instance; taken from the first one. */
  #initial: Snapshot | undefined;

  constructor(module: object, layout: StateLayout) {
    this.#module = module;
    this.#layout = layout;
  }

  acquire(resolve: ImportResolver): Lease {
    const reused = this.#idle.pop();
    const instance = reused ?? new PooledInstance(this.#module, this.#layout);
    this.#initial ??= instance.snapshot();
    reused?.restore(this.#initial);
    instance.bind(resolve);
    let isReleased = false;
    const release = (): void => {
      if (isReleased) return;
      isReleased = true;
      // Unbind the host functions, which would keep the owner's entire run from being garbage collected.
      instance.bind(() => unbound);
      const isSmall = instance.exports.memory.buffer.byteLength <= MAX_IDLE_BYTES;
      if (isSmall && this.#idle.length < MAX_IDLE) this.#idle.push(instance);
    };
    return { exports: instance.exports, release };
  }
}
