/** Prints the log lines before a violation that the healthy part of the run does not have. */
import type { Plan } from '../../domain/model/plan.ts';
import type { TimedLogs } from '../../domain/model/recorded/timed-logs.ts';
import type { RunVerdict } from '../../domain/model/verdict.ts';
import { formatNumber, plural } from '../../util/format.ts';
import { LogEvents } from '../events/log-events.ts';
import { suspectTimeOf } from '../events/suspect-time.ts';
import { shorten } from '../html.ts';
import { printable, type Terminal } from './layout.ts';

const [MAX_LINES, MAX_LENGTH] = [6, 240];
const RANKS = { error: 0, warning: 1, gap: 2 };

/** A log line is not wrapped, so that it can be searched for. Of too many, the latest errors and warnings are shown. */
export function newLogLines(
  plan: Plan,
  verdict: RunVerdict,
  { logs }: TimedLogs,
  terminal: Terminal,
  title = 'Logs',
): string[] {
  const suspect = suspectTimeOf(plan, verdict);
  const timed = logs.filter(({ isTimed }) => isTimed);
  if (suspect === undefined || timed.length === 0) return [];
  const kinds = new LogEvents(timed, suspect).newKinds();
  const heading = terminal.paint('bold', printable(title));
  const healthy = `before ${formatNumber(suspect.fromMs / 1000)} s`;
  if (kinds.length === 0)
    return [`${heading}  until the violation, members logged only what they had logged ${healthy}`];
  const shown = kinds
    .toSorted((a, b) => RANKS[a.first.tone ?? 'gap'] - RANKS[b.first.tone ?? 'gap'] || b.first.ms - a.first.ms)
    .slice(0, MAX_LINES)
    .sort((a, b) => a.first.ms - b.first.ms);
  const times = shown.map(({ first }) => `${(first.ms / 1000).toFixed(3)} s`);
  const lines = shown.map(({ first: { member, text }, count }, index) => {
    const time = times[index]?.padStart(times.at(-1)?.length ?? 0);
    return printable(`  ${time}  ${member}  ${shorten(text, MAX_LENGTH)}${count > 1 ? `  (${count} like it)` : ''}`);
  });
  const hidden = kinds.length - shown.length;
  return [
    `${heading}  (lines up to the violation that are unlike any ${healthy})`,
    ...lines,
    ...(hidden > 0 ? [`  and ${plural(hidden, 'more kind')} in the report`] : []),
  ];
}
