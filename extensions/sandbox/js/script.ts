/**
 * A JavaScript program in its own VM context. Each event runs there as a script and drains the microtask queue, so
 * nothing is pending when `run` returns. This isolates time and randomness but not memory: it is not a security
 * boundary.
 */

import * as assert from 'node:assert';
import * as buffer from 'node:buffer';
import { createHash } from 'node:crypto';
import * as path from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import * as util from 'node:util';
import { type Context, createContext, Script as Source } from 'node:vm';
import { excerpt } from '../../../util/errors.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { Machine, SandboxedProgram } from '../program.ts';
import { scriptFiles } from './files.ts';
import PRELUDE from './prelude.cjs?raw' with { type: 'text' };

/** Each clock read advances the clock by this much; otherwise a busy-waiting program would never see time pass. */
const CLOCK_READ_NS = 50;
const STDERR = 2;

const prelude = new Source(PRELUDE, { filename: 'prelude' });
const step = new Source('hearsayStep()', { filename: 'step' });

interface ScriptTimer {
  dueNs: number;
  readonly everyNs: number | undefined;
  readonly action: () => void;
}

interface PreludeExports {
  readonly module: { readonly exports: object };
  feed(text: string): void;
  require(name: string): unknown;
}

/** Thrown by `process.exit` to unwind the program's stack. */
class ScriptExit extends Error {}

export class Script implements SandboxedProgram {
  exitReason: string | undefined;
  readonly #machine: Machine;
  readonly #source: Source;
  readonly #context: Context;
  readonly #timers = new Map<number, ScriptTimer>();
  #lastTimer = 0;
  #lastNs = 0;
  readonly #input: Uint8Array[] = [];
  readonly #decoder = new StringDecoder();
  #runtime: PreludeExports | undefined;
  /** Promises rejected during the current event. */
  readonly #rejected: { readonly error: unknown; readonly isHandled: () => boolean }[] = [];

  constructor(source: Source, machine: Machine) {
    this.#source = source;
    this.#machine = machine;
    this.#context = createContext({}, { microtaskMode: 'afterEvaluate' });
  }

  get wakeAt(): number {
    return this.#nextTimer()?.[1].dueNs ?? Number.POSITIVE_INFINITY;
  }

  get isDue(): boolean {
    if (this.exitReason !== undefined) return false;
    return this.#runtime === undefined || this.#input.length > 0 || this.wakeAt <= this.#machine.monotonicNs();
  }

  push(bytes: Uint8Array): void {
    this.#input.push(bytes);
  }

  /** Runs one event. Startup comes first, then pending input, then the earliest timer. */
  run(): void {
    const runtime = this.#runtime;
    if (runtime === undefined) {
      this.#runInContext(() => this.#start());
      return;
    }
    const bytes = this.#input.shift();
    if (bytes !== undefined) {
      this.#runInContext(() => runtime.feed(this.#decoder.write(Buffer.from(bytes))));
      return;
    }
    const [id, timer] = this.#nextTimer() ?? [];
    if (id === undefined || timer === undefined) return;
    if (timer.everyNs === undefined) this.#timers.delete(id);
    else timer.dueNs = this.#machine.monotonicNs() + timer.everyNs;
    this.#runInContext(timer.action);
  }

  #nextTimer(): [number, ScriptTimer] | undefined {
    let first: [number, ScriptTimer] | undefined;
    for (const entry of this.#timers) if (first === undefined || entry[1].dueNs < first[1].dueNs) first = entry;
    return first;
  }

  #runInContext(action: () => void): void {
    this.#context.hearsayStep = action;
    try {
      step.runInContext(this.#context);
    } catch (error) {
      this.#crash(error);
    }
    for (const { error, isHandled } of this.#rejected.splice(0)) if (!isHandled()) this.#crash(error);
  }

  #crash(error: unknown): void {
    if (error instanceof ScriptExit || this.exitReason !== undefined) return;
    const trace = (error as { readonly stack?: string } | undefined)?.stack ?? String(error);
    this.#machine.write(STDERR, Buffer.from(`${trace}\n`));
    this.exitReason = `exit code 1: ${excerpt(String(error))}`;
  }

  #start(): void {
    const runtime = (prelude.runInContext(this.#context) as (host: object) => PreludeExports)(this.#host());
    this.#runtime = runtime;
    const main = this.#source.runInContext(this.#context) as (...args: unknown[]) => void;
    main(runtime.module.exports, runtime.require, runtime.module, '/program.js', '/');
  }

  #readClock(): number {
    this.#lastNs = Math.max(this.#lastNs + CLOCK_READ_NS, this.#machine.monotonicNs());
    return this.#lastNs;
  }

  #host(): object {
    const machine = this.#machine;
    const randomBytes = (count: number): Buffer => {
      const bytes = Buffer.alloc(count);
      machine.random(bytes);
      return bytes;
    };
    return {
      monotonicNs: () => this.#readClock(),
      wallMs: () => (machine.wallNs() + this.#readClock() - machine.monotonicNs()) / NS_PER_MS,
      random: () => randomBytes(6).readUIntBE(0, 6) / 2 ** 48,
      randomBytes,
      write: (file: number, text: string | Uint8Array) =>
        machine.write(file, typeof text === 'string' ? Buffer.from(text) : text),
      exit: (code: number) => {
        this.exitReason ??= `exit code ${code}`;
        throw new ScriptExit();
      },
      setTimer: (action: () => void, delayMs: number, isRepeated: boolean) => {
        const everyNs = delayMs * NS_PER_MS;
        const dueNs = machine.monotonicNs() + everyNs;
        this.#timers.set(++this.#lastTimer, { dueNs, everyNs: isRepeated ? everyNs : undefined, action });
        return this.#lastTimer;
      },
      clearTimer: (id: number) => this.#timers.delete(id),
      rejected: (error: unknown, isHandled: () => boolean) => this.#rejected.push({ error, isHandled }),
      files: scriptFiles(machine.disk),
      format: util.format,
      createHash,
      version: process.version,
      globals: { Buffer, TextEncoder, TextDecoder, URL, URLSearchParams, structuredClone },
      modules: { buffer, util, path, assert: assert.default, string_decoder: { StringDecoder } },
    };
  }
}

/** Compiles a single CommonJS script, wrapped as Node wraps a module. */
export function sourceOf(text: string, file: string): Source {
  const lines = text.startsWith('#!') ? `//${text}` : text;
  return new Source(`(function (exports, require, module, __filename, __dirname) {${lines}\n})`, { filename: file });
}
