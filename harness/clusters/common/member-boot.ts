/** One boot of a member, in its own process: stops and pauses the process, and handles the reports that it sends. */
import { setTimeout as delay } from 'node:timers/promises';
import { LEAVE_MS, type Termination } from '../../../domain/model/cluster.ts';
import type { UserError } from '../../../util/errors.ts';
import { quoteOutput } from '../../../util/mask.ts';
import type { MemberReport, PeerAddress } from './control.ts';
import type { MemberHandle } from './deployment.ts';
import { forwardReport, impossibleTime } from './forward-report.ts';
import type { RunState } from './run-state.ts';
import { STOP_CHECK_EVERY_NS, StopMonitor } from './stop-monitor.ts';

export interface StartFailure {
  readonly reason: string;
  /** The process exited without having reported a failure. */
  readonly hasExited?: true | undefined;
  /** The member responds, but the cluster has not formed. */
  readonly isRunning?: boolean | undefined;
  readonly hint?: string | undefined;
  readonly portInUse?: number | undefined;
  /** Error to show the user. Undefined if the cause lies in the member's program. */
  readonly infraError?: UserError | undefined;
}

/** After SIGSTOP: how often, and for how long, to check whether the process has stopped. */
const PAUSE_POLL_MS = 10;
const PAUSE_TIMEOUT_MS = 5000;

/** Per-member state that outlives individual processes. */
export interface MemberSlot {
  readonly name: string;
  /** Address of the current or last process. Undefined if none was ever ready. */
  address: Required<PeerAddress> | undefined;
  boot: Boot | undefined;
  /** A start that was requested before the previous process had exited. */
  pendingStart: (() => void) | undefined;
}

export class Boot {
  readonly #run: RunState;
  readonly #slot: MemberSlot;
  readonly life: number;
  readonly number: number;
  readonly process: MemberHandle;
  /** Whether the start of its protocols has been requested. */
  started = false;
  /** Whether the process has been sent the `start` command. */
  running = false;
  /** The member gets a new address once this process has exited. */
  moves = false;
  /** Why the process was told to exit, if it was. */
  exitReason: string | undefined;
  /** The fatal error that the process reported, if any. */
  failure: StartFailure | undefined;
  readonly #start = Promise.withResolvers<StartFailure | undefined>();
  readonly ready = this.#start.resolve;
  /** Resolves once the process has bound its sockets, or to the reason why it could not. */
  readonly readiness = this.#start.promise;
  onProgress: ((alive: number) => void) | undefined;
  #paused = false;
  #resumes = 0;
  #stops: StopMonitor | undefined;

  constructor(run: RunState, slot: MemberSlot, life: number, number: number, handle: MemberHandle) {
    this.#run = run;
    this.#slot = slot;
    this.life = life;
    this.number = number;
    this.process = handle;
  }

  /** A process that has exited already did so by itself. */
  expectExit(reason: string): void {
    if (this.process.hasExited !== true) this.exitReason ??= reason;
  }

  kill(): void {
    this.checkStopped(true);
    this.expectExit('killed');
    this.process.signal('SIGKILL');
  }

  stop(): void {
    this.checkStopped();
    this.expectExit('stopped');
    this.process.send({ type: 'stop' });
  }

  terminate(termination: Termination): void {
    this.checkStopped(true);
    this.expectExit('terminated');
    this.moves ||= termination.moves;
    const { process: handle } = this;
    if (handle.terminate !== undefined) handle.terminate(termination);
    else if (!termination.isLeaving || !this.running) handle.send({ type: 'stop' });
    else {
      handle.send({ type: 'leave' });
      const { clock } = this.#run;
      clock.at(clock.now() + LEAVE_MS * 1e6, () => handle.send({ type: 'stop' }));
    }
  }

  /** Stops the process on purpose. Unlike a pause, this is not reported. */
  freeze(): void {
    this.checkStopped(true);
    this.#paused = true;
    this.process.signal('SIGSTOP');
  }

  pause(): void {
    this.freeze();
    void this.#watchPause();
  }

  resume(): void {
    this.#paused = false;
    this.#resumes++;
    this.process.signal('SIGCONT');
  }

  /** Reports a stop of the process that was not planned, once it has ended. Call periodically. */
  checkStopped(isLast = false): void {
    const { pid } = this.process;
    if (pid === undefined || !this.running || this.#paused || this.exitReason !== undefined) return;
    if (this.#run.setup.deployment.isBeingCopied?.(this.#slot.name)) return;
    this.#stops ??= new StopMonitor(pid);
    const time = this.#run.clock.now();
    const since = this.#stops.check(time, isLast);
    if (since === undefined) return;
    // It began at some time after the check before.
    const from = Math.max(0, since - STOP_CHECK_EVERY_NS);
    const line = { type: 'lateness', time, since: from, lateMs: Math.floor((time - from) / 1e6) } as const;
    this.#run.setup.events.lateness?.({ ...line, member: this.#slot.name });
  }

  onReport(report: MemberReport): void {
    const run = this.#run;
    const { events, deployment } = run.setup;
    const { name } = this.#slot;
    const clockError = this.started ? impossibleTime(name, report, run.clock.now()) : undefined;
    if (clockError !== undefined && !run.isShuttingDown) run.fail(clockError);
    if (run.isShuttingDown) return;
    switch (report.type) {
      case 'ready':
        this.#slot.address = { name, host: deployment.addressOf(name).host, port: report.port };
        this.ready(undefined);
        break;
      case 'progress':
        this.onProgress?.(report.alive);
        break;
      case 'batch':
        if (!run.seenBatches.isNew(name, this.life, report.batch)) break;
        for (const stepReport of report.reports) forwardReport(events, name, this, stepReport);
        break;
      case 'effects':
        run.effects.add(report.counts);
        break;
      case 'failed':
        this.failure = {
          reason: report.hasThrown ? quoteOutput(report.reason) : report.reason,
          portInUse: report.portInUse,
          hint: report.hint,
          isRunning: report.unformed && report.unreadView === undefined,
        };
        // A member that throws while it shuts down has crashed, although it was told to exit.
        if (report.hasThrown && this.exitReason === 'terminated') this.exitReason = undefined;
        break;
      default:
        forwardReport(events, name, this, report);
    }
  }

  /**
   * Reports a pause only once the process is seen stopped and, if it is probed, does not respond. Sending SIGSTOP is no
   * proof.
   */
  async #watchPause(): Promise<void> {
    const run = this.#run;
    const slot = this.#slot;
    for (let ms = 0; ms < PAUSE_TIMEOUT_MS && this.#paused && !run.isShuttingDown; ms += PAUSE_POLL_MS) {
      if (await this.process.isStopped()) {
        const [time, resumes] = [run.clock.now(), this.#resumes];
        const isSilent = (await this.process.isSilent?.()) ?? true;
        const isSamePause = this.#paused && this.#resumes === resumes && slot.boot === this;
        if (isSilent && isSamePause && !run.isShuttingDown) run.guarded(() => run.setup.events.paused(slot.name, time));
        return;
      }
      await delay(PAUSE_POLL_MS);
    }
  }
}
