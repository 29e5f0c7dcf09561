/** The steps of action.yml. Each resolves to an exit code, or to undefined if the job goes on. */

import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { environmentFor } from '../../../util/environment.ts';
import { UserError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { markdownText } from '../../../util/markdown.ts';
import { mask } from '../../../util/mask.ts';
import { removeResults } from '../../app/execution/remove-results.ts';
import { readSuiteText, suiteFileIn } from '../../gates/suite/file/find-file.ts';
import { SUITE_FILE } from '../../gates/suite/suite.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import { programPath } from '../../host/program-path.ts';
import { commitOf, repositoryOf } from '../../revisions/git.ts';
import { removeLeftBuilds } from '../../revisions/undo.ts';
import { FILES } from '../../run/store/store.ts';
import type { CliIo } from '../common/io.ts';
import { baselineCommit, baseOfTag } from './baseline.ts';
import { cacheKey, checkName, type Environment, requiredVariable, splitArgs } from './inputs.ts';
import { Job } from './job.ts';
import { printWarning } from './print-warning.ts';
import { hasResult, runCommit, runWithBaseline } from './run-sides.ts';

function setOutput(environment: Environment, name: string, value: string | number): void {
  appendFileSync(requiredVariable(environment, 'GITHUB_OUTPUT'), `${name}=${value}\n`);
}

export async function prepareStep({ environment }: CliIo): Promise<undefined> {
  if (runsSuite(environment)) suiteArgs(environment);
  else checkArgs(environment);
  setOutput(
    environment,
    'directory',
    join(requiredVariable(environment, 'RUNNER_TEMP'), 'hearsay-runs', checkName(environment.NAME)),
  );
  setOutput(
    environment,
    'key',
    cacheKey(environment, [await baselineCommit(environment), await commitOf('HEAD', await repositoryOf('.'))]),
  );
}

/** Throws a UserError for an input that only `hearsay test` would read. */
function checkArgs({ ARGS, SUITE, TIME_LIMIT, FAIL_ON_FLAKY }: Environment): void {
  const inputs = { file: SUITE, 'time-limit': TIME_LIMIT, 'fail-on-flaky': FAIL_ON_FLAKY === 'true' && FAIL_ON_FLAKY };
  for (const [name, value] of Object.entries(inputs))
    if (value) throw new UserError(`the inputs ${name} and args cannot be combined`, value, 'leave one of them out');
  splitArgs(ARGS);
}

export async function runStep({ environment, stdout }: CliIo): Promise<number | undefined> {
  const log = (line: string): void => void stdout.write(`${mask(line)}\n`);
  const job = new Job(environment, trapInterrupt().signal);
  try {
    await removeLeftBuilds(log);
    return await runJob(job, environment, log);
  } finally {
    for (const name of await job.cleanUp()) printWarning(`could not remove ${name}`);
  }
}

async function runJob(job: Job, environment: Environment, log: (line: string) => void): Promise<number | undefined> {
  if (existsSync(job.out) && readdirSync(job.out).length > 0)
    throw new UserError(
      'another gate has written to this directory',
      job.out,
      'give each use of the action its own input name',
    );
  const commit = await baselineCommit(environment, printWarning);
  await job.installPackages();
  if (runsSuite(environment)) {
    const code = await job.runSuite(suiteArgs({ ...environment, BASELINE: commit }));
    setOutput(environment, 'code', code);
    return existsSync(join(job.out, FILES.markdown)) ? undefined : code;
  }
  const sides = { job, cwd: process.cwd(), log };
  const code = await (commit === undefined ? runCommit(sides) : runWithBaseline(commit, sides));
  setOutput(environment, 'code', code);
  if (hasResult(code, job)) return undefined;
  if (code !== EXIT.ok) return code;
  throw new UserError(
    'these args give no runs to evaluate',
    environment.ARGS,
    'leave out --plan-only, --against and sweeps',
  );
}

/** Evaluates the stored runs, which may be the cached summaries of an earlier job. */
export async function gateStep({ environment }: CliIo): Promise<number> {
  const cwd = requiredVariable(environment, 'OUT');
  const summary = requiredVariable(environment, 'GITHUB_STEP_SUMMARY');
  // A reader would take the comparison with the previous commit for one with the previous release.
  await baseOfTag(environment, (line) => appendFileSync(summary, `**${markdownText(line)}**\n\n`));
  if (runsSuite(environment) || !environment.BASELINE) {
    appendFileSync(summary, readFileSync(join(cwd, runsSuite(environment) ? '.' : 'after', FILES.markdown)));
    return Number(requiredVariable(environment, 'CODE'));
  }
  removeResults(join(cwd, 'comparison'));
  const args = ['compare', 'before', 'after', '--gate', '--markdown', '--out', 'comparison'];
  if (environment.ALLOW_REGRESSION === 'true') args.push('--allow-regression');
  const { exitCode, stdout } = await execa(process.execPath, [programPath('cli.js'), ...args], {
    cwd,
    stderr: 'inherit',
    reject: false,
    stripFinalNewline: false,
    ...environmentFor('command'),
  });
  appendFileSync(summary, stdout);
  return exitCode ?? EXIT.internal;
}

// Without the input `args`, the action is `hearsay test --against BASELINE`.

const runsSuite = ({ ARGS = '' }: Environment): boolean => ARGS.trim() === '';

/** Returns the flags of `hearsay test`. Throws a UserError. */
export function suiteArgs(environment: Environment): string[] {
  const { SUITE, BUILD, SLO, RUNS, BASELINE, ALLOW_REGRESSION, TIME_LIMIT, FAIL_ON_FLAKY } = environment;
  const file = findFile(SUITE || undefined);
  for (const [name, value] of Object.entries({ build: BUILD, slo: SLO }))
    if (value?.trim()) throw new UserError(`the input ${name} needs the input args`, value, `move it into ${file}`);
  return [
    '--file',
    file,
    ...(RUNS ? ['--runs', RUNS] : []),
    ...(BASELINE ? ['--against', BASELINE] : []),
    ...(BASELINE && ALLOW_REGRESSION === 'true' ? ['--allow-regression'] : []),
    ...(TIME_LIMIT ? ['--time-limit', TIME_LIMIT] : []),
    ...(BASELINE && FAIL_ON_FLAKY === 'true' ? ['--fail-on-flaky'] : []),
  ];
}

function findFile(given: string | undefined): string {
  const file = given === undefined ? suiteFileIn('.') : readSuiteText(given).path;
  if (file !== undefined) return file;
  const hint = 'name the file in the input file, or give args flags of hearsay nemesis, such as --partition';
  throw new UserError(`the input args is empty, and there is no ${SUITE_FILE}`, undefined, hint);
}
