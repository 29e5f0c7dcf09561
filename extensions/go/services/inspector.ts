/** Has a Go process report its resources. These are the system calls behind go/overlay/inspect.go.in. */

import type {
  Inspection,
  InspectionDepth,
  LockWait,
  Resources,
  ResourceUsage,
} from '../../../domain/model/plans/idle.ts';
import type { GuestMemory } from '../../sandbox/wasm/memory.ts';
import type { WasmFunction } from '../../sandbox/wasm/web-assembly.ts';

const REQUESTS = { nothing: 0, locks: 1, all: 2, lasting: 2 };
const MAX_FRAMES = 8;
const MAX_ALLOCATORS = 40;
const LOCK_INTERNALS = /^(runtime|sync|internal\/\w+)\./;
/** Import paths outside the standard library start with a domain. */
const OWN_CODE = /^(main\.|[^/]+\.[^/]+\/)/;

type Calls = Readonly<Record<string, WasmFunction>>;
type OpenDescriptors = Pick<ResourceUsage, 'descriptors' | 'clients'>;

/** Leaves out the numbers of closures, which change with unrelated edits. */
const stableName = (name: string): string => name.replace(/(\.(func|gowrap|deferwrap)?\d+)+$/, '');

class Report {
  readonly #goroutines = new Map<string, { waiting: Record<string, number>; starts: Set<number> }>();
  readonly #locks = new Map<string, LockWait>();
  readonly #allocations = new Map<string, number>();
  /** Counted before the collection, whose finalizers may close leaked ones. Undefined at the depth `locks`. */
  readonly #open: OpenDescriptors | undefined;

  constructor(open: OpenDescriptors | undefined) {
    this.#open = open;
  }

  addGoroutine(
    [reason = '', creator = '', ...frames]: readonly string[],
    start: number | undefined,
    lockWaitNs: number,
  ): void {
    const group = this.#goroutines.getOrInsertComputed(stableName(creator), () => ({
      waiting: {},
      starts: new Set<number>(),
    }));
    group.waiting[reason] = (group.waiting[reason] ?? 0) + 1;
    if (start !== undefined) group.starts.add(start);
    if (lockWaitNs < 0) return;
    const callers = frames.filter((name) => !LOCK_INTERNALS.test(name));
    const stack = callers.slice(0, MAX_FRAMES).map(stableName);
    const key = [reason, ...stack].join();
    const known = this.#locks.get(key);
    const waitedMs = Math.max(known?.waitedMs ?? 0, Math.round(lockWaitNs / 1e6));
    this.#locks.set(key, { stack, reason, count: (known?.count ?? 0) + 1, waitedMs });
  }

  addAllocation(frames: readonly string[], bytes: number): void {
    const name = stableName(frames.find((frame) => OWN_CODE.test(frame)) ?? frames.at(-2) ?? 'runtime');
    this.#allocations.set(name, (this.#allocations.get(name) ?? 0) + Math.round(bytes));
  }

  end(heapBytes: number): Resources {
    const locks = [...this.#locks.values()];
    if (this.#open === undefined) return { locks };
    const goroutines = [...this.#goroutines].map(([creator, { waiting, starts }]) => ({
      creator,
      waiting,
      starts: starts.size,
    }));
    const largest = [...this.#allocations].sort(([, a], [, b]) => b - a).slice(0, MAX_ALLOCATORS);
    return { locks, usage: { goroutines, ...this.#open, heapBytes, allocations: Object.fromEntries(largest) } };
  }
}

export class Inspector {
  readonly #countSockets: (depth: InspectionDepth) => OpenDescriptors;
  /** The next goroutine's id each time the program became idle. Goroutines between two of them were started at once. */
  readonly #nextIds: number[] = [];
  /** Its value at the last inspection of depth `all`. */
  #firstNewId = 0;
  #requested: Inspection | undefined;
  #needsWake = false;
  #active: { readonly inspection: Inspection; readonly report: Report } | undefined;
  #deliver: (() => void) | undefined;

  constructor(countSockets: (depth: InspectionDepth) => OpenDescriptors) {
    this.#countSockets = countSockets;
  }

  request(inspection: Inspection): void {
    this.#requested = inspection;
    this.#needsWake = true;
  }

  /** Returns true once for a request that the program has not seen: it must then run, although nothing is ready. */
  takeWake(): boolean {
    const needsWake = this.#needsWake && this.#requested !== undefined;
    this.#needsWake = false;
    return needsWake;
  }

  /** Hands over a finished report. Call it outside the program, which an exception would crash. */
  deliver(): void {
    const deliver = this.#deliver;
    this.#deliver = undefined;
    deliver?.();
  }

  calls(memory: GuestMemory, wasi: Calls): Calls {
    const texts: string[] = [];
    return {
      inspect_request: (nextId: number) => this.#onIdle(nextId, wasi),
      inspect_text: (at: number, length: number) => void texts.push(memory.text(at, length)),
      inspect_goroutine: (id: number, lockWaitNs: number) => {
        const start = id < this.#firstNewId ? this.#nextIds.findIndex((nextId) => nextId > id) : undefined;
        return void this.#active?.report.addGoroutine(texts.splice(0), start, lockWaitNs);
      },
      // Sampling is a Poisson process over the allocated bytes (scaleHeapSample in runtime/pprof).
      inspect_allocation: (samples: number, size: number, sampleBytes: number) =>
        void this.#active?.report.addAllocation(texts.splice(0), (samples * size) / -Math.expm1(-size / sampleBytes)),
      inspect_end: (heapBytes: number) => {
        const active = this.#active;
        this.#active = undefined;
        this.#deliver = () => active?.inspection.onReport(active.report.end(heapBytes));
        return undefined;
      },
    };
  }

  #onIdle(nextId: number, wasi: Calls): number {
    if (nextId !== this.#nextIds.at(-1)) this.#nextIds.push(nextId);
    const inspection = this.#requested;
    if (inspection === undefined || this.#active !== undefined) return REQUESTS.nothing;
    this.#requested = undefined;
    if (inspection.depth === 'all') this.#firstNewId = nextId;
    const { descriptors, clients } = this.#countSockets(inspection.depth);
    const open = { descriptors: { ...descriptors, files: Number(wasi.open_files?.()) }, clients };
    this.#active = { inspection, report: new Report(inspection.depth === 'locks' ? undefined : open) };
    return REQUESTS[inspection.depth];
  }
}
