/** Writes the stderr of simulated programs to the same log files that real processes use. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { StderrLogger } from '../clusters/sim/program-environment.ts';
import { ignoreDiskFull } from '../model/disk-full.ts';
import { quoteOutput } from '../util/mask.ts';

/** Returns a logger that writes into the run's directory, or undefined if the run has none. */
export function createMemberLog(directory: string | undefined): StderrLogger | undefined {
  if (directory === undefined) return undefined;
  const logDir = join(directory, 'members');
  // This runs inside a member's event handler, where an exception would count as a crash of the member.
  return (member, text) =>
    ignoreDiskFull(() => {
      mkdirSync(logDir, { recursive: true });
      appendFileSync(join(logDir, `${member}.log`), quoteOutput(text));
    });
}
