/** The steps of `init`: scaffold, build, choose scenarios, measure, and write. */

import { existsSync } from 'node:fs';
import { exitCodeFor } from '../../../domain/model/results/exit-code.ts';
import { UserError } from '../../../util/errors.ts';
import { mask } from '../../../util/mask.ts';
import { formatCommand } from '../../app/execution/artifacts.ts';
import { paragraphs } from '../../app/text/terminal-text.ts';
import { suiteFileIn } from '../../gates/suite/file/find-file.ts';
import { firstOf, type StandardScenarios, suitsAnySubject } from '../../gates/suite/proposal/alternatives.ts';
import {
  checkedWorkloads,
  type Options,
  standardScenarios,
  withDefaults,
} from '../../gates/suite/proposal/standard-scenarios.ts';
import { newSuiteText } from '../../gates/suite/proposal/suite-text.ts';
import { upgradeScenario } from '../../gates/suite/proposal/upgrade-scenario.ts';
import type { SuiteOptions } from '../../gates/suite/run-suite.ts';
import { SUITE_FILE } from '../../gates/suite/suite.ts';
import { resolveOptions } from '../../library/resolve-options.ts';
import { withBuilds } from '../../revisions/suite/builds.ts';
import type { CliIo } from '../common/io.ts';
import { suiteProgress } from '../common/suite-progress.ts';
import { chooseInitSubject } from './init-subject.ts';
import { measureAgain } from './measure-again.ts';
import { checkCommand, leftOutText, measureDraft } from './measure-scenarios.ts';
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
  if (existing !== undefined) {
    if (measure !== undefined && Object.keys(request.options).length === 0 && (go ?? request.build) === undefined)
      return measureAgain(existing, measure, io);
    const hint = 'run hearsay init without flags to measure its scenarios again, or move it to start anew';
    throw new UserError(`${existing} already exists`, undefined, hint);
  }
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
  const { log } = suiteProgress(io);
  return withBuilds({ path: SUITE_FILE, build, scenarios: [] }, { build: true, log }, async (builds) => {
    const options = await withDefaults(given);
    const standard = { ...(await standardScenarios(options, given)), ...(await upgradeScenario(options)) };
    const unmeasured = firstOf(standard, suitsAnySubject);
    const { subject } = await resolveOptions(options);
    const workloads = options.workload === undefined ? checkedWorkloads(subject) : String(options.workload).split(',');
    const textWith = (scenarios: StandardScenarios) =>
      newSuiteText({ options, build, scenarios, workloads, packageDir: packageDir() });
    if (measure === undefined) io.stdout.write(leftOutText(unmeasured));
    const measured =
      measure && (await measureDraft({ path: SUITE_FILE, standard, textWith }, { ...measure, builds }, io));
    const workflow = await workflowFor(subject, options, build, measured?.limitMs);
    const hasWorkflow = existsSync(workflow.path);
    writeNewFiles(
      [
        { path: SUITE_FILE, text: measured?.text ?? textWith(unmeasured) },
        ...(hasWorkflow ? [] : [workflow]),
        ...(await ignoreFiles()),
      ],
      io,
    );
    if (hasWorkflow) io.stdout.write(`kept: ${workflow.path}\n`);
    io.stdout.write(measured?.review ?? '');
    if (!hasWorkflow) io.stdout.write(paragraphs(...workflow.gaps.map((gap) => `warning: the workflow lacks ${gap}`)));
    if (measured === undefined) io.stdout.write(`to propose SLOs: ${formatCommand('init')}\n`);
    io.stdout.write(`next: ${formatCommand('test')}\n`);
    return measured?.exitCode ?? exitCodeFor({});
  });
}
