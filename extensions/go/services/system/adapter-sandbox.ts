/**
 * Runs the driver and a system's adapter in virtual time. They are asynchronous and the simulator is not, so they get a
 * VM context whose microtask queue is drained after each event. This isolates time and randomness but not memory: it is
 * not a security boundary.
 */

import { createHash } from 'node:crypto';
import { format } from 'node:util';
import { createContext, Script } from 'node:vm';
import type { Cluster } from '../../../../domain/model/cluster.ts';
import { adapterProblemOf, toUserError } from '../../../../harness/adapters/adapter-errors.ts';
import type { PreloadCommand, PreloadResponse } from '../../../../harness/adapters/driver/preload.ts';
import type { DriverCommand, DriverReport } from '../../../../harness/adapters/driver/run-driver.ts';
import { WALL_START_MS } from '../../../../harness/clusters/sim/sim-member.ts';
import { StalledError } from '../../../../harness/subjects/watchdog/watchdog.ts';
import type { UserError } from '../../../../util/errors.ts';
import { split } from '../../../../util/rng.ts';
import { NS_PER_MS } from '../../../../util/time-units.ts';
import PRELUDE from '../../../sandbox/js/prelude.cjs?raw' with { type: 'text' };
import { createAdapterRequire, READABLE_FILES } from './adapter-modules.ts';
import type { AdapterScripts, ModuleFunction } from './adapter-scripts.ts';
import type { Guest, GuestHost, StartGuest } from './guest/contract.ts';
import { type Dial, HttpClient } from './http-client.ts';

/**
 * A simulated server takes no time. A real request takes at least this long, and systems rely on it: with timestamps in
 * ms, two writes that follow each other more closely would tie.
 */
const RESPONSE_NS = NS_PER_MS;
const prelude = new Script(PRELUDE, { filename: 'prelude' });
const step = new Script('hearsayStep()', { filename: 'step' });

export interface AdapterSandboxOptions {
  readonly system: string;
  readonly scripts: AdapterScripts;
  readonly seed: string;
  readonly clock: Pick<Cluster, 'now' | 'at'>;
  readonly dial: Dial;
  onReport(report: DriverReport | PreloadResponse): void;
  /** Receives the adapter's console output. */
  print(text: string): void;
}

/**
 * An event of the adapter throws a UserError, which ends the simulation, if the adapter needs what the simulator lacks.
 */
export class AdapterSandbox {
  /** Stays set if the watchdog has terminated an event of the adapter. */
  #isExecuting = false;
  readonly #options: AdapterSandboxOptions;
  readonly #context = createContext({}, { microtaskMode: 'afterEvaluate' });
  readonly #http: HttpClient;
  readonly #timers = new Set<number>();
  #lastTimer = 0;
  #guest: Guest | undefined;
  /** Reports of the current event. They are passed on after it, since they cause commands. */
  readonly #reports: string[] = [];
  readonly #rejected: { readonly error: unknown; readonly isHandled: () => boolean }[] = [];
  #refusal: UserError | undefined;

  constructor(options: AdapterSandboxOptions) {
    this.#options = options;
    this.#http = new HttpClient(options.dial);
    this.#later(() => this.#load());
  }

  /** The command is handled in an event of its own. */
  send(command: DriverCommand | PreloadCommand): void {
    const text = JSON.stringify(command);
    this.#later(() => this.#guest?.handle(text));
  }

  /** Returns the error to show for one that ended the simulation. */
  explain(error: unknown): unknown {
    if (!this.#isExecuting || error instanceof StalledError) return error;
    const what = 'the adapter ran for seconds without waiting, probably in an infinite loop';
    return toUserError(this.#options.system, { what, hint: 'wait with timers: time is virtual in the simulator' });
  }

  #later(action: () => void, delayNs = 0): void {
    const { clock } = this.#options;
    clock.at(clock.now() + delayNs, () => this.#run(action));
  }

  #run(action: () => void): void {
    const errors: unknown[] = [];
    // An exception that left the script would keep the microtask queue from running.
    this.#context.hearsayStep = () => {
      try {
        action();
      } catch (error) {
        errors.push(error);
      }
    };
    this.#isExecuting = true;
    step.runInContext(this.#context);
    this.#isExecuting = false;
    // The adapter may have caught it.
    if (this.#refusal !== undefined) throw this.#refusal;
    for (const { error, isHandled } of this.#rejected.splice(0)) if (!isHandled()) errors.push(error);
    if (errors.length > 0) this.#reportUncaught(errors[0]);
    for (const text of this.#reports.splice(0)) this.#options.onReport(JSON.parse(text));
  }

  #reportUncaught(error: unknown): void {
    try {
      if (this.#guest === undefined) throw error;
      this.#guest.reportUncaught(error);
    } catch {
      const { message = error } = (error ?? {}) as { readonly message?: unknown };
      const { what } = adapterProblemOf('module', message);
      throw toUserError(this.#options.system, { what, hint: 'fix it, or use --cluster netns' });
    }
  }

  readonly #refuse = (feature: string): never => {
    const what = `the adapter uses ${feature}, but the simulator offers only fetch over plain HTTP`;
    this.#refusal ??= toUserError(this.#options.system, { what, hint: 'use --cluster netns' });
    throw this.#refusal;
  };

  #load(): void {
    const { scripts, system } = this.#options;
    const context = this.#context;
    const runtime = prelude.runInContext(context)(this.#preludeHost()) as { require(name: string): unknown };
    Object.assign(context.process.env, scripts.custom && process.env);
    const requireModule = createAdapterRequire(runtime.require, this.#refuse);
    const evaluate = <Exports>(script: Script): Exports => {
      const module = { exports: {} };
      (script.runInContext(context) as ModuleFunction)(module, requireModule);
      return module.exports as Exports;
    };
    const { custom } = scripts;
    const loadCustom = (script: Script): unknown => {
      const exports = evaluate<{ readonly default?: unknown }>(script);
      return exports.default ?? exports;
    };
    const { startGuest } = evaluate<{ readonly startGuest: StartGuest }>(scripts.driver);
    this.#guest = startGuest(this.#guestHost(), custom === undefined ? system : () => loadCustom(custom));
  }

  #guestHost(): GuestHost {
    return {
      send: (report) => void this.#reports.push(report),
      refuse: this.#refuse,
      request: (request, done) => {
        const url = new URL(request.url);
        if (url.protocol !== 'http:') this.#refuse(url.protocol.slice(0, -1));
        let isAborted = false;
        const respond: typeof done = (result) => this.#later(() => isAborted || done(result), RESPONSE_NS);
        const abort = this.#http.request(url, request, respond);
        return () => {
          isAborted = true;
          abort();
        };
      },
    };
  }

  #setTimer(action: () => void, delayMs: number, isRepeated: boolean): number {
    const { clock } = this.#options;
    const id = ++this.#lastTimer;
    const arm = (): void => clock.at(clock.now() + Math.round(delayMs * NS_PER_MS), fire);
    const fire = (): void => {
      if (!this.#timers.has(id)) return;
      if (isRepeated) arm();
      else this.#timers.delete(id);
      this.#run(action);
    };
    this.#timers.add(id);
    arm();
    return id;
  }

  #preludeHost(): object {
    const { clock, seed, print } = this.#options;
    const random = split(seed, 'adapter');
    return {
      monotonicNs: () => clock.now(),
      wallMs: () => WALL_START_MS + clock.now() / NS_PER_MS,
      random: random.next,
      randomBytes: (count: number) => Buffer.from(Array.from({ length: count }, () => random.int(256))),
      write: (_file: number, text: string | Uint8Array) => print(Buffer.from(text).toString()),
      exit: () => this.#refuse('process.exit'),
      setTimer: this.#setTimer.bind(this),
      clearTimer: (id: number) => this.#timers.delete(id),
      rejected: (error: unknown, isHandled: () => boolean) => this.#rejected.push({ error, isHandled }),
      files: READABLE_FILES,
      format,
      createHash,
      version: process.version,
      globals: { Buffer, TextEncoder, TextDecoder, URL, URLSearchParams, structuredClone, atob, btoa },
      modules: {},
    };
  }
}
