/**
 * The health of the host: its load and its stalls. A delay does not count if an injected fault explains it, or the
 * members' own CPU time.
 */

import type { AppliedLine, InjectorLine, LatenessLine, TrafficLine, UsageLine } from '../../model/history.ts';
import { Overload } from '../../model/recorded/overload.ts';
import type { Contention, CpuWait, InjectorLimit } from '../../model/verdict.ts';
import { CpuAccounts, type Wait } from './cpu-accounts.ts';
import type { FaultWindows } from './fault-windows.ts';
import { behindNs, injectorLimitOf, injectorStallsIn, isAtLimit } from './injector-load.ts';
import { faultStallsIn, LateFaults } from './late-faults.ts';
import { MIN_STALL_MS, type Stall, Stalls, stallsIn } from './stalls.ts';
import type { UptimesByMember } from './uptimes.ts';

export interface HostLoad {
  /** Describes the mean wait for a CPU, whoever caused it (see overload.ts). Undefined unless it was too long. */
  readonly overload: string | undefined;
  /** Set if the members caused most of the waiting, however short it was. */
  readonly contention: Contention | undefined;
  /** Without what the members caused. */
  readonly cpuWait: CpuWait | undefined;
  readonly injectorLimit: InjectorLimit | undefined;
  readonly lateFaults: string | undefined;
}

type Interval = Pick<TrafficLine, 'since' | 'time' | 'lateMs' | 'programLateMs'> & Pick<LatenessLine, 'member'>;

export class HostHealth {
  /** Also the stalls that the members caused. */
  readonly allStalls = new Stalls();
  readonly #lateFaults = new LateFaults();
  readonly #cpu = new CpuAccounts();
  /** The CPU time that explains a wait is sampled after it, so the waits are attributed on demand. */
  readonly #intervals: Interval[] = [];
  readonly #injectorLines: InjectorLine[] = [];
  #stalls: Stalls | undefined;
  readonly #actualUptimes: UptimesByMember;
  readonly #faults: FaultWindows;
  readonly #marginNs: number;
  readonly #hasDriver: boolean;
  #hasDriverReported = false;

  constructor(actualUptimes: UptimesByMember, faults: FaultWindows, marginNs: number, hasDriver: boolean) {
    this.#actualUptimes = actualUptimes;
    this.#faults = faults;
    this.#marginNs = marginNs;
    this.#hasDriver = hasDriver;
  }

  line(line: TrafficLine | LatenessLine): void {
    const { member, since, time, lateMs } = line;
    if (line.type === 'traffic') {
      this.allStalls.blocking.add(line);
      this.#hasDriverReported ||= this.#hasDriver && lateMs !== undefined;
      const { programLateMs } = line;
      // The simulator measures no lateness.
      if (lateMs === undefined && programLateMs === undefined) return;
      if (this.#isDelayedByFault(line.member, since, time)) return;
      this.#intervals.push({ member, since, time, lateMs, programLateMs });
    } else if (member === undefined) {
      this.#intervals.push({ since, time, lateMs });
      this.#cpu.host(line);
    }
    for (const stall of stallsIn(line, this.#hasDriverReported))
      if (stall.isStop || !this.#isDelayedByFault(stall.who, stall.from, time)) this.allStalls.add(stall);
    this.#stalls = undefined;
  }

  injector(line: InjectorLine): void {
    if (line.late + line.dropped > 0) this.#injectorLines.push(line);
    for (const stall of injectorStallsIn(line)) this.allStalls.add(stall);
    this.#stalls = undefined;
  }

  applied(line: AppliedLine): void {
    this.#lateFaults.add(line);
    for (const stall of faultStallsIn(line)) {
      this.allStalls.add(stall);
      this.#stalls = undefined;
    }
  }

  /** Returns how long the injector was behind in an interval: for any reason, and at its limit. */
  injectorBehind(from: number, until: number): { readonly total: number; readonly atLimit: number } {
    const lines = this.#injectorLines;
    return { total: behindNs(lines, from, until), atLimit: behindNs(lines.filter(isAtLimit), from, until) };
  }

  usage(line: UsageLine): void {
    this.#cpu.member(line);
    this.#stalls = undefined;
  }

  /** The stalls that can excuse a miss. */
  get stalls(): Stalls {
    if (this.#cpu.cores === undefined) return this.allStalls;
    this.#stalls ??= this.allStalls.flatMap((stall) => this.#excusedPartOf(stall));
    return this.#stalls;
  }

  load(): HostLoad {
    const cpu = this.#cpu;
    const all = this.#tally(({ lostMs }) => lostMs);
    const { cpuWait } = this.#tally((wait) => cpu.foreignMs(wait));
    const [{ cores }, wait, until] = [cpu, all.cpuWait?.fraction ?? 0, this.#intervals.at(-1)?.time ?? 0];
    const isOwn = cores !== undefined && 2 * (cpuWait?.fraction ?? 0) < wait;
    const usedCores = Number(((cpu.membersMs({ from: 0, until }) * 1e6) / until).toFixed(2));
    return {
      overload: all.reason,
      contention: isOwn ? { cores, usedCores, wait } : undefined,
      cpuWait,
      injectorLimit: injectorLimitOf(this.#injectorLines.filter(isAtLimit)),
      lateFaults: this.#lateFaults.text,
    };
  }

  #excusedPartOf(stall: Stall): Stall[] {
    if (stall.isStop || stall.injector || stall.lateFault || stall.stepMs !== undefined) return [stall];
    // A protocol's process has subtracted its own CPU time already.
    const lostMs = this.#cpu.excusedMs({ ...stall, threadOf: this.#hasDriver ? stall.who : undefined });
    return lostMs < MIN_STALL_MS ? [] : [{ ...stall, lostMs }];
  }

  #tally(partOf: (wait: Wait) => number): Overload {
    const overload = new Overload(this.#hasDriver);
    for (const { member, since, time, lateMs, programLateMs } of this.#intervals) {
      const part = (lostMs?: number, threadOf?: string) =>
        lostMs && partOf({ from: since, until: time, lostMs, threadOf });
      if (member === undefined) overload.controller({ since, time, lateMs: part(lateMs) ?? 0 });
      else overload.member({ since, time, lateMs: part(lateMs), programLateMs: part(programLateMs, member) });
    }
    return overload;
  }

  /** Whether a fault kept the member from running at some time in the interval. */
  #isDelayedByFault(member: string, since: number, time: number): boolean {
    const wasActive = ({ from, until }: { readonly from: number; readonly until: number }, aftermathNs = 0): boolean =>
      from - this.#marginNs <= time && until + aftermathNs + this.#marginNs >= since;
    const isPaused = this.#actualUptimes.get(member)?.some((uptime) => uptime.pauses.some((pause) => wasActive(pause)));
    if (isPaused === true) return true;
    return this.#faults.windows.some((window) => {
      const fault = this.#faults.impacts.get(window.id);
      return fault?.targets?.has(member) === true && wasActive(window, fault.aftermathNs);
    });
  }
}
