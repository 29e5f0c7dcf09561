/** A failed run with logs. */
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { PropertyResult } from '../../domain/model/verdict.ts';
import { appendLogTimes, readTimedLogs } from '../../harness/host/log-times.ts';
import { Scratch } from '../../harness/host/scratch.ts';
import { renderReport, syntheticRun } from '../synthetic-run.testkit.ts';

export const VIOLATION_MS = 15_000;

/** By member: what it logs at each time. */
export type Writes = Readonly<Record<string, Iterable<readonly [ms: number, text: string]>>>;

export function failedRun(writes: Writes) {
  const scratch = new Scratch();
  onTestFinished(() => scratch.remove());
  const directory = join(scratch.path, 'members');
  mkdirSync(directory);
  for (const [member, all] of Object.entries(writes)) {
    let bytes = 0;
    const marks = Array.from(all, ([ms, text]) => {
      appendFileSync(join(directory, `${member}.log`), `${text}\n`);
      bytes += Buffer.byteLength(text) + 1;
      return [ms, bytes] as const;
    });
    appendLogTimes(directory, [{ log: `${member}.log`, marks }]);
  }
  const run = syntheticRun({});
  const violation: PropertyResult = {
    name: 'convergence',
    verdict: 'invalid',
    reason: 'views differed',
    judged: 1,
    violations: 1,
    witness: { summary: 'n2 lacks n1.', lines: [{ type: 'view', member: 'n2', time: VIOLATION_MS * 1e6 }] },
  };
  const verdict = { ...run.input.verdict, properties: [violation] };
  const logs = readTimedLogs(scratch.path);
  const page = (): string => renderReport(run, run.lines, { verdict, logs }).html;
  return { plan: run.plan, verdict, logs, page, path: scratch.path };
}
