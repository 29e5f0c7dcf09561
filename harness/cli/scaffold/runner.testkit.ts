/**
 * Runs a workflow as GitHub documents it: each job in a new clone, with only outputs and artifacts between jobs. Shell
 * steps run as they are written. The actions for checkouts and artifacts are imitated, and those for setup skipped.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runInNewContext } from 'node:vm';
import { parse } from 'yaml';

type Values = Record<string, string>;
type Result = 'success' | 'failure' | 'cancelled' | 'skipped';
type Step = Partial<
  Record<'id' | 'if' | 'run' | 'uses' | 'working-directory', string> & Record<'env' | 'with', Values>
>;

interface Job {
  readonly needs?: string | string[];
  readonly if?: string;
  readonly outputs?: Values;
  readonly defaults?: { readonly run: Step };
  readonly strategy?: { readonly matrix: { readonly scenario: string } };
  readonly steps: readonly Step[];
}

export interface JobRun {
  result: Result;
  /** Of the last step that failed. */
  exitCode?: number | undefined;
  outputs?: Values;
  summary?: string;
  log?: string;
}

export interface Trigger {
  readonly event_name: string;
  readonly sha: string;
  readonly ref?: string;
  readonly base_ref?: string;
  readonly event?: object;
  readonly inputs?: object;
}

export interface Machine {
  /** The repository that the jobs clone. */
  readonly origin: string;
  /** Gets the jobs' directories. */
  readonly root: string;
  /** Runs a script with `bash -e`. */
  shell(script: string, cwd: string, env: Values): Promise<{ exitCode?: number | undefined; all: string }>;
}

export function evaluate(expression: string, context: object): unknown {
  const code = expression.replace(/\.\*\.(\w+)/g, '.map((each) => each.$1)').replace(/\.(?=[a-z])/g, '?.');
  const contains = (list: string[] | undefined, item: string): boolean => list?.includes(item) ?? false;
  return runInNewContext(code, { ...context, contains, fromJSON: JSON.parse, always: () => true }) ?? '';
}

const EXPRESSION = /\$\{\{(.*?)\}\}/g;
const bare = (text: string): string => text.replace(EXPRESSION, '$1');
const expand = (values: Values | undefined, context: object): Values =>
  Object.fromEntries(
    Object.entries(values ?? {}).map(([key, text]) => [
      key,
      String(text).replace(EXPRESSION, (_, inner) => String(evaluate(inner, context))),
    ]),
  );

/** A condition without a status function also needs everything before it to have succeeded. */
const holds = ({ if: condition = 'true' }: Step, isGreen: boolean, context: object): boolean =>
  (isGreen || /(always|cancelled)\(/.test(condition)) && Boolean(evaluate(bare(condition), context));

export class WorkflowRun {
  /** By the name of the job, or in a matrix by that of its scenario. */
  readonly jobs = new Map<string, JobRun>();
  /** The directory of each. */
  readonly artifacts = new Map<string, string>();
  readonly #workflow: { on: object; jobs: Record<string, Job> };
  readonly #github: Trigger & { run_attempt: number };
  readonly #machine: Machine;

  constructor(text: string, trigger: Trigger, machine: Machine) {
    this.#workflow = parse(text);
    this.#github = { ...trigger, run_attempt: 0 };
    this.#machine = machine;
    if (!(trigger.event_name in this.#workflow.on)) throw new Error(`${trigger.event_name} starts no run`);
  }

  /**
   * Resolves to the last job. A job in `fates` runs no step: it ends with that result, or keeps that of its last attempt.
   */
  async attempt(fates: Readonly<Record<string, Result | 'kept'>> = {}): Promise<JobRun> {
    this.#github.run_attempt++;
    const finished: Record<string, JobRun> = {};
    for (const [id, job] of Object.entries(this.#workflow.jobs)) {
      const needs = Object.fromEntries([job.needs ?? []].flat().map((name) => [name, finished[name]]));
      const context = {
        github: this.#github,
        inputs: this.#github.inputs ?? {},
        needs,
        cancelled: () => Object.values(fates).includes('cancelled'),
      };
      finished[id] = { result: 'skipped' };
      const isGreen = Object.values(needs).every((each) => each?.result === 'success');
      if (fates[id] === 'skipped' || !holds(job, isGreen, context)) continue;
      const names = job.strategy ? (evaluate(bare(job.strategy.matrix.scenario), context) as string[]) : [id];
      for (const name of names) {
        const [fate, own] = [fates[name], { ...context, matrix: { scenario: name } }];
        if (fate !== 'kept') this.jobs.set(name, fate ? { result: fate } : await this.#run(name, job, own));
      }
      const runs = names.flatMap((name) => this.jobs.get(name) ?? []);
      finished[id] = runs.find(({ result }) => result !== 'success') ?? (runs[0] as JobRun);
    }
    return Object.values(finished).at(-1) as JobRun;
  }

  async #run(name: string, job: Job, outer: object): Promise<JobRun> {
    const { root, shell } = this.#machine;
    const { ref = '', base_ref: base = '', run_attempt: attempt } = this.#github;
    const [work, temp] = [join(root, `${attempt}-${name}/work`), join(root, `${attempt}-${name}/temp`)];
    const files = { GITHUB_OUTPUT: join(temp, 'output'), GITHUB_STEP_SUMMARY: join(temp, 'summary') };
    const env = {
      ...files,
      CI: 'true',
      RUNNER_TEMP: temp,
      GITHUB_REF: ref,
      GITHUB_BASE_REF: base,
      GITHUB_REPOSITORY: 'team/shop',
    };
    await shell(`mkdir -p '${work}' '${temp}'; touch "$GITHUB_OUTPUT" "$GITHUB_STEP_SUMMARY"`, root, env);
    const context = { ...outer, runner: { temp }, steps: {} as Record<string, { outputs: Values }> };
    const run: JobRun = { result: 'success', log: '' };
    for (const step of job.steps) {
      if (!holds(step, run.result === 'success', context)) continue;
      const script = step.run ?? this.#imitate(step.uses ?? '', expand(step.with, context));
      const { 'working-directory': directory = '.' } = { ...(step.run && job.defaults?.run), ...step };
      const cwd = resolve(work, expand({ directory }, context).directory ?? '');
      const { exitCode, all } = await shell(script, cwd, { ...env, ...expand(step.env, context) });
      run.log += `${all}\n`;
      if (exitCode !== 0) Object.assign(run, { result: 'failure', exitCode });
      const lines = [...readFileSync(files.GITHUB_OUTPUT, 'utf8').matchAll(/^(\w+)=(.*)$/gm)];
      context.steps[step.id ?? ''] = { outputs: Object.fromEntries(lines.map((line) => line.slice(1))) };
    }
    return { ...run, outputs: expand(job.outputs, context), summary: readFileSync(files.GITHUB_STEP_SUMMARY, 'utf8') };
  }

  /** Returns a script that does what the action would. */
  #imitate(action: string, inputs: Values): string {
    const { ref, name = '', path = '', pattern = '*', 'fetch-depth': depth = '1' } = inputs;
    if (action.startsWith('actions/setup-')) return 'true';
    if (action.startsWith('actions/checkout@')) {
      const commit = ref || this.#github.sha;
      const extent = depth === '0' ? "--tags '+refs/heads/*:refs/remotes/origin/*'" : `--depth ${depth}`;
      return `git init -q; git remote add origin 'file://${this.#machine.origin}'
        git fetch -q origin ${commit} ${extent}; git checkout -q ${commit}`;
    }
    if (action.startsWith('actions/upload-artifact@')) {
      if (!existsSync(path)) return String(inputs['if-no-files-found'] !== 'error');
      if (this.artifacts.has(name) && inputs.overwrite !== 'true') return 'false';
      // Each attempt keeps its own artifact of a name, and a download may get any of them.
      if (!this.artifacts.has(name)) this.artifacts.set(name, `${path}.artifact`);
      return `cp -rL '${path}' '${path}.artifact'; find '${path}.artifact' -name '.*' -prune -exec rm -r {} +`;
    }
    if (!action.startsWith('actions/download-artifact@')) throw new Error(`${action} is not imitated`);
    const found = [...this.artifacts].filter(([each]) => each.startsWith(pattern.replace(/\*$/, '')));
    // A single match gets no directory of its own.
    return found
      .map(([each, dir]) => `mkdir -p '${path}'; cp -rT '${dir}' '${found.length === 1 ? path : join(path, each)}'`)
      .join('\n');
  }
}
