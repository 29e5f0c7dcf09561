/** Writes the stderr of simulated programs to the same log files that real processes use. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { ignoreDiskFull } from '../../domain/model/disk-full.ts';
import { quoteOutput } from '../../util/mask.ts';
import { NS_PER_MS } from '../../util/time-units.ts';
import type { StderrLogger } from '../clusters/sim/program-environment.ts';
import { appendLogTimes } from '../host/log-times.ts';

/** Returns a logger that writes into the run's directory, or undefined if the run has none. `now` is in ns. */
export function createMemberLog(directory: string | undefined, now: () => number): StderrLogger | undefined {
  if (directory === undefined) return undefined;
  const logDir = join(directory, 'members');
  const sizes = new Map<string, number>();
  // This runs inside a member's event handler, where an exception would count as a crash of the member.
  return (member, text) =>
    ignoreDiskFull(() => {
      mkdirSync(logDir, { recursive: true });
      const [log, masked] = [`${member}.log`, quoteOutput(text)];
      appendFileSync(join(logDir, log), masked);
      const size = (sizes.get(log) ?? 0) + Buffer.byteLength(masked);
      sizes.set(log, size);
      appendLogTimes(logDir, [{ log, marks: [[Math.ceil(now() / NS_PER_MS), size]] }]);
    });
}
