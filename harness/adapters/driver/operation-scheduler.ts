/**
 * Sends client operations at their planned times. The controller hands them over in advance, so that neither its own
 * work nor the way to the driver delays a request or counts as latency.
 */

import type { TimedOperation } from '../../../domain/model/cluster.ts';
import type { ControllerCommand } from '../../clusters/common/control.ts';
import { TimerQueue } from '../../clusters/common/timer-queue.ts';
import type { RunDriver, RunDriverOptions } from './run-driver.ts';

interface BootSchedule {
  readonly now: () => number;
  readonly timers: TimerQueue;
  /** The IDs of the operations that are not due yet. */
  readonly waiting: Set<number>;
}

export class OperationScheduler {
  readonly #driver: Pick<RunDriver, 'handle'>;
  readonly #send: RunDriverOptions['send'];
  /** From a boot's `start` to its `stop`. */
  readonly #boots = new Map<string, BootSchedule>();

  constructor(driver: Pick<RunDriver, 'handle'>, send: RunDriverOptions['send']) {
    this.#driver = driver;
    this.#send = send;
  }

  /** Each scheduled operation is reported once, as `sent` or `unsent`. */
  handle(boot: string, command: ControllerCommand): void {
    const schedule = this.#boots.get(boot);
    if (command.type === 'start') {
      const originNs = BigInt(command.originNs);
      const now = (): number => Number(process.hrtime.bigint() - originNs);
      this.#boots.set(boot, { now, timers: new TimerQueue(now), waiting: new Set() });
    } else if (command.type === 'schedule') {
      for (const operation of command.operations) {
        if (schedule === undefined) this.#reportUnsent(boot, operation.id);
        else this.#add(boot, schedule, operation);
      }
    } else if (command.type === 'withdraw' || command.type === 'stop') {
      for (const id of schedule?.waiting ?? []) this.#reportUnsent(boot, id);
      schedule?.waiting.clear();
      if (command.type !== 'stop') return;
      schedule?.timers.close();
      this.#boots.delete(boot);
    }
  }

  #add(boot: string, { now, timers, waiting }: BootSchedule, { id, at, channel, f, value }: TimedOperation): void {
    waiting.add(id);
    timers.at(at, () => {
      if (!waiting.delete(id)) return;
      this.#send({ boot, report: { type: 'sent', id, time: now() } });
      this.#driver.handle({ boot, command: { type: 'operation', id, channel, f, value } });
    });
  }

  #reportUnsent(boot: string, id: number): void {
    this.#send({ boot, report: { type: 'unsent', id } });
  }
}
