/** The step of `init` that runs the scenarios, and prints what it proposes. */
import { join } from 'node:path';
import { digestOf } from '../../../domain/model/canonical-json.ts';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { expectationLabel } from '../../../domain/model/results/expectation.ts';
import { UserError } from '../../../util/errors.ts';
import { plural } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { formatCommand } from '../../app/execution/artifacts.ts';
import { paragraphs } from '../../app/text/terminal-text.ts';
import { unfinishedDirectory } from '../../gates/runner/resumable-directory.ts';
import { parseSuite } from '../../gates/suite/file/read-suite.ts';
import { writeSuiteFiles } from '../../gates/suite/output/suite-files.ts';
import { type Alternatives, firstOf, type StandardScenarios } from '../../gates/suite/proposal/alternatives.ts';
import { DEFAULT_LIMIT_MS, type Fit } from '../../gates/suite/proposal/fit.ts';
import { measureSuite } from '../../gates/suite/proposal/measure.ts';
import { type Proposal, REVIEW } from '../../gates/suite/proposal/propose.ts';
import type { Options } from '../../gates/suite/proposal/standard-scenarios.ts';
import {
  limitText,
  oneLine,
  withoutUnmetSlos,
  withParallel,
  withProposals,
  withTimeLimit,
} from '../../gates/suite/proposal/suite-text.ts';
import type { SuiteOptions } from '../../gates/suite/run-suite.ts';
import type { SuiteResult } from '../../gates/suite/suite.ts';
import { FILES } from '../../run/store/store.ts';
import type { CliIo } from '../common/io.ts';
import { suiteProgress } from '../common/suite-progress.ts';
import { writeNewFiles } from './write-files.ts';

interface Draft {
  readonly path: string;
  /** The standard scenarios that the file is to get. */
  readonly standard: Alternatives;
  textWith(standard: StandardScenarios): string;
  /** An offer must not make a file fail that passes without it. */
  readonly isOffer?: boolean;
}

export const leftOutText = (scenarios: StandardScenarios): string =>
  Object.entries(scenarios)
    .map(([name, each]) => (typeof each === 'string' ? paragraphs(`left out: ${name}: ${oneLine(each)}`) : ''))
    .join('');

/** Resolves to the text with the proposals, and to what a person must `review`. A copy is stored with the runs. */
export async function measureDraft(
  { path, standard, textWith, isOffer }: Draft,
  options: Partial<SuiteOptions>,
  io: CliIo,
) {
  const draft = textWith(firstOf(standard));
  const suite = parseSuite(draft, path);
  io.stderr.write('measuring; a real system takes five to ten minutes on two idle cores, and less with --runs 3\n');
  // Only the same file with the same flags goes on. Runs of another build are replaced.
  const kind = `init ${digestOf([draft, options.runs ?? null, options.seed ?? null])}`;
  const out = unfinishedDirectory(kind);
  if (out !== undefined) io.stderr.write(`resuming ${out}\n`);
  const {
    result,
    proposals: all,
    shared,
    chosen,
    fit,
    isSerial,
  } = await measureSuite(standard, (each) => parseSuite(textWith(each), path), {
    ...options,
    ...suiteProgress(io),
    kind,
    out,
  });
  const [first] = result.scenarios;
  if (first !== undefined && 'error' in first && result.scenarios.every((each) => 'error' in each))
    throw new UserError(
      `no scenario could run: ${first.error}`,
      undefined,
      `check with ${checkCommand(suite.scenarios[0]?.options ?? {})}`,
      first.exitCode,
    );
  const isStandard = ([name]: readonly [string, Proposal]): boolean => Object.hasOwn(standard, name);
  const leftOut = Object.fromEntries(
    Object.entries(chosen).flatMap(([name, each]) => {
      const reason = typeof each === 'string' ? each : isOffer ? all.get(name)?.problem : undefined;
      return reason === undefined ? [] : [[name, reason] as const];
    }),
  );
  const proposals = new Map([...all].filter(([name]) => !Object.hasOwn(leftOut, name)));
  const added = new Map([...proposals].filter(isStandard));
  const kept = textWith({ ...chosen, ...leftOut });
  const proposed = withProposals(kept, parseSuite(kept, path), proposals, shared);
  const unlimited = withoutUnmetSlos(proposed, parseSuite(proposed, path), added);
  // A file cannot have both kinds of budget.
  const hasSloBudget = suite.scenarios.some(({ sloBudgetMs }) => sloBudgetMs !== undefined);
  const limited = hasSloBudget || fit.limitMs === suite.timeLimitMs ? unlimited : withTimeLimit(unlimited, fit.limitMs);
  const text = hasSloBudget || options.parallel === undefined ? limited : withParallel(limited, options.parallel);
  const isReady = [...proposals.values()].every(({ problem }) => problem === undefined);
  const exitCode = exitCodeFor({ unknown: !isReady });
  const reason = `init tried ${plural(result.scenarios.length, 'scenario')}, and proposes ${proposals.size}; this is no gate`;
  const notes = Object.entries(leftOut).map(([name, why]) => `${name}, which the file lacks: ${why}`);
  await writeSuiteFiles({ ...result, ranFor: { exitCode, reason, notes } });
  const copy = join(result.dir, 'proposed.yaml');
  io.stdout.write(
    `\n${discoveriesText(result)}${proposalsText(new Map([['all scenarios', { slos: shared, expect: [], notes: [] }], ...proposals]))}report: ${join(result.dir, FILES.report)}\n`,
  );
  writeNewFiles([{ path: copy, text }], io);
  const review = `\n${reviewText(proposals)}${leftOutText(leftOut)}${hasSloBudget ? '' : fitText(fit, isSerial, suite.timeLimitMs)}`;
  return { text, limitMs: fit.limitMs, copy, kept, added, exitCode, review };
}

const minutes = (ms: number): string => plural(Math.ceil(ms / 60_000), 'minute');

function fitText({ limitMs, requiredMs, longestRunMs }: Fit, isSerial: boolean, wantedMs = DEFAULT_LIMIT_MS): string {
  const serial = '. The adapter has startMs, so one cluster runs at a time; init --parallel 4 fits the limit to four';
  const why =
    limitMs > wantedMs
      ? `${limitText(wantedMs)} is too short on this machine: the runs that a pass needs take about ${minutes(requiredMs)}, and the longest ${minutes(longestRunMs)}${isSerial ? serial : ''}`
      : 'a test with --against may take all of it';
  return paragraphs(`timeLimit: ${limitText(limitMs)}; ${why}`);
}

/** Returns a short command that shows whether the subject works. */
export function checkCommand({ system, protocol, program, image, binary, cluster }: Options): string {
  const isReal = system !== undefined && cluster !== 'sim';
  const flags = Object.entries({
    system,
    protocol,
    program,
    image,
    binary,
    ...((!isReal || cluster === 'docker') && { cluster }),
  }).flatMap(([name, value]) => (value === undefined ? [] : `--${name} ${shellQuote(String(value))}`));
  return formatCommand(`${isReal ? 'doctor' : 'nemesis'} ${flags.join(' ')}`);
}

/** Lists each scenario with an invalid run, also those that were then simplified or left out. */
function discoveriesText({ scenarios }: SuiteResult): string {
  const found = scenarios.flatMap((scenario) => {
    const { findings = [], next = [] } = 'series' in scenario ? scenario.series.model : {};
    const finding = findings.find(({ status }) => status === 'invalid');
    if (finding === undefined) return [];
    const [run] = finding.runs;
    const pointers = { report: run?.report, replay: next.find(({ label }) => label === 'replay')?.text };
    const lines = Object.entries(pointers).map(([label, text]) => (text ? `    ${label}  ${text}\n` : ''));
    return paragraphs(`  ${scenario.name}: ${finding.text}${run?.detail ? `: ${run.detail}` : ''}`) + lines.join('');
  });
  return found.length === 0 ? '' : `Failures that the runs met\n${found.join('')}\n`;
}

function proposalsText(proposals: ReadonlyMap<string, Proposal>): string {
  const thresholds = [...proposals].flatMap(([scenario, { slos, notes }]) => {
    const lines = [
      ...slos.map(
        ({ name, threshold, comment }) =>
          `${name} ${threshold}: ${comment.replace(/^measured | in \d+ runs(?=;)/g, '')}`,
      ),
      ...notes,
    ];
    return lines.length === 0 ? [] : [scenario, ...lines.map((line) => `  ${line}`)];
  });
  return section('Proposed SLOs, with the measured range and the headroom', thresholds);
}

function reviewText(proposals: ReadonlyMap<string, Proposal>): string {
  const all = [...proposals];
  const failures = all.flatMap(([scenario, { expect }]) =>
    expect.map((each) => `  ${scenario}: ${expectationLabel(each)}${each.reason.slice(REVIEW.length)}`),
  );
  const problems = all.flatMap(([scenario, { problem }]) => (problem === undefined ? [] : `  ${scenario}: ${problem}`));
  return [
    section(`Failures, written as expected and marked ${REVIEW}. Fix each, or write why you accept it.`, failures),
    section('Scenarios that are not ready. Remove the cause or the scenario, and run init again.', problems),
  ].join('');
}

const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : `${paragraphs(title, ...lines)}\n`;
