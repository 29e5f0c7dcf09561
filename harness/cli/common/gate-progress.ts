/** The progress of `test` on stderr: the time left, what is being decided, and each finding at once. */

import { explainingViolation, titleOf } from '../../../domain/model/results/harm.ts';
import { shorten } from '../../../reports/html.ts';
import { MAX_COLUMNS } from '../../../reports/summary/result.ts';
import { names, plural, roughDuration } from '../../../util/format.ts';
import { NS_PER_MS } from '../../../util/time-units.ts';
import type { GateStatus } from '../../gates/budget/gate-status.ts';
import { waitProgress } from '../../gates/runner/wait-progress.ts';
import type { SuiteOptions } from '../../gates/suite/run-suite.ts';
import { type CliIo, isInteractive, widthOf } from './io.ts';
import { ERASE_LINE, LOG_INTERVAL_MS } from './progress.ts';
import { suiteProgress } from './suite-progress.ts';

export interface GateProgress
  extends Pick<SuiteOptions, 'log' | 'logDetail' | 'onPlanned' | 'onRun' | 'onStatus' | 'progressOf'> {
  /** Erases the line on a terminal, so that later output starts on a clean line. */
  clear(): void;
}

const TERMINAL_INTERVAL_MS = 1000;

function clockText(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`.padStart(5);
}

/** Returns `at most 7 min left; deciding: convergence in partition and 2 more`. */
function statusText({ leftMs, hasTimeLimit, scenarios, covered, running }: GateStatus): string {
  const questions = [...Map.groupBy(running, ({ question }) => question)].flatMap(([question, all]) =>
    question ? `${question} in ${names([...new Set(all.map(({ scenario }) => scenario))], 2)}` : [],
  );
  const others = [...new Set(running.map(({ scenario }) => scenario))];
  return [
    leftMs !== undefined && `${hasTimeLimit ? 'at most' : 'about'} ${roughDuration(leftMs)} left`,
    covered < scenarios && `${covered} of ${plural(scenarios, 'scenario')} run`,
    questions.length > 0
      ? `deciding: ${names(questions, covered < scenarios ? 1 : 2)}`
      : others.length > 0 && `running: ${names(others, 3)}`,
  ]
    .filter(Boolean)
    .join('; ');
}

/** A finding can quote a member's log. */
const printable = (text: string): string => text.replace(/\p{Cc}+/gu, ' ');

/** With `isVerbose`, it also prints the plan of each scenario, and a line for each run. */
export function gateProgress(io: CliIo, isVerbose = false): GateProgress {
  const { stderr } = io;
  const isTerminal = isInteractive(stderr);
  const intervalMs = isTerminal ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS;
  const reported = new Set<string>();
  let [elapsedMs, shownInterval, isVisible] = [0, isTerminal ? -1 : 0, false];
  const clear = (): void => {
    if (isVisible) stderr.write(ERASE_LINE);
    isVisible = false;
  };
  const log = (line: string): void => {
    clear();
    stderr.write(`${line}\n`);
  };
  const reportOnce = (key: string, text: string): void => {
    if (!reported.has(key)) log(`${clockText(elapsedMs)}  ${printable(text)}`);
    reported.add(key);
  };
  const details = suiteProgress(io, log);
  return {
    log,
    clear,
    logDetail: (line) => void (isVerbose && log(line)),
    progressOf(scenario, run) {
      // The details have a line a minute for each run that waits.
      if (isVerbose) return undefined;
      const show = waitProgress((text) => reportOnce(`${scenario}: ${text}`, `${scenario}, run ${run}: ${text}`));
      // A simulated wait takes no real time.
      return (progress) => show({ ...progress, timeNs: elapsedMs * NS_PER_MS });
    },
    onPlanned(scenarios, suite) {
      if (isVerbose) details.onPlanned?.(scenarios, suite);
      log(`${plural(suite.all, 'scenario')}; seed ${suite.seed}`);
    },
    onRun(verdict, position) {
      if (isVerbose) details.onRun(verdict, position);
      const { scenario, side, run } = position;
      if (side === 'before') return;
      for (const result of verdict.properties) {
        if (result.verdict !== 'invalid' || explainingViolation(result, verdict.properties)) continue;
        const title = titleOf(result);
        reportOnce(`${scenario}: ${title}`, `${scenario}: ${title} in run ${run}`);
      }
    },
    onStatus(status) {
      ({ elapsedMs } = status);
      for (const { scenario, reason } of status.failures) reportOnce(scenario, `${scenario}: so far, ${reason}`);
      const interval = Math.floor(elapsedMs / intervalMs);
      if (interval === shownInterval) return;
      shownInterval = interval;
      const line = `${clockText(elapsedMs)}  ${printable(statusText(status))}`;
      if (!isTerminal) return log(shorten(line, MAX_COLUMNS));
      // A line that wraps could not be erased.
      stderr.write(ERASE_LINE + line.slice(0, widthOf(stderr, 80) - 1));
      isVisible = true;
    },
  };
}
