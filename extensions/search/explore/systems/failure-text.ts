/** Formats a finding as a bug report for the system's maintainers. */
import { release, type } from 'node:os';
import { relative } from 'node:path';
import { HEARSAY_VERSION } from '../../../../harness/model/version.ts';
import type { SearchFinding } from '../../systems/search-record.ts';
import { logsAround } from './log-excerpt.ts';
import { FINDING_FILES, findingDirectory } from './search-files.ts';
import { defaultsText, faultLines, rateText, rerunCommand, type SearchSummaryContext } from './summary.ts';

/** The window of log lines shown around the violation. */
const BEFORE_MS = 1000;
const AFTER_MS = 2000;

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

function logLines({ seen: occurrence, plan }: SearchFinding): string[] {
  const { runDir, zeroMs, fromMs, untilMs } = occurrence;
  if (runDir === null || zeroMs === undefined || untilMs === 0) return [];
  const window = { zeroMs, fromMs: fromMs - BEFORE_MS, untilMs: untilMs + AFTER_MS };
  const logs = [...logsAround(runDir, plan, window)];
  if (logs.length === 0) return [];
  return [
    '## Member logs around the violation',
    '',
    ...logs.flatMap(([member, lines]) => [`${member}:`, '', ...lines.map((line) => `    ${line}`), '']),
  ];
}
