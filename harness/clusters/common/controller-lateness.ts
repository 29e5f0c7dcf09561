/**
 * Measures how long the controller could not run, by how late its timers fire, and steps of the host's wall clock.
 * Members report their own delay.
 */
import type { HostCpu, LatenessLine } from '../../../domain/model/history.ts';
import type { RunClock } from './run-clock.ts';
import { StallMonitor, WITHOUT_SUBJECT } from './stall-monitor.ts';

const LATENESS_EVERY_NS = 1e9;
/** NTP slews smaller errors away, and steps the clock from 128 ms on. */
const MIN_STEP_MS = 100;

export class ControllerLateness {
  readonly #clock: Pick<RunClock, 'now' | 'at'>;
  readonly #report: (line: LatenessLine) => void;
  readonly #stalls: StallMonitor;
  readonly #readCpu: (() => HostCpu | undefined) | undefined;
  #since: number;
  #wallOffsetMs: number;

  /** Reports periodically until the clock is closed. */
  constructor(
    clock: Pick<RunClock, 'now' | 'at'>,
    report: (line: LatenessLine) => void,
    readCpu?: () => HostCpu | undefined,
  ) {
    this.#readCpu = readCpu;
    this.#clock = clock;
    this.#report = report;
    this.#stalls = new StallMonitor({ now: () => clock.now(), ...WITHOUT_SUBJECT });
    this.#since = clock.now();
    this.#wallOffsetMs = this.#readWallOffsetMs();
    const repeat = (): void => {
      this.reportIfDue();
      clock.at(this.#since + LATENESS_EVERY_NS, repeat);
    };
    repeat();
  }

  /** After a stall many timers are overdue. Call this first, so that they know of it. */
  reportIfDue(): void {
    if (this.#clock.now() >= this.#since + LATENESS_EVERY_NS) this.reportNow();
  }

  reportNow(): void {
    const [since, time, offsetMs] = [this.#since, this.#clock.now(), this.#readWallOffsetMs()];
    const wallStepMs = Math.round(offsetMs - this.#wallOffsetMs);
    [this.#since, this.#wallOffsetMs] = [time, offsetMs];
    const step = Math.abs(wallStepMs) >= MIN_STEP_MS && { wallStepMs };
    const cpu = this.#readCpu?.();
    this.#report({ type: 'lateness', time, since, lateMs: this.#stalls.take(), ...step, ...(cpu && { cpu }) });
  }

  close(): void {
    this.#stalls.close();
  }

  /** A stall between the readings of the two clocks would look like a step, so such a reading is repeated. */
  #readWallOffsetMs(): number {
    for (;;) {
      const [before, wallMs, after] = [this.#clock.now(), Date.now(), this.#clock.now()];
      if (after - before < (MIN_STEP_MS / 10) * 1e6) return wallMs - after / 1e6;
    }
  }
}
