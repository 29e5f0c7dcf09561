/**
 * Follows the README from an empty repository to a verdict, and then runs the workflow's shell steps as a hosted runner
 * would.
 */
import { chmodSync, copyFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { execa } from 'execa';
import { OVERLOADED } from '../../../domain/model/recorded/overload.ts';
import { writeFiles } from '../../app/subjects/project.testkit.ts';
import { WorkflowRun } from '../../cli/scaffold/runner.testkit.ts';
import { programPath } from '../../host/program-path.ts';
import { Account } from './account.testkit.ts';
import { addNodeImages, ENGINES, type Engine, leftoversOn } from './engines.testkit.ts';
import type { Row } from './rows.testkit.ts';
import { completed, DEPENDENCY, PROJECT } from './team-project.testkit.ts';

export interface PathOptions {
  /** The result of `npm pack`. */
  readonly archive: string;
  /** Leaves out the adapter's check and the measurements, and runs each scenario once. */
  readonly isQuick: boolean;
  /** Runs the workflow for a pull request, with one scenario. */
  readonly isPullRequest?: boolean;
  log?(text: string): void;
}

export const ROOT = join(programPath('cli.js'), '../..');
const STEP_TIMEOUT_MS = 20 * 60_000;
const ATTEMPTS = 3;
const RUNNER = { hasSudo: true, isInDockerGroup: true, hasNoNamespaces: true };

/**
 * Rejects with the output of the first command that fails. Resolves to hearsay.yaml, and to the summary of the
 * workflow's last job.
 */
export async function followReadme(row: Row, options: PathOptions): Promise<{ suite: string; summary: string }> {
  const directory = mkdtempSync(join(tmpdir(), 'hearsay-machine-'));
  chmodSync(directory, 0o755);
  const engines: Engine[] = [];
  const node = row.node === undefined ? dirname(process.execPath) : join(directory, 'node/bin');

  /** Returns a function that runs commands on a new machine. */
  async function machine(name: string, { account: kind, engine: engineKind }: Pick<Row, 'account' | 'engine'>) {
    const account = new Account(join(directory, name), kind, [node]);
    const engine = engineKind && (await ENGINES[engineKind](account));
    if (engine !== undefined) {
      engines.push(engine);
      await addNodeImages(engine, [(row.node ?? process.versions.node).split('.')[0] ?? '', '26-bookworm-slim']);
    }
    // Without an engine of the row's, none of this machine may be used.
    account.environment.DOCKER_HOST = engine?.host ?? `unix://${account.home}/none.sock`;
    const run = async (script: string, cwd = account.home, env = {}, enter?: readonly string[]): Promise<string> => {
      for (let attempt = 1; ; attempt++) {
        const started = performance.now();
        const { all, exitCode } = await account.shell(script, { cwd, env, timeout: STEP_TIMEOUT_MS }, enter);
        options.log?.(
          `${name}$ ${script}\n${all}\n[exit code ${exitCode} after ${Math.round((performance.now() - started) / 1000)} s]\n`,
        );
        if (exitCode === 0) return all;
        if (exitCode !== 2 || !all.includes(OVERLOADED) || attempt === ATTEMPTS)
          throw new Error(`${script}: exit code ${exitCode}\n${all.slice(-4000)}`);
      }
    };
    // A runner has npm, and no other package manager.
    if (row.installer !== undefined && (name === 'laptop' || row.installer[0].startsWith('npm@')))
      await run(`npm install --global ${row.installer[0]}`);
    return { account, engine, run };
  }

  async function onLaptop(): Promise<string> {
    const { account, engine, run } = await machine('laptop', row);
    const project = join(account.home, 'shop');
    writeFiles(project, PROJECT);
    writeFiles(directory, DEPENDENCY);
    await execa('tar', ['-czf', join(project, 'timeouts.tgz'), '-C', directory, 'package']);
    if (row.isFromGit) await execa('git', ['clone', '--quiet', '--bare', ROOT, join(directory, 'hearsay.git')]);
    else copyFileSync(options.archive, join(project, basename(options.archive)));
    await execa('chown', ['-R', `${account.uid}:${account.uid}`, project]);
    const source = row.isFromGit ? `git+file://${directory}/hearsay.git` : `./${basename(options.archive)}`;
    await run(
      `git init --quiet --initial-branch trunk && ${row.installer?.[1] ?? 'npm install --save-dev'} ${source}`,
      project,
    );

    copyFileSync(join(ROOT, 'harness/test/machines/as-mac.cjs'), join(directory, 'as-mac.cjs'));
    const esbuild = `${project}/node_modules/@esbuild/linux-${process.arch}/bin/esbuild`;
    const env = row.isMac ? { NODE_OPTIONS: `--require=${directory}/as-mac.cjs`, ESBUILD_BINARY_PATH: esbuild } : {};
    const use = (script: string): Promise<string> => run(script, project, env, engine?.enter);
    const hearsay = row.installer?.[0].startsWith('@yarnpkg') ? 'yarn run hearsay' : 'npx --no hearsay';
    const printed = (output: string, label: RegExp): string =>
      new RegExp(`^${label.source}: (.*)$`, 'm').exec(output)?.[1] ?? 'false';

    const first = await use(`${hearsay} init`);
    const adapter = join(project, printed(first, /edit/));
    writeFileSync(adapter, completed(readFileSync(adapter, 'utf8')));
    if (!options.isQuick) await use(printed(first, /check/));
    const second = await use(
      `${printed(first, /then, to write .*?/)} ${options.isQuick ? '--no-measure' : '--runs 3'}`,
    );
    if (second.includes('warning: the workflow')) throw new Error(second);
    const suite = join(project, 'hearsay.yaml');
    if (options.isQuick) writeFileSync(suite, `runs: 1\n${readFileSync(suite, 'utf8')}`);
    await use(`${printed(second, /next/)} crash`);
    await run(
      'git add --all && git commit --quiet --message tests && git branch base && git commit --quiet --allow-empty --message change',
      project,
    );
    return project;
  }

  async function onRunner(project: string): Promise<string> {
    const { account, run } = await machine('runner', { account: RUNNER, ...(row.engine && { engine: 'local' }) });
    const text = readFileSync(join(project, '.github/workflows/hearsay.yml'), 'utf8');
    const sha = await run(`git config --global safe.directory '*' && git rev-parse HEAD`, project);
    const trigger = options.isPullRequest ? { event_name: 'pull_request', base_ref: 'base' } : { event_name: 'push' };
    const workflow = new WorkflowRun(
      options.isPullRequest ? text.replaceAll('hearsay test --', 'hearsay test crash --') : text,
      { ...trigger, sha },
      {
        origin: project,
        root: account.home,
        async shell(script, cwd, env) {
          // A repeated step needs an empty directory again.
          const command = env.SCENARIO === undefined ? script : `sudo rm -rf "$RUNNER_TEMP/hearsay"; ${script}`;
          return { exitCode: 0, all: await run(command, cwd, env) };
        },
      },
    );
    return (await workflow.attempt()).summary ?? '';
  }

  try {
    if (row.node !== undefined)
      await execa('micromamba', ['create', '-qy', '-p', dirname(node), '-c', 'conda-forge', `nodejs=${row.node}`]);
    const project = await onLaptop();
    const summary = await onRunner(project);
    const leftovers = (await Promise.all(engines.map(leftoversOn))).flat();
    if (leftovers.length > 0) throw new Error(`left on an engine: ${leftovers.join(', ')}`);
    return { suite: readFileSync(join(project, 'hearsay.yaml'), 'utf8'), summary };
  } finally {
    await Promise.all(engines.map((engine) => engine.stop()));
    await execa('rm', ['-rf', '--one-file-system', directory]);
  }
}
