/** The health of the host: overload and stalls. A delay that an injected fault explains does not count against it. */

import type { LatenessLine, TrafficLine } from '../../model/history.ts';
import { Overload } from '../../model/recorded/overload.ts';
import type { FaultWindows } from './fault-windows.ts';
import type { UptimesByMember } from './uptimes.ts';

export class HostHealth {
  readonly overload = new Overload();
  readonly #actualUptimes: UptimesByMember;
  readonly #faults: FaultWindows;
  readonly #marginNs: number;

  constructor(actualUptimes: UptimesByMember, faults: FaultWindows, marginNs: number) {
    this.#actualUptimes = actualUptimes;
    this.#faults = faults;
    this.#marginNs = marginNs;
  }

  line(line: TrafficLine | LatenessLine): void {
    if (line.type === 'lateness') {
      this.overload.controller(line);
      return;
    }
    // The simulator measures no lateness.
    if (line.lateMs === undefined && line.programLateMs === undefined) return;
    if (!this.#isDelayedByFault(line)) this.overload.member(line);
  }

  /** Whether a fault kept the member from running during the line's interval. */
  #isDelayedByFault({ member, since, time }: TrafficLine): boolean {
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
