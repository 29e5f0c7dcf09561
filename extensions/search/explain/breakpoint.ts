/**
 * Replays a plan up to the step that violates a property, and prints the member's state and the event it is about to
 * handle.
 */
import { inspect } from 'node:util';
import type { Plan } from '../../../domain/model/plan.ts';
import { OpaqueMessage } from '../../../harness/clusters/sim/opaque-message.ts';
import { isProgramProtocol, isRunProtocol } from '../../../harness/clusters/sim/program-environment.ts';
import type { TrialDependencies } from '../../../harness/run/analyzer.ts';
import { markOf } from '../../../reports/space-time/marks.ts';
import { formatTimestamp } from '../../../util/format.ts';
import { type TracedRun, type TracedStep, traceRun } from './step-tracer.ts';

const MAX_LOG_LINES = 12;
const MAX_STATE_LINES = 60;
const STATE_FORMAT = { depth: 5, maxArrayLength: 100, maxStringLength: 200, breakLength: 140 };
const MAX_CHARACTERS = 300;

interface TimedText {
  readonly time: number;
  readonly text: string;
}

interface MemberOutput extends TimedText {
  readonly member: string;
}

/**
 * Appends log output as lines, joining it to the member's unterminated last line: Rust writes a line in several chunks.
 */
function appendOutput(output: MemberOutput[], { time, member, text }: MemberOutput): void {
  const last = output.findLastIndex((entry) => entry.member === member);
  const isOpen = last >= 0 && output[last]?.text.endsWith('\n') === false;
  const [partial = { time, member, text: '' }] = isOpen ? output.splice(last, 1) : [];
  for (const line of `${partial.text}${text}`.match(/.*\n|.+$/g) ?? []) output.push({ ...partial, text: line });
}

/** Replays the plan up to step `index` and prints the member's state and recent log before that step executes. */
export function breakAtStep(
  plan: Plan,
  deps: TrialDependencies,
  index: number,
  { lines, stepOfLine }: TracedRun,
  print: (text: string) => void,
): void {
  const output: MemberOutput[] = [];
  let now = 0;
  let stopped: TracedStep | undefined;
  // Do not pause in a Maelstrom program: time spent in a debugger would exceed its CPU limit.
  const canPause = !plan.channels.some(({ protocol }) => isProgram(deps, protocol));
  traceRun(plan, deps, {
    createLogger: () => (member, text) => appendOutput(output, { time: now, member, text }),
    onStep(step, cluster) {
      now = step.time;
      if (step.index !== index) return false;
      stopped = step;
      const reported = lines.flatMap((line, index): TimedText[] =>
        line.type === 'observe' &&
        line.member === step.member &&
        line.time <= step.time &&
        (stepOfLine[index] ?? -1) < step.index
          ? [{ time: line.time, text: markOf(line, undefined)?.title ?? line.kind }]
          : [],
      );
      const log = [...output.splice(0).filter(({ member }) => member === step.member), ...reported];
      print(formatStep(step, log.sort((a, b) => a.time - b.time).slice(-MAX_LOG_LINES)));
      cluster.finish();
      return canPause;
    },
  });
  const stepOutput = output.filter(({ member }) => member === stopped?.member);
  if (stepOutput.length > 0)
    print([`output of ${stopped?.member} in this step:`, ...stepOutput.map(formatLogLine)].join('\n'));
}

function isProgram({ protocols }: TrialDependencies, name: string): boolean {
  const protocol = protocols.get(name);
  return protocol !== undefined && isProgramProtocol(protocol);
}

function formatStep(step: TracedStep, log: readonly TimedText[]): string {
  const { member, protocol, state, time } = step;
  // A program's internal state is opaque, so show only the view that it reports.
  const visibleState = isRunProtocol(protocol) ? protocol.view(state) : state;
  const hasNoView = isRunProtocol(protocol) && (visibleState === undefined || visibleState === null);
  return [
    `${formatTimestamp(time)}: ${describeEvent(step)}`,
    ...(hasNoView ? [`${member} has reported no view before this step`] : stateLines(member, visibleState)),
    ...(log.length === 0 ? [] : [`last reports and logs of ${member}:`]),
    ...log.map(formatLogLine),
  ].join('\n');
}

function stateLines(member: string, state: unknown): string[] {
  const lines = inspect(state, STATE_FORMAT).split('\n');
  const ellipsis = lines.length > MAX_STATE_LINES ? [`... (${lines.length - MAX_STATE_LINES} more lines)`] : [];
  const shown = [...lines.slice(0, MAX_STATE_LINES), ...ellipsis];
  return [`state of ${member} before this step:`, ...shown.map((line) => `  ${line}`)];
}

const formatLogLine = ({ time, text }: TimedText): string => `  ${formatTimestamp(time)}  ${truncate(text.trimEnd())}`;

function describeEvent({ member, event, protocol }: TracedStep): string {
  switch (event.type) {
    case 'message':
      return `${member} receives from ${event.from}: ${formatMessage(event.message, protocol.kindOf(event.message))}`;
    case 'timer':
      return isRunProtocol(protocol)
        ? `${member} continues without input`
        : `a timer fires on ${member}: ${formatValue(event.timer)}`;
    case 'operation':
      return `a client sends ${member}: ${event.f} ${formatValue(event.value)}`;
    case 'membership':
      return `${member} learns that ${event.member} is ${event.up ? 'up' : 'down'}`;
    case 'leave':
      return `${member} is requested to leave`;
    case 'start':
      return `${member} starts`;
  }
}

function formatMessage(message: unknown, kind: string): string {
  if (!(message instanceof OpaqueMessage)) return `${kind} ${formatValue(message)}`;
  const text = Buffer.from(message.content).toString();
  const isText = /^[\x20-\x7e]+$/.test(text);
  return `${kind}, ${message.content.length} bytes${isText ? `: ${truncate(text)}` : ''}`;
}

const formatValue = (value: unknown): string =>
  truncate(inspect(value, { depth: 5, compact: true, breakLength: Number.POSITIVE_INFINITY }));

const truncate = (text: string): string =>
  text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}...` : text;
