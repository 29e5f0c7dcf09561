/**
 * Tells the time in which a custom adapter blocked the driver from the time in which the host stalled it. Any wait
 * inside a callback is blocking, unless it is for a CPU. Timing the adapter's calls gives it a name.
 */
import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import type { Blocking } from '../../../domain/model/history.ts';
import { runQueueMs, StallMonitor, WITHOUT_SUBJECT } from '../../clusters/common/stall-monitor.ts';

/** An asynchronous call returns sooner. */
const MIN_CALL_MS = 5;
/** In the interval of one report. */
const MIN_BLOCKED_MS = 50;

type Call = (...args: unknown[]) => unknown;

export class BlockingMonitor {
  readonly #msByCall = new Map<string, number>();
  #isInCall = false;
  #isWatching = false;
  #wasStopped = false;
  #ownMs = 0;

  /** Returns the adapter with its calls timed, and those of its clients. */
  watch<Adapter extends object>(adapter: Adapter): Adapter {
    if (this.#isWatching) return this.#withTimedCalls(adapter);
    this.#isWatching = true;
    process.on('SIGCONT', () => (this.#wasStopped = true));
    // After its first `await`, a call of the adapter is known only by what it blocks in.
    for (const name of ['execSync', 'execFileSync', 'spawnSync'] as const)
      Reflect.set(childProcess, name, this.#timed(name, childProcess[name] as Call));
    Reflect.set(Atomics, 'wait', this.#timed('Atomics.wait', Atomics.wait as Call));
    syncBuiltinESMExports();
    return this.#withTimedCalls(adapter);
  }

  /** Runs code of the driver that may block. */
  runOwn(action: () => void): void {
    const fromMs = performance.now();
    action();
    this.#ownMs += performance.now() - fromMs;
  }

  /** `now` is the time of the run, in ns. `take` returns what has happened since its last call. */
  start(now: () => number) {
    const subjectMs = (): number => performance.eventLoopUtilization().active - this.#ownMs;
    const all = new StallMonitor({ now, ...WITHOUT_SUBJECT });
    const ofHost = this.#isWatching ? new StallMonitor({ now, subjectMs }) : undefined;
    const mark = () => {
      this.#msByCall.clear();
      this.#wasStopped = false;
      return { time: Math.max(0, now()), queuedMs: runQueueMs() ?? 0 };
    };
    let last = mark();
    const take = (): { readonly lateMs: number; readonly blocked?: Blocking } => {
      const [allMs, lateMs] = [all.take(), ofHost?.take()];
      const [call, callMs = 0] = [...this.#msByCall].sort(([, a], [, b]) => b - a)[0] ?? [];
      const [first, wasStopped] = [last, this.#wasStopped];
      last = mark();
      if (lateMs === undefined || wasStopped) return { lateMs: allMs };
      const lagMs = Math.max(0, allMs - lateMs);
      const ms = Math.max(lagMs, callMs - (last.queuedMs - first.queuedMs));
      if (ms < MIN_BLOCKED_MS) return { lateMs: allMs };
      return { lateMs, blocked: { since: first.time, until: last.time, ms, lagMs, ...(3 * callMs >= ms && { call }) } };
    };
    const close = (): void => {
      all.close();
      ofHost?.close();
    };
    return { take, close };
  }

  /** The object may be frozen, may have private fields, and may get its methods only later. */
  #withTimedCalls<Target>(target: Target): Target {
    if (typeof target !== 'object' || target === null) return target;
    return new Proxy(Object.create(target), {
      get: (_, key) => {
        const value = Reflect.get(target, key);
        if (typeof value !== 'function') return value;
        const call = this.#timed(String(key), value.bind(target));
        return key === 'connect' ? (...args: unknown[]) => this.#withTimedCalls(call(...args)) : call;
      },
    });
  }

  #timed(name: string, call: Call): Call {
    return (...args) => {
      if (this.#isInCall) return call(...args);
      const fromMs = performance.now();
      this.#isInCall = true;
      try {
        return call(...args);
      } finally {
        this.#isInCall = false;
        const ms = performance.now() - fromMs;
        if (ms >= MIN_CALL_MS) this.#msByCall.set(name, (this.#msByCall.get(name) ?? 0) + ms);
      }
    };
  }
}
