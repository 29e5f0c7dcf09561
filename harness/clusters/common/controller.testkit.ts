/** Spawns the controller of a run on real processes, so that a test can observe, interrupt and kill it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { childrenOf, hearsayProcesses, ROOT, until } from './context.testkit.ts';

export interface ControllerSpawnOptions {
  /** Wrapper command that execs the command after it. */
  readonly prefix?: readonly string[] | undefined;
  readonly environment?: { readonly [name: string]: string } | undefined;
  /** Lists the run's remaining processes. Defaults to the children seen so far. */
  survivors?(): Promise<readonly string[]>;
}

export interface ControllerExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export class TestController {
  readonly run: string;
  readonly process: ChildProcess;
  stderr = '';
  readonly #children = new Set<number>();
  readonly #ended: Promise<ControllerExit>;
  readonly #survivors: () => Promise<readonly string[]>;

  constructor(run: string, flags: readonly string[], options: ControllerSpawnOptions = {}) {
    this.run = run;
    // A plan file has its own seed.
    const seed = flags.includes('--plan') ? [] : ['--seed', 'interrupt'];
    const cli = [process.execPath, ...WITHOUT_CHARTS, join(ROOT, 'dist', 'cli.js'), 'nemesis', ...seed, '--out', run];
    const [file = '', ...args] = [...(options.prefix ?? []), ...cli, ...flags];
    // A separate process group, like a shell's foreground job.
    this.process = spawn(file, args, {
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
      env: { ...process.env, ...options.environment },
    });
    this.process.stderr?.on('data', (chunk: Buffer) => {
      this.stderr += chunk.toString();
    });
    this.#ended = new Promise((resolve) => {
      this.process.on('close', (code, signal) => resolve({ code, signal }));
    });
    this.#survivors =
      options.survivors ??
      (async () =>
        (await hearsayProcesses()).filter(({ pid }) => this.#children.has(pid)).map(({ program }) => program));
  }

  async children(): Promise<number> {
    for (const { pid } of await childrenOf(this.process.pid ?? 0)) this.#children.add(pid);
    return this.#children.size;
  }

  history(): string {
    const path = join(this.run, 'history.jsonl');
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  /** Signals the controller's children that run `program`, without the controller's knowledge. */
  async signalChildren(program: string, signal: NodeJS.Signals): Promise<void> {
    for (const child of await childrenOf(this.process.pid ?? 0)) {
      if (child.program === program) process.kill(child.pid, signal);
    }
  }

  /**
   * Signals the whole process group, as a terminal does. Reuses the known children, because listing processes is slow.
   */
  async signalGroup(signal: NodeJS.Signals): Promise<void> {
    if (this.#children.size === 0) await this.children();
    process.kill(-(this.process.pid ?? 0), signal);
  }

  /** Resolves to the controller's exit status. Rejects if a process of the run outlives it. */
  async end(): Promise<ControllerExit> {
    const exit = await this.#ended;
    await until(async () => (await this.#survivors()).length === 0, 'every process of the run is gone');
    return exit;
  }
}
