/** `nemesis --against`: runs two builds side by side, and prints their comparison. */

import { DEFAULT_PRIMARY } from '../../../domain/slo/decision/primary.ts';
import { EXIT } from '../../../util/exit-codes.ts';
import { plural } from '../../../util/format.ts';
import { shellQuote } from '../../../util/shell-quote.ts';
import { publishDirectory } from '../../app/execution/latest-link.ts';
import { readSloForRuns } from '../../app/options/read-slo-for-runs.ts';
import type { ProtocolSet } from '../../app/protocol-registry.ts';
import { metricsAbout } from '../../gates/budget/design.ts';
import { runGate } from '../../gates/budget/run-gate.ts';
import { SharedBudget } from '../../gates/budget/shared-budget.ts';
import { gateDirectories, writeRunsPage } from '../../gates/multi-run/output-files.ts';
import { type GateFlags, type GateSide, planGate } from '../../gates/multi-run/plan-gate.ts';
import { writeSeriesFiles } from '../../gates/multi-run/result-files.ts';
import { inResumableDirectory } from '../../gates/runner/resumable-directory.ts';
import { makeDirectories } from '../../host/directories.ts';
import { trapInterrupt } from '../../host/interrupt.ts';
import type { CliIo } from '../common/io.ts';
import { describeRun } from '../common/run-and-show.ts';
import { showProgress } from '../common/run-many.ts';
import { showComparison } from '../common/show-comparison.ts';

/** Returns the exit code of `compare --gate` for the two sides. */
export async function runGateAndShow(
  newer: GateSide,
  flags: GateFlags,
  protocols: ProtocolSet,
  io: CliIo,
): Promise<number> {
  const { parallel, output } = newer.request;
  const write = (text: string): void => void io.stderr.write(text);
  const log = (line: string): void => write(`${line}\n`);
  const { before, after, runs, maxRuns, notes } = await planGate(newer, flags, protocols, write);
  const { target, planOf } = after;
  const [plan, cluster] = [planOf(1), target.cluster];
  const slo = await readSloForRuns(output.slo, { ...target, planOf }, write);
  return inResumableDirectory(output.out, { kind: 'gate', plan, cluster, runs }, async (directory) => {
    for (const note of notes) log(note);
    log(`${plural(runs, 'run')} of each build; the first: ${describeRun(plan, cluster)}`);
    const interrupt = trapInterrupt();
    const { signal } = interrupt;
    const sides = await runGate({
      ...{ runs, maxRuns, parallel, log, before, signal },
      after: { target: { ...target, slo }, planOf },
      planned: [{ priority: 'first', before: runs, after: runs }],
      maxSloRuns: runs,
      primary: DEFAULT_PRIMARY,
      about: metricsAbout(DEFAULT_PRIMARY, plan, slo?.slos ?? []),
      budget: new SharedBudget([''], signal),
      dir: directory.path,
      output: directory,
      onRun: (verdict, run, { name }) => showProgress(verdict, `${name}, run ${run} of ${Math.max(run, runs)}`, io),
    }).finally(interrupt.end);
    if (signal.aborted) {
      const { comparison: dir } = gateDirectories(directory.path);
      makeDirectories(dir);
      await writeSeriesFiles({ dir, summary: sides.after.series.summary(), mode: 'gate', interruptedOf: runs });
      log(`interrupted: nothing was compared; to resume, repeat the command with --out ${shellQuote(directory.path)}`);
      return EXIT.interrupted;
    }
    for (const arm of [sides.before, sides.after]) if (arm) await writeRunsPage(arm.dir, arm.series.summary());
    const dirs = gateDirectories(publishDirectory(directory.path, output.out));
    return showComparison(dirs.before, dirs.after, { ...output, gate: true, out: dirs.comparison, protocols }, io);
  });
}
