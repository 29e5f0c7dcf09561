/** Runs the CLI on the services of this directory, which stand for a team's own. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, aroundEach } from 'vitest';
import type { HistoryLine } from '../../../domain/model/history.ts';
import type { RunVerdict } from '../../../domain/model/verdict.ts';
import { readHistoryLines } from '../../cli/command-run.testkit.ts';
import { WITHOUT_CHARTS } from '../../cli/without-charts.testkit.ts';
import { watchHostLoad } from '../e2e/host-load.testkit.ts';
import { retryIfOverloaded } from '../e2e/overload.testkit.ts';

/** The path of a file in this directory, such as `adapter.mjs`. */
export const fixture = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

interface CommandOptions {
  readonly cwd?: string;
  /** Interrupts the command at this deadline, so that a test can still tell an overloaded host from a defect. */
  readonly timeout?: number;
  /** Rendering them dominates a short run. */
  readonly hasCharts?: boolean;
}

interface CommandResult {
  readonly code: number | undefined;
  /** stdout and stderr. */
  readonly output: string;
}

/** Runs the CLI in a process of its own, so that tests can be concurrent. */
export const hearsay = (...args: readonly string[]): Promise<CommandResult> => hearsayWith({}, ...args);

export async function hearsayWith(
  { hasCharts, ...options }: CommandOptions,
  ...args: readonly string[]
): Promise<CommandResult> {
  const cli = [...(hasCharts ? [] : WITHOUT_CHARTS), fixture('../../../dist/cli.js')];
  const { exitCode, all } = await execa(process.execPath, [...cli, ...args], { ...options, all: true, reject: false });
  return { code: exitCode, output: all };
}

interface StoredRun extends CommandResult {
  readonly out: string;
  verdict(): RunVerdict;
  lines(): HistoryLine[];
}

/**
 * Returns a function that runs `nemesis` on `netns` with a built-in adapter or one of this directory. Call it at the
 * top level of a test file. A run is repeated if a stall of the host made a violation unknown. If that happens every
 * time on an overloaded host, the test skips, and `.ci/run` repeats it alone.
 */
export function useNemesis(
  options: CommandOptions = {},
): (adapter: string, ...flags: readonly string[]) => Promise<StoredRun> {
  const directories: string[] = [];
  afterAll(() => {
    for (const directory of directories) rmSync(directory, { recursive: true, force: true });
  });
  const skipIfOverloaded = new AsyncLocalStorage<(isInconclusive: boolean) => void>();
  aroundEach((runTest, context) => skipIfOverloaded.run(watchHostLoad(context), runTest));
  const runOnce = async (adapter: string, flags: readonly string[]): Promise<StoredRun> => {
    const directory = mkdtempSync(join(tmpdir(), 'hearsay-adoption-'));
    directories.push(directory);
    const out = join(directory, 'run');
    return {
      ...(await hearsayWith(
        options,
        'nemesis',
        '--system',
        adapter.endsWith('.mjs') ? fixture(adapter) : adapter,
        ...(flags.includes('--cluster') ? [] : ['--cluster', 'netns']),
        ...(flags.includes('--seed') ? [] : ['--seed', '1']),
        '--out',
        out,
        ...flags,
      )),
      out,
      verdict: () => JSON.parse(readFileSync(join(out, 'verdict.json'), 'utf8')) as RunVerdict,
      lines: () => readHistoryLines(out),
    };
  };
  return async (adapter, ...flags) => {
    const attempt = async () => {
      const run = await runOnce(adapter, flags);
      const { isOverloaded, overrun } = existsSync(join(run.out, 'verdict.json')) ? run.verdict() : ({} as RunVerdict);
      return { run, isOverloaded, overrun };
    };
    const last = await retryIfOverloaded(attempt, ({ overrun }) => overrun === undefined);
    skipIfOverloaded.getStore()?.(last.overrun !== undefined);
    return last.run;
  };
}
