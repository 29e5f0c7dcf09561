/** The programs that the action runs: the user's build, and hearsay itself, as root if the input `sudo` says so. */

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { GATE_DEFAULTS } from '../../../domain/slo/run-counts.ts';
import { environmentFor } from '../../../util/environment.ts';
import { InterruptedError, UnavailableError } from '../../../util/errors.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import type { LocatedBuild } from '../../app/subjects/build-identity.ts';
import { SUITE_FILE } from '../../gates/suite/suite.ts';
import { programPath } from '../../host/program-path.ts';
import type { Scratch } from '../../host/scratch.ts';
import { checkOutForAction } from '../../revisions/action-checkout.ts';
import { Cleanup } from '../../revisions/cleanup.ts';
import { PendingRebuild } from '../../revisions/pending-rebuild.ts';
import { runBuild } from '../../revisions/run-build.ts';
import { exportScript, SUDO_WITH_VARIABLES } from '../common/sudo.ts';
import { type Environment, requiredVariable, splitArgs } from './inputs.ts';
import { printWarning } from './print-warning.ts';

const againstFlags = (against: readonly string[]): string[] => against.flatMap((value) => ['--against', value]);

const OWNER = `${process.getuid?.()}:${process.getgid?.()}`;

const sudo = (args: readonly string[], input = '') =>
  execa('sudo', args, { input, stderr: 'inherit', reject: false, ...environmentFor('command') });

/** Lists only where toolchains keep their caches: ~/go and hidden directories. Undefined if the list is incomplete. */
async function rootsFilesAtHome(): Promise<string[] | undefined> {
  if (process.getuid?.() === 0) return [];
  const { stdout, failed } = await sudo([
    'find',
    '-H',
    homedir(),
    '-ignore_readdir_race',
    '-xdev',
    '-user',
    'root',
    '-print0',
  ]);
  const isCache = (path: string): boolean => /^\/?(\.|go(\/|$))/.test(path.slice(homedir().length));
  return failed ? undefined : stdout.split('\0').filter(isCache);
}

export class Job {
  readonly out: string;
  readonly buildCommand: string;
  readonly cleanup = new Cleanup();
  #pending: PendingRebuild | undefined;
  readonly #temporary: string | undefined;
  /** Marks this commit's build and hearsay's commands, so that they end if this process is killed. */
  #scratch: Scratch | undefined;
  readonly #checkouts: Scratch[] = [];
  /** Those of the last checkout's build. They stay until the next build, since its side may run first. */
  readonly #containers = new Cleanup();
  readonly #args: readonly string[];
  readonly #seed: string;
  readonly #slo: readonly string[];
  /** The words before a command that runs as root. Empty without the input `sudo`. */
  readonly #sudo: readonly string[];
  readonly #signal: AbortSignal;

  constructor(environment: Environment, signal: AbortSignal) {
    const { ARGS, BUILD = '', RUNS, SLO, SUDO, PATH, GITHUB_RUN_ID, GITHUB_RUN_ATTEMPT } = environment;
    this.out = requiredVariable(environment, 'OUT');
    this.buildCommand = BUILD.trim();
    this.#args = [...splitArgs(ARGS), '--runs', RUNS || String(GATE_DEFAULTS.runs)];
    this.#seed = `${GITHUB_RUN_ID}-${GITHUB_RUN_ATTEMPT}`;
    this.#slo = SLO ? ['--slo', SLO] : [];
    this.#sudo = SUDO === 'true' ? ['sudo', 'env', `PATH=${PATH}`] : [];
    this.#signal = signal;
    this.#temporary = environment.RUNNER_TEMP;
  }

  /** Resolves to the names of what may be left. */
  async cleanUp(): Promise<string[]> {
    await this.#removeContainers();
    for (const { path } of this.#checkouts) await this.takeOwnership(path);
    return this.cleanup.run();
  }

  get #own(): Scratch {
    // Later steps may use what the build has started in the background.
    this.#scratch ??= this.cleanup.scratch({ parent: this.#temporary, mayRunOn: () => !this.#signal.aborted });
    return this.#scratch;
  }

  /** Shared with `hearsay test` in that directory, and with later jobs on this runner. */
  pendingIn(cwd: string): PendingRebuild {
    this.#pending ??= new PendingRebuild(join(cwd, SUITE_FILE));
    return this.#pending;
  }

  /** Without a commit, the checkout has the working tree's sources. */
  checkOut(commit: string | undefined, cwd: string) {
    const scratch = this.cleanup.scratch({ parent: this.#temporary });
    this.#checkouts.push(scratch);
    return checkOutForAction(commit, {
      cwd,
      buildCommand: this.buildCommand,
      args: this.#args,
      scratch,
      pending: this.pendingIn(cwd),
      containers: this.#containers,
      removeContainers: () => this.#removeContainers(),
      warn: printWarning,
      signal: this.#signal,
    });
  }

  async installPackages(): Promise<void> {
    if (this.#sudo.length === 0) return;
    for (const args of [['update'], ['install', '-y', 'iproute2', 'nftables', 'iptables']]) {
      const { failed } = await this.#run(['sudo', 'apt-get', ...args]);
      if (failed)
        throw new UnavailableError(
          `sudo apt-get ${args[0]} failed`,
          undefined,
          'the input sudo needs a Debian or Ubuntu runner',
        );
    }
  }

  async build(cwd: string): Promise<boolean> {
    await this.#removeContainers();
    return runBuild(this.buildCommand, { cwd, scratch: this.#own, signal: this.#signal, output: 'stdout' });
  }

  async #removeContainers(): Promise<void> {
    for (const name of await this.#containers.run()) printWarning(`could not remove ${name}`);
  }

  /** Resolves to undefined if the flags do not work there. The run itself then says why. */
  async identify(cwd: string, against: readonly string[] = []): Promise<LocatedBuild | undefined> {
    const args = ['identify', ...this.#args, '--seed', this.#seed, ...againstFlags(against)];
    const { failed, stdout } = await this.#run(
      [...this.#sudo, process.execPath, programPath('action.js'), ...args],
      cwd,
      'pipe',
    );
    // A user's module may have printed before.
    const json = String(stdout).split('\n').at(-1) ?? '';
    return failed || !json.startsWith('{') ? undefined : JSON.parse(json);
  }

  runSide(side: 'before' | 'after', cwd: string): Promise<number> {
    // Only a paired gate can add runs.
    const args = this.#args.filter(
      (arg, index, all) => !/^--max-runs(=|$)/.test(arg) && all[index - 1] !== '--max-runs',
    );
    const slo = side === 'after' ? this.#slo : [];
    return this.#hearsay(
      ['nemesis', ...args, '--seed', `${this.#seed}-${side}`, '--out', join(this.out, side), ...slo],
      cwd,
    );
  }

  runPaired(against: readonly string[], cwd: string): Promise<number> {
    return this.#hearsay(
      ['nemesis', ...this.#args, '--seed', this.#seed, '--out', this.out, ...this.#slo, ...againstFlags(against)],
      cwd,
    );
  }

  /**
   * `hearsay test` also builds, so it needs the job's variables and the toolchains in its home directory. It writes to
   * the caches there, and into the working tree.
   */
  async runSuite(args: readonly string[]): Promise<number> {
    const test = ['test', ...args, '--out', this.out];
    if (this.#sudo.length === 0) return this.#hearsay(test, '.');
    const before = await rootsFilesAtHome().then((paths) => paths && new Set(paths));
    try {
      const variables = exportScript(environmentFor('command', this.#own.marker).env);
      return await this.#hearsay(test, '.', SUDO_WITH_VARIABLES, variables);
    } finally {
      await this.takeOwnership('.');
      const created = (await rootsFilesAtHome())?.filter((path) => before?.has(path) === false) ?? [];
      await sudo(['xargs', '-0r', 'chown', '-h', OWNER], created.join('\0'));
    }
  }

  /** Gives what root has written back to the runner's user. */
  async takeOwnership(directory: string): Promise<void> {
    if (this.#sudo.length > 0 && existsSync(directory)) await sudo(['chown', '-R', OWNER, directory]);
  }

  async #hearsay(args: readonly string[], cwd: string, prefix = this.#sudo, input?: string): Promise<number> {
    try {
      const command = [...prefix, process.execPath, programPath('cli.js'), ...args];
      return (await this.#run(command, cwd, 'inherit', input)).exitCode ?? EXIT.internal;
    } finally {
      await this.takeOwnership(this.out);
    }
  }

  async #run(
    [file = '', ...args]: readonly string[],
    cwd = '.',
    stdio: 'inherit' | 'pipe' = 'inherit',
    input?: string,
  ) {
    const result = await execa(file, args, {
      cwd,
      stdio: [input === undefined ? stdio : Buffer.from(input), stdio, stdio],
      reject: false,
      cancelSignal: this.#signal,
      forceKillAfterDelay: false,
      ...environmentFor('command', this.#own.marker),
    });
    if (this.#signal.aborted || result.exitCode === EXIT.interrupted) throw new InterruptedError();
    return result;
  }
}
