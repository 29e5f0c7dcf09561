/** The steps of `init`: scaffold, build, choose scenarios, measure, and write. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { formatCommand } from '../../app/execution/artifacts.ts';
import { paragraphs } from '../../app/text/terminal-text.ts';
import { unfinishedDirectory } from '../../gates/runner/resumable-directory.ts';
import { withBuilds } from '../../gates/suite/builds.ts';
import { readSuiteText, suiteFileIn } from '../../gates/suite/file/find-file.ts';
import { parseSuite } from '../../gates/suite/file/read-suite.ts';
import { writeSuiteFiles } from '../../gates/suite/output/suite-files.ts';
import { measureSuite } from '../../gates/suite/proposal/measure.ts';
import { type Proposal, REVIEW } from '../../gates/suite/proposal/propose.ts';
import {
  checkedWorkloads,
  type Options,
  standardScenarios,
  withDefaults,
} from '../../gates/suite/proposal/standard-scenarios.ts';
import { newSuiteText, withProposals } from '../../gates/suite/proposal/suite-text.ts';
import type { SuiteOptions } from '../../gates/suite/run-suite.ts';
import { SUITE_FILE } from '../../gates/suite/suite.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { digestOf } from '../../model/canonical-json.ts';
import { UserError } from '../../model/errors.ts';
import { exitCodeFor } from '../../model/results/exit-code.ts';
import { expectationLabel } from '../../model/results/expectation.ts';
import { FILES } from '../../run/store/store.ts';
import { mask } from '../../util/mask.ts';
import { shellQuote } from '../../util/shell-quote.ts';
import type { CliIo } from '../common/io.ts';
import { suiteProgress } from '../common/suite-progress.ts';
import { chooseInitSubject } from './init-subject.ts';
import { ignoreFiles, packageDir } from './project.ts';
import { workflowFor } from './workflow.ts';
import { writeNewFiles } from './write-files.ts';

export interface InitRequest {
  /** Has only the keys that were given. */
  readonly options: Options;
  readonly go: string | undefined;
  readonly build: string | undefined;
  /** Undefined if nothing is to be measured. */
  readonly measure: Pick<SuiteOptions, 'runs' | 'seed' | 'parallel'> | undefined;
  /** The command line, for repeating it. */
  readonly command: string;
}

/** Resolves to the exit code. */
export async function initProject(request: InitRequest, io: CliIo): Promise<number> {
  const { go, measure } = request;
  const existing = suiteFileIn('.');
  if (existing !== undefined) return measureAgain(existing, request, io);
  const { options: given, scaffold, containers, install, build: found } = await chooseInitSubject(request.options, go);
  const steps = [install, (request.build ?? found) || undefined, containers?.build].filter(
    (step) => step !== undefined,
  );
  // A user's command may be a list, whose failure must stop the next step.
  const build =
    steps.length < 2 ? steps[0] : steps.map((step) => (/[;|&#\n]/.test(step) ? `(${step}\n)` : step)).join(' && ');
  if (containers !== undefined && request.options.cluster !== 'docker')
    io.stdout.write('members run in containers, because this machine has no network namespaces for you\n');
  writeNewFiles(
    [...(containers?.files ?? []), ...(scaffold === undefined ? [] : [...scaffold.files, ...(await ignoreFiles())])],
    io,
  );
  if (scaffold !== undefined) {
    const check = `${build === undefined ? '' : `(${mask(build)}) && `}${checkCommand(given)}`;
    io.stdout.write(
      `${paragraphs(...scaffold.steps)}check: ${check}\nthen, to write ${SUITE_FILE} and a workflow: ${request.command}\n`,
    );
    return exitCodeFor({});
  }
  return withBuilds(
    { path: SUITE_FILE, build, scenarios: [] },
    { build: true, log: suiteProgress(io).log },
    async (builds) => {
      const options = await withDefaults(given);
      const scenarios = await standardScenarios(options);
      const { subject } = await resolveOptions(options);
      const workloads =
        options.workload === undefined ? checkedWorkloads(subject) : String(options.workload).split(',');
      const draft = newSuiteText({ options, build, scenarios, workloads, packageDir: packageDir() });
      const workflow = await workflowFor(subject, options, build);
      for (const [name, each] of Object.entries(scenarios))
        if (typeof each === 'string') io.stdout.write(paragraphs(`left out: ${name}: ${each}`));
      const measured = measure && (await measureText(draft, SUITE_FILE, { ...measure, builds }, io));
      const hasWorkflow = existsSync(workflow.path);
      writeNewFiles(
        [
          { path: SUITE_FILE, text: measured?.text ?? draft },
          ...(hasWorkflow ? [] : [workflow]),
          ...(await ignoreFiles()),
        ],
        io,
      );
      io.stdout.write(
        hasWorkflow
          ? `kept: ${workflow.path}\n`
          : paragraphs(...workflow.gaps.map((gap) => `warning: the workflow lacks ${gap}`)),
      );
      if (measured === undefined) io.stdout.write(`to propose SLOs: ${formatCommand('init')}\n`);
      io.stdout.write(`next: ${formatCommand('test')}\n`);
      return measured?.exitCode ?? exitCodeFor({});
    },
  );
}

async function measureAgain(path: string, { options, go, build, measure }: InitRequest, io: CliIo): Promise<number> {
  if (measure === undefined || Object.keys(options).length > 0 || (go ?? build) !== undefined)
    throw new UserError(
      `${path} already exists`,
      undefined,
      'run hearsay init without flags to measure its scenarios again, or move it to start anew',
    );
  const { text } = readSuiteText(path);
  const { exitCode, copy } = await withBuilds(
    parseSuite(text, path),
    { build: true, log: suiteProgress(io).log },
    (builds) => measureText(text, path, { ...measure, builds }, io),
  );
  io.stdout.write(
    `${path} is unchanged\ncompare: diff ${path} ${shellQuote(copy)}\naccept: cp ${shellQuote(copy)} ${path}\n`,
  );
  return exitCode;
}

/** Resolves to the text with the proposals. A copy is stored with the runs. */
async function measureText(draft: string, path: string, options: Partial<SuiteOptions>, io: CliIo) {
  const suite = parseSuite(draft, path);
  io.stderr.write('measuring; a real system takes five to ten minutes on two idle cores, and less with --runs 3\n');
  // Only the same file with the same flags goes on. Runs of another build are replaced.
  const kind = `init ${digestOf([draft, options.runs ?? null, options.seed ?? null])}`;
  const out = unfinishedDirectory(kind);
  if (out !== undefined) io.stderr.write(`resuming ${out}\n`);
  const { result, proposals, shared } = await measureSuite(suite, { ...options, ...suiteProgress(io), kind, out });
  const [first] = result.scenarios;
  if (first !== undefined && 'error' in first && result.scenarios.every((each) => 'error' in each))
    throw new UserError(
      `no scenario could run: ${first.error}`,
      undefined,
      `check with ${checkCommand(suite.scenarios[0]?.options ?? {})}`,
      first.exitCode,
    );
  const text = withProposals(draft, suite, proposals, shared);
  await writeSuiteFiles(result);
  const copy = join(result.dir, 'proposed.yaml');
  io.stdout.write(
    `\n${proposalsText(new Map([['all scenarios', { slos: shared, expect: [], notes: [] }], ...proposals]))}report: ${join(result.dir, FILES.report)}\n`,
  );
  writeNewFiles([{ path: copy, text }], io);
  const isReady = [...proposals.values()].every(({ problem }) => problem === undefined);
  return { text, copy, exitCode: exitCodeFor({ unknown: !isReady }) };
}

/** Returns a short command that shows whether the subject works. */
function checkCommand({ system, protocol, program, image, binary, cluster }: Options): string {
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

/** Prints what `init` has measured, with what needs a decision last. */
function proposalsText(proposals: ReadonlyMap<string, Proposal>): string {
  const all = [...proposals];
  const thresholds = all.flatMap(([scenario, { slos, notes }]) => {
    const lines = [
      ...slos.map(
        ({ name, threshold, comment }) =>
          `${name} ${threshold}: ${comment.replace(/^measured | in \d+ runs(?=;)/g, '')}`,
      ),
      ...notes,
    ];
    return lines.length === 0 ? [] : [scenario, ...lines.map((line) => `  ${line}`)];
  });
  const failures = all.flatMap(([scenario, { expect }]) =>
    expect.map((each) => `  ${scenario}: ${expectationLabel(each)}${each.reason.slice(REVIEW.length)}`),
  );
  const problems = all.flatMap(([scenario, { problem }]) => (problem === undefined ? [] : `  ${scenario}: ${problem}`));
  return [
    section('Proposed SLOs, with the measured range and the headroom', thresholds),
    section(`Failures, written as expected and marked ${REVIEW}. Fix each, or write why you accept it.`, failures),
    section('Scenarios that are not ready. Remove the cause or the scenario, and run init again.', problems),
  ].join('');
}

const section = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : `${paragraphs(title, ...lines)}\n`;
