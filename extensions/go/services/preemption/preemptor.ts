/** Carries out the fault `preempt` in one process: the system calls behind go/overlay/preempt.go.in. */
import type { Context } from '../../../../impl/protocol.ts';
import { type PreemptFault, preempts } from '../../../../nemesis/preempt.ts';
import { ROUNDING_MS } from '../../../maelstrom/drive.ts';
import type { GuestMemory } from '../../../sandbox/wasm/memory.ts';
import type { WasmFunction } from '../../../sandbox/wasm/web-assembly.ts';
import { OPERATIONS, type Operation } from '../build/preemption-points.ts';
import type { ServiceRun } from '../service-run.ts';
import type { CallSite, Frame } from './call-sites.ts';
import { type Deadlock, DeadlockDetector } from './deadlock-detector.ts';
import { DelayPolicy } from './delay-policy.ts';
import { LockTable } from './lock-table.ts';

/** Results of `preempt_point`. A positive one is a delay in µs. */
const [CONTINUE, YIELD, SWITCH_OFF] = [0, -1, -2];
const PC_BYTES = 8;

export class Preemptor {
  readonly #run: ServiceRun;
  readonly #ctx: Context<unknown>;
  readonly #hasSockets: () => boolean;
  readonly #name: string;
  readonly #frames = new Map<number, Frame>();
  /** By a hash of the stack. */
  readonly #sites = new Map<number, CallSite | undefined>();
  readonly #policies = new Map<string, DelayPolicy>();
  readonly #locks = new LockTable();
  readonly #detector: DeadlockDetector;
  #isOn: boolean;
  #delayedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(run: ServiceRun, ctx: Context<unknown>, hasSockets: () => boolean) {
    this.#run = run;
    this.#ctx = ctx;
    this.#hasSockets = hasSockets;
    this.#name = run.preemption.nameNextProcess(ctx.self);
    this.#detector = new DeadlockDetector(this.#locks, (delayMs) => ctx.setTimer(delayMs + ROUNDING_MS, null));
    this.#isOn = run.preemption.needsPoints(ctx.self);
  }

  calls(memory: GuestMemory): Readonly<Record<string, WasmFunction>> {
    return {
      preempt_enabled: () => Number(this.#isOn),
      preempt_frame: (pc: number, name: number, nameBytes: number, file: number, fileBytes: number, line: number) =>
        void this.#frames.set(pc, { name: memory.text(name, nameBytes), file: memory.text(file, fileBytes), line }),
      preempt_point: (operation: number, goroutine: number, lock: number, stackAt: number, depth: number) => {
        const site = this.#siteOf(operation, memory.view, stackAt, depth);
        return site === undefined ? CONTINUE : this.#reach(site, goroutine, lock);
      },
    };
  }

  /** Call whenever the program has blocked. */
  findDeadlock(): Deadlock | undefined {
    if (!this.#isOn) return undefined;
    const nowMs = this.#ctx.monotonic();
    return nowMs < this.#delayedUntilMs ? undefined : this.#detector.check(nowMs);
  }

  #reach(site: CallSite, goroutine: number, lock: number): number {
    this.#locks.record(goroutine, lock, site);
    if (!site.isPreemptible || this.#detector.isConfirming) return CONTINUE;
    const { env, preemption } = this.#run;
    const nowMs = this.#ctx.monotonic();
    const point = { site, nowMs, holdsLock: this.#locks.holdsAny(goroutine), isReachable: this.#hasSockets() };
    for (const fault of env.activeFaults) {
      if (!preempts(fault, this.#ctx.self)) continue;
      const delayMs = this.#policyOf(fault).delayMs(point);
      preemption.count(fault, delayMs !== undefined);
      if (delayMs === undefined) continue;
      const micros = Math.floor(delayMs * 1000);
      this.#delayedUntilMs = Math.max(this.#delayedUntilMs, nowMs + micros / 1000);
      return micros > 0 ? micros : YIELD;
    }
    this.#isOn = preemption.needsPoints(this.#ctx.self);
    return this.#isOn ? CONTINUE : SWITCH_OFF;
  }

  #policyOf(fault: PreemptFault): DelayPolicy {
    let policy = this.#policies.get(fault.id);
    if (policy === undefined) {
      policy = new DelayPolicy(fault, this.#name);
      this.#policies.set(fault.id, policy);
    }
    return policy;
  }

  #siteOf(operation: number, view: DataView, stackAt: number, depth: number): CallSite | undefined {
    let low = 0;
    let high = 0;
    for (let at = stackAt; at < stackAt + depth * PC_BYTES; at += 4) {
      const word = view.getInt32(at, true);
      low = Math.imul((low ^ (low >>> 15)) + word, 0x9e3779b1);
      high = Math.imul((high ^ (high >>> 13)) + word, 0x85ebca6b);
    }
    const hash = (high >>> 12) * 2 ** 32 + low;
    const known = this.#sites.get(hash);
    if (known !== undefined || this.#sites.has(hash)) return known;
    const pcAt = (index: number): number => Number(view.getBigUint64(stackAt + index * PC_BYTES, true));
    const stack = Array.from({ length: depth }, (_, index) => this.#frames.get(pcAt(index)) as Frame);
    const site = this.#run.preemption.sites.of(OPERATIONS[operation] as Operation, stack);
    this.#sites.set(hash, site);
    return site;
  }
}
