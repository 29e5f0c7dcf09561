/** The log lines before the violation, for a command that has made several runs. */
import { dirname, join } from 'node:path';
import type { Finding } from '../../../reports/summary/model.ts';
import type { Terminal } from '../../../reports/terminal/layout.ts';
import { newLogLines } from '../../../reports/terminal/log-lines.ts';
import { attempt } from '../../../util/attempt.ts';
import { readTimedLogs } from '../../host/log-times.ts';
import { readText } from '../../host/process-stat.ts';
import { FILES } from '../../run/store/store.ts';

/** Takes the first run of the first violation. One whose files are missing or damaged has no lines. */
export function storedLogLines(findings: readonly Finding[], terminal: Terminal, scenario?: string): string[] {
  const { report, number } = findings.find(({ status, runs }) => status === 'invalid' && runs[0])?.runs[0] ?? {};
  if (report === undefined) return [];
  const read = (file: string) => JSON.parse(readText(join(dirname(report), file)) ?? '');
  const title = `Logs of ${scenario === undefined ? '' : `${scenario}, `}run ${number}`;
  const logs = readTimedLogs(dirname(report));
  return attempt(() => newLogLines(read(FILES.plan), read(FILES.verdict), logs, terminal, title)) ?? [];
}
