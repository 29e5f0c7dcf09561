/** Carries out the fault `preempt` in one process: the system calls behind go/overlay/preempt.go.in. */

import type { Context } from '../../../../impl/protocol.ts';
import { type PreemptFault, preempts } from '../../../../nemesis/preempt.ts';
import { ROUNDING_MS } from '../../../maelstrom/drive.ts';
import type { GuestMemory } from '../../../sandbox/wasm/memory.ts';
import type { WasmFunction } from '../../../sandbox/wasm/web-assembly.ts';
import type { ServiceRun } from '../service-run.ts';
import type { CallSite } from './call-sites.ts';
import { type Deadlock, DeadlockDetector } from './deadlock-detector.ts';
import { DelayPolicy } from './delay-policy.ts';
import { LockTable } from './lock-table.ts';
import type { Stacks } from './stacks.ts';

/** Results of `preempt_point`. A positive one is a delay in µs. */
const [CONTINUE, YIELD, SWITCH_OFF] = [0, -1, -2];

export class Preemptor {
  readonly #run: ServiceRun;
  readonly #ctx: Context<unknown>;
  readonly #hasSockets: () => boolean;
  readonly #name: string;
  readonly #stacks: Stacks;
  readonly #policies = new Map<string, DelayPolicy>();
  readonly #locks = new LockTable();
  readonly #detector: DeadlockDetector;
  #isOn: boolean;
  #delayedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(run: ServiceRun, ctx: Context<unknown>, stacks: Stacks, hasSockets: () => boolean) {
    this.#stacks = stacks;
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
        void this.#stacks.frames.getOrInsertComputed(pc, () => ({
          name: memory.text(name, nameBytes),
          file: memory.text(file, fileBytes),
          line,
        })),
      preempt_point: (operation: number, goroutine: number, lock: number, stackAt: number, depth: number) => {
        const code = this.#stacks.siteAt(operation, memory.view, stackAt, depth);
        return code === undefined ? CONTINUE : this.#reach(this.#run.preemption.sites.of(code), goroutine, lock);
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
    return this.#policies.getOrInsertComputed(fault.id, () => new DelayPolicy(fault, this.#name));
  }
}
