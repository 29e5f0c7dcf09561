/** The subset of WASI preview 1 needed by programs that use stdin, stdout and files. */
import type { ByteQueue } from '../byte-queue.ts';
import type { Machine } from '../program.ts';
import { ALL_RIGHTS, EBADF, fileFunctions, OK } from './files.ts';
import type { GuestMemory } from './memory.ts';
import type { WasmFunction } from './web-assembly.ts';

const EAGAIN = 6;
const STDIN = 0;
const STDIO_FDS = 3;
const CHARACTER_DEVICE = 2;
const NON_BLOCKING = 4;
/** Id of the wall clock. All other clocks are treated as monotonic. */
const CLOCK_REALTIME = 0;
/** Each clock read advances the clock by this much; otherwise a busy-waiting program would never see time pass. */
const CLOCK_READ_NS = 50;
/** Maximum number of `sched_yield` calls between two `poll_oneoff` calls. */
const MAX_YIELDS = 100_000;
/** Sizes of the structs that `poll_oneoff` reads and writes. */
const SUBSCRIPTION_BYTES = 48;
const EVENT_BYTES = 32;
/** Subscription types. */
const CLOCK = 0;
const FD_READ = 1;

/** The system calls that may block. */
export const BLOCKING_CALLS: readonly string[] = ['poll_oneoff', 'fd_read'];

/** Thrown inside a system call to terminate the program. */
export class WasiExit extends Error {}

/** What a blocked program is waiting for: a deadline, descriptors, or both. */
export interface Wait {
  readonly untilNs: number;
  /** Whether one of the descriptors is ready. */
  isReady(): boolean;
  /** Writes the result of the blocked system call. Call it when the program resumes. */
  complete(): void;
}

export interface WasiPorts {
  readonly machine: Machine;
  readonly input: ByteQueue;
  readonly memory: GuestMemory;
  /** Whether reads of stdin block. False for Go, where a blocking read would stall all other goroutines. */
  readonly blocks: boolean;
  wait(wait: Wait): void;
}

interface Subscription {
  /** The two halves of the program's tag for it. */
  readonly low: number;
  readonly high: number;
  readonly type: number;
  readonly dueNs: number;
  readonly fd: number;
}

export function wasiFunctions(ports: WasiPorts): Readonly<Record<string, WasmFunction>> {
  const { machine, input, memory, blocks: isBlocking, wait } = ports;
  const { process } = machine;
  let yields = 0;
  let lastNs = 0;
  const readClock = (): number => {
    lastNs = Math.max(lastNs + CLOCK_READ_NS, machine.monotonicNs());
    return lastNs;
  };
  const wallNs = (): number => machine.wallNs() + readClock() - machine.monotonicNs();
  const subscriptionAt = (at: number, nowNs: number): Subscription => {
    const { view } = memory;
    const low = view.getInt32(at, true);
    const high = view.getInt32(at + 4, true);
    const type = view.getUint8(at + 8);
    if (type !== CLOCK) return { low, high, type, dueNs: Number.POSITIVE_INFINITY, fd: view.getUint32(at + 16, true) };
    const time = view.getUint32(at + 24, true) + view.getUint32(at + 28, true) * 2 ** 32;
    const isAbsolute = (view.getUint16(at + 40, true) & 1) !== 0;
    const clockNs = view.getUint32(at + 16, true) === CLOCK_REALTIME ? wallNs() : lastNs;
    return { low, high, type, dueNs: nowNs + (isAbsolute ? time - clockNs : time), fd: -1 };
  };
  const isReady = ({ type, fd }: Subscription): boolean => {
    if (type === CLOCK) return false;
    if (process !== undefined && fd !== STDIN) return process.isReady(fd, type !== FD_READ);
    return type !== FD_READ || input.length > 0;
  };
  const stringTable = (texts: readonly string[]) => ({
    sizes: (countAt: number, bytesAt: number): number => {
      memory.setU32(countAt, texts.length);
      memory.setU32(bytesAt, Buffer.byteLength(texts.join('')) + texts.length);
      return OK;
    },
    get: (pointersAt: number, textAt: number): number => {
      let at = textAt;
      for (const [index, text] of texts.entries()) {
        const bytes = Buffer.from(`${text}\0`);
        memory.setU32(pointersAt + 4 * index, at);
        memory.bytes(at, bytes.length).set(bytes);
        at += bytes.length;
      }
      return OK;
    },
  });
  const [args, environment] = [
    stringTable(process?.args ?? ['program']),
    stringTable(process?.environment ?? ['HOME=/']),
  ];
  const files = fileFunctions(machine.disk, memory);
  const streams: Readonly<Record<string, WasmFunction>> = {
    fd_fdstat_get(fd: number, at: number) {
      memory.clear(at, 24);
      memory.view.setUint8(at, CHARACTER_DEVICE);
      memory.view.setUint16(at + 2, fd === STDIN && !isBlocking ? NON_BLOCKING : 0, true);
      memory.setU64(at + 8, ALL_RIGHTS);
      memory.setU64(at + 16, ALL_RIGHTS);
      return OK;
    },
    fd_filestat_get(_: number, at: number) {
      memory.clear(at, 64);
      memory.view.setUint8(at + 16, CHARACTER_DEVICE);
      return OK;
    },
    fd_fdstat_set_flags: () => OK,
    fd_close: () => OK,
    fd_write(fd: number, list: number, count: number, writtenAt: number) {
      const buffers = memory.buffers(list, count);
      for (const buffer of buffers) machine.write(fd, buffer);
      const written = buffers.reduce((sum, { length }) => sum + length, 0);
      memory.setU32(writtenAt, written);
      return OK;
    },
    fd_read(fd: number, list: number, count: number, readAt: number) {
      if (fd !== STDIN) return EBADF;
      const complete = (): void => {
        let filled = 0;
        for (const buffer of memory.buffers(list, count)) filled += input.take(buffer);
        memory.setU32(readAt, filled);
      };
      if (input.length > 0) complete();
      else if (isBlocking) wait({ untilNs: Number.POSITIVE_INFINITY, isReady: () => input.length > 0, complete });
      else return EAGAIN;
      return OK;
    },
  };
  /** Calls that serve both streams and files, dispatched on the descriptor. None has more than four arguments. */
  const shared = Object.entries(streams).map(([name, forStream]): [string, WasmFunction] => [
    name,
    (fd: number, a: never, b: never, c: never) => (fd < STDIO_FDS ? forStream : files[name])?.(fd as never, a, b, c),
  ]);

  const wasi: Readonly<Record<string, WasmFunction>> = {
    ...files,
    ...Object.fromEntries(shared),
    args_sizes_get: args.sizes,
    args_get: args.get,
    environ_sizes_get: environment.sizes,
    environ_get: environment.get,
    clock_res_get(_: number, at: number) {
      memory.setU64(at, 1000);
      return OK;
    },
    clock_time_get(id: number, _: bigint, at: number) {
      memory.setU64(at, Math.round(id === CLOCK_REALTIME ? wallNs() : readClock()));
      return OK;
    },
    random_get(at: number, length: number) {
      machine.random(memory.bytes(at, length));
      return OK;
    },
    sched_yield() {
      if (++yields > MAX_YIELDS) throw new WasiExit('it waits in an endless loop, as Go does after signal.Notify');
      return OK;
    },
    proc_exit(code: number) {
      throw new WasiExit(`exit code ${code}`);
    },
    poll_oneoff(from: number, to: number, count: number, countAt: number) {
      yields = 0;
      const nowNs = Math.max(lastNs, machine.monotonicNs());
      const all: Subscription[] = [];
      let untilNs = Number.POSITIVE_INFINITY;
      for (let at = from; all.length < count; at += SUBSCRIPTION_BYTES) {
        const subscription = subscriptionAt(at, nowNs);
        all.push(subscription);
        untilNs = Math.min(untilNs, subscription.dueNs);
      }
      const complete = (): void => {
        lastNs = Math.max(lastNs, machine.monotonicNs());
        const { view } = memory;
        let at = to;
        for (const subscription of all) {
          const { low, high, type, dueNs } = subscription;
          if (dueNs > lastNs && !isReady(subscription)) continue;
          for (let word = 8; word < EVENT_BYTES; word += 4) view.setInt32(at + word, 0);
          view.setInt32(at, low, true);
          view.setInt32(at + 4, high, true);
          view.setUint8(at + 10, type);
          if (type !== CLOCK) view.setUint8(at + 16, 1);
          at += EVENT_BYTES;
        }
        memory.setU32(countAt, (at - to) / EVENT_BYTES);
      };
      if (untilNs <= nowNs || all.some(isReady)) complete();
      else wait({ untilNs, isReady: () => all.some(isReady), complete });
      return OK;
    },
  };
  return { ...wasi, ...process?.calls(memory, wasi) };
}
