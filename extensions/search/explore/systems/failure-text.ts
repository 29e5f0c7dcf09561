/** Formats a finding as a bug report for the system's maintainers. */
import { release, type } from 'node:os';
import { relative } from 'node:path';
import { HEARSAY_VERSION } from '../../../../domain/model/version.ts';
import { readTimedLogs } from '../../../../harness/host/log-times.ts';
import type { SearchFinding } from '../../systems/search-record.ts';
import { FINDING_FILES, findingDirectory } from './search-files.ts';
import { defaultsText, faultLines, rateText, rerunCommand, type SearchSummaryContext } from './summary.ts';

/** The window of log lines shown around the violation. */
const BEFORE_MS = 1000;
const AFTER_MS = 2000;
const [MAX_LINES, MAX_BYTES] = [15, 100_000];

/** `context.description` is the system's version and settings, in one line. */
export function failureText(
  finding: SearchFinding,
  index: number,
  context: SearchSummaryContext & { readonly description: string },
): string {
  const { seen: occurrence, plan, control, atDefaults, property } = finding;
  const dir = findingDirectory(context.directory, finding, index);
  const faults = faultLines(finding).map((text) => `- ${text}`);
  const lines = [
    `# ${context.chosen.only.name}: ${property} violated`,
    '',
    occurrence.summary,
    '',
    [rateText(finding), defaultsText(finding, context.profile) ?? ''].join(' ').trim(),
    '',
    `- system: ${context.description}`,
    `- found with hearsay ${HEARSAY_VERSION} on ${type()} ${release()}, members in ${context.cluster}`,
    `- plan: \`${FINDING_FILES.plan}\`, ${plan.members.length} members`,
    ...(control === undefined ? [] : [`- control, which differs in one fault: \`${FINDING_FILES.control}\``]),
    ...(atDefaults === undefined ? [] : [`- plan with production timeouts: \`${FINDING_FILES.atDefaults}\``]),
    ...(occurrence.runDir === null ? [] : [`- report of a run: \`${relative(dir, occurrence.runDir)}/report.html\``]),
    `- to reproduce: \`${rerunCommand(`${dir}/${FINDING_FILES.plan}`, context)}\``,
    '',
    '## Injected faults',
    '',
    ...faults,
    '',
    ...logLines(finding),
  ];
  return `${lines.join('\n').trimEnd()}\n`;
}

function logLines({ seen: { runDir, fromMs, untilMs } }: SearchFinding): string[] {
  if (runDir === null || untilMs === 0) return [];
  const excerpts = readTimedLogs(runDir).logs.flatMap((log) => {
    const [from, until] = [log.offsetAt(fromMs - BEFORE_MS), log.offsetAt(untilMs + AFTER_MS)];
    const lines = log.lines(from, Math.min(until, from + MAX_BYTES)).slice(0, MAX_LINES);
    const texts = [...lines.map(({ text }) => text), ...((lines.at(-1)?.end ?? until) < until ? ['...'] : [])];
    return texts.length === 0 ? [] : [`${log.member}:`, '', ...texts.map((text) => `    ${text}`), ''];
  });
  return excerpts.length === 0 ? [] : ['## Member logs around the violation', '', ...excerpts];
}
