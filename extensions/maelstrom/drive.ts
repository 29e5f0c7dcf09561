/** Drives a simulation that includes user programs, and provides the machine that each of them runs on. */

import type { ProgramRunContext } from '../../harness/clusters/sim/program-environment.ts';
import { ENDLESS_LOOP_ERROR, runWithWatchdog } from '../../harness/subjects/watchdog/watchdog.ts';
import type { Context } from '../../impl/protocol.ts';
import { InvariantError } from '../../util/errors.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { MemoryDisk } from '../sandbox/memory-disk.ts';
import type { Machine } from '../sandbox/program.ts';

/** Added to each timer: one that fired early because of rounding would be set again forever. */
export const ROUNDING_MS = 0.001;
const STDOUT = 1;
const MAX_STDERR_CHARS = 10_000;

export interface DrivenRun {
  readonly env: ProgramRunContext;
  /** The member whose program is currently executing. */
  running: string | undefined;
}

/**
 * Calls `next` until it returns false, killing any member stuck in an infinite loop. Throws StalledError; see
 * `rerunIfStalled`.
 */
export function drive(run: DrivenRun, next: () => boolean): void {
  runWithWatchdog(next, () => {
    const { running } = run;
    if (running === undefined) throw new InvariantError('a simulation event never completed');
    run.running = undefined;
    run.env.end(running, ENDLESS_LOOP_ERROR);
  });
}

export interface MemberMachine extends Machine {
  /** The tail of the program's stderr, to explain why it exited. */
  stderr: string;
}

export function createMachine<Message>(
  { env }: DrivenRun,
  ctx: Context<Message>,
  disk: MemoryDisk,
  onStdout: (bytes: Uint8Array) => void,
  wallOffsetNs = 0,
): MemberMachine {
  const machine: MemberMachine = {
    disk,
    stderr: '',
    monotonicNs: () => ctx.monotonic() * NS_PER_MS,
    wallNs: () => ctx.now() * NS_PER_MS + wallOffsetNs,
    random(buffer) {
      for (let at = 0; at < buffer.length; at++) buffer[at] = ctx.random.int(256);
    },
    write: (file, bytes) => (file === STDOUT ? onStdout(bytes) : logStderr(Buffer.from(bytes).toString())),
  };
  const logStderr = (text: string): void => {
    machine.stderr = (machine.stderr + text).slice(-MAX_STDERR_CHARS);
    env.log?.(ctx.self, text);
  };
  return machine;
}
