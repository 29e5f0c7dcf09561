/** The health of the host: its load and its stalls. A delay that an injected fault explains does not count. */

import type { LatenessLine, TrafficLine } from '../../model/history.ts';
import { Overload } from '../../model/recorded/overload.ts';
import type { FaultWindows } from './fault-windows.ts';
import { Stalls, stallsIn } from './stalls.ts';
import type { UptimesByMember } from './uptimes.ts';

export class HostHealth {
  readonly overload = new Overload();
  readonly stalls = new Stalls();
  readonly #actualUptimes: UptimesByMember;
  readonly #faults: FaultWindows;
  readonly #marginNs: number;
  readonly #hasDriver: boolean;

  constructor(actualUptimes: UptimesByMember, faults: FaultWindows, marginNs: number, hasDriver: boolean) {
    this.#actualUptimes = actualUptimes;
    this.#faults = faults;
    this.#marginNs = marginNs;
    this.#hasDriver = hasDriver;
  }

  line(line: TrafficLine | LatenessLine): void {
    if (line.type === 'traffic') {
      // The simulator measures no lateness.
      if (line.lateMs === undefined && line.programLateMs === undefined) return;
      if (this.#isDelayedByFault(line.member, line.since, line.time)) return;
      this.overload.member(line);
    } else if (line.member === undefined) this.overload.controller(line);
    for (const stall of stallsIn(line, this.#hasDriver))
      if (stall.isStop || !this.#isDelayedByFault(stall.who, stall.from, line.time)) this.stalls.add(stall);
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
