/** Parses the driver's output, and forwards what a custom adapter prints to the terminal. */
import type { RunningProgram } from '../../../nemesis/linux/shell.ts';
import type { AdapterOutput } from './driver.ts';

/** Sets the handler for the driver's reports, replacing any previous one. */
export function onReport<T extends object>(driver: Pick<RunningProgram, 'onLine'>, handle: (report: T) => void): void {
  driver.onLine((line) => {
    const parsed = parseLine<T>(line);
    // On a terminal, clear the progress line first.
    if ('printed' in parsed) process.stderr.write(`${process.stderr.isTTY ? '\r\u001b[2K' : ''}${parsed.printed}\n`);
    else handle(parsed);
  });
}

/** Parses one line. Anything but a JSON object is output that the adapter wrote directly to stdout. */
function parseLine<T extends object>(line: string): T | AdapterOutput {
  try {
    const parsed = JSON.parse(line) as T | AdapterOutput | null;
    if (typeof parsed === 'object' && parsed !== null) return parsed;
  } catch {
    // Not JSON: treat it as printed text.
  }
  return { printed: line };
}
