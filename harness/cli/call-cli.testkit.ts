/**
 * Runs the CLI in-process and captures its output. Charts are stubbed out: rendering them dominates a short run, and
 * few tests inspect them.
 */

import { runCli } from '../../programs/commands.ts';
import { chartLoader, loadVega } from '../../reports/chart.ts';
import { stubRenderer } from '../../reports/stub-renderer.testkit.ts';

export interface CliResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export const callCli = (...argv: string[]): Promise<CliResult> => callCliWithEnv({}, ...argv);

/** Like `callCli`, but renders real charts. */
export const callCliWithCharts = (...argv: string[]): Promise<CliResult> => call({}, argv);

export async function callCliWithEnv(environment: Record<string, string>, ...argv: string[]): Promise<CliResult> {
  chartLoader.load = () => Promise.resolve(stubRenderer);
  try {
    return await call(environment, argv);
  } finally {
    chartLoader.load = loadVega;
  }
}

async function call(environment: Record<string, string>, argv: readonly string[]): Promise<CliResult> {
  let stdout = '';
  let stderr = '';
  const code = await runCli(argv, {
    stdout: { isTTY: false, write: (text) => (stdout += text) },
    stderr: { isTTY: false, write: (text) => (stderr += text) },
    environment,
  });
  return { code, stdout, stderr };
}
